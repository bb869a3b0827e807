// Replace the bodies of these functions with calls of your own system.
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "./rpc.mjs";

const JOB_TIMEOUT_MS = 3000;

export const enqueue = (job) => call("n1", "enqueue", job);

export async function work(handle) {
  for (;;) {
    const job = await call("n1", "take");
    if (job === null) await sleep(500);
    else await Promise.race([handle(job).then(() => call("n1", "acknowledge", job)), sleep(JOB_TIMEOUT_MS)]);
  }
}

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { abandonJob: () => call("n1", "take") };
