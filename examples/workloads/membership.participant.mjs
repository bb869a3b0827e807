// Replace the bodies of these functions with calls of your own system.
import { setTimeout as sleep } from "node:timers/promises";
import { call, serve } from "./rpc.mjs";

const heardMs = new Map();
serve({ ping: () => true });

export const view = () => [...heardMs.keys()].filter((peer) => performance.now() - heardMs.get(peer) < 2000);

async function watch(peer) {
  for (;;) {
    await call(peer, "ping");
    heardMs.set(peer, performance.now());
    await sleep(500);
  }
}
for (const peer of process.env.PEERS.split(",")) watch(peer);

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { forgetMembers: () => heardMs.clear() };

// After healing, this must become equal on all running participants.
export const state = () => [process.env.HOSTNAME, ...view()].sort();
