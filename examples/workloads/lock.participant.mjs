// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export async function acquire(lost) {
  const askedMs = performance.now();
  const token = await call("n1", "acquire");
  // A slow reply may carry a lease that has ended.
  if (token === null || performance.now() - askedMs > 300) return false;
  const timer = setInterval(async () => (await call("n1", "renew", token)) || lost(), 200);
  return { token, timer };
}

export function release({ token, timer }) {
  clearInterval(timer);
  return call("n1", "release", token);
}

export const token = (grant) => grant.token;

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { releaseStaleToken: () => call("n1", "release", -1) };
