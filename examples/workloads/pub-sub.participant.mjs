// Replace the bodies of these functions with calls of your own system.
import { setTimeout as sleep } from "node:timers/promises";
import { call, serve } from "./rpc.mjs";

let listener = () => {};
serve({ deliver: (message) => listener(message) });

export const publish = (message) => call("n1", "publish", message);

export async function subscribe(hear) {
  listener = hear;
  // The server forgets its subscribers when it restarts.
  for (;;) {
    await call("n1", "subscribe", process.env.HOSTNAME);
    await sleep(2000);
  }
}

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { subscribeAgain: () => call("n1", "subscribe", process.env.HOSTNAME) };
