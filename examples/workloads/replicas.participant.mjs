// Replace the bodies of these functions with calls of your own system.
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "./rpc.mjs";

const [added, removed] = [new Set(), new Set()];

export const edit = (item) => added.add(item);
export const remove = (item) => removed.add(item);
export const read = () => [...added].filter((item) => !removed.has(item));

async function sync() {
  for (;;) {
    const merged = await call("n1", "merge", [...added], [...removed]);
    for (const item of merged.added) added.add(item);
    for (const item of merged.removed) removed.add(item);
    await sleep(1000);
  }
}
sync();

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = {
  async pushNow() {
    const merged = await call("n1", "merge", [...added], []);
    // The run fails if any two hosts see different values for one key.
    for (const [i, item] of merged.added.slice(0, 50).entries()) globalThis.seedbed?.agree(`entry ${i}`, item);
  },
};

// After healing, this must become equal on all running participants.
export const state = () => [[...added].sort(), [...removed].sort()];
