// Replace the bodies of these functions with calls of your own system.
import { call, serve } from "./rpc.mjs";

const LEASE_MS = 2000;
const [me, peers] = [process.env.HOSTNAME, process.env.PEERS.split(",")];
const now = () => performance.now();
// A host that has restarted may have forgotten a promise, so it first lets that expire.
let promise = { to: null, endMs: now() + LEASE_MS };
let leadsUntilMs = 0;

function vote(candidate) {
  if (candidate !== promise.to && now() < promise.endMs) return false;
  promise = { to: candidate, endMs: now() + LEASE_MS };
  return true;
}
serve({ vote });

export const isLeader = () => now() < leadsUntilMs;
export const leader = () => promise.to;

function campaign() {
  const startMs = now();
  let votes = 1;
  const count = (isGranted) => {
    if (isGranted && ++votes > (peers.length + 1) / 2) leadsUntilMs = Math.max(leadsUntilMs, startMs + LEASE_MS * 0.9);
  };
  if ((isLeader() || now() >= promise.endMs) && vote(me)) for (const peer of peers) call(peer, "vote", me).then(count);
  setTimeout(campaign, 200 + Math.random() * 600);
}
campaign();

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { stepDown: () => void (leadsUntilMs = 0) };

// After healing, this must become equal on all running participants.
export const state = leader;
// If your system has terms, let each new leader call globalThis.seedbed?.agree("leader " + term, me).
