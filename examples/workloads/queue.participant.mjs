// Replace the bodies of these functions with calls of your own system.
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "./rpc.mjs";

export const enqueue = (job) => call("n1", "enqueue", job);

export async function work(handle) {
  for (;;) {
    const job = await call("n1", "take");
    if (job === null) await sleep(500);
    else await handle(job).then(() => call("n1", "acknowledge", job));
  }
}
