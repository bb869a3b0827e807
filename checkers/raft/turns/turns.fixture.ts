/** The turns of one Raft node, for the tests of its obligations. */
import { RaftTurnsMonitor } from "./monitor.ts";

export const OPTIONS = {
  electionTimeoutUsMin: 100_000,
  electionTimeoutUsMax: 200_000,
  heartbeatUs: 30_000,
  hasPreVote: false,
  hasCheckQuorum: true,
  hasLeaseReads: false,
  inflightMax: 2,
  batchEntriesMax: 4,
  batchBytesMax: 100,
  uncommittedBytesMax: 100,
  readsMax: 1,
  chunkBytes: 10,
  clockDriftPpmMax: 200,
};
const BOOTED = {
  ...{ term: 0, vote: 0, role: "follower", leader: 0, commit: 0, snapshotIndex: 0 },
  ...{ baseIndex: 0, baseTerm: 0, lastIndex: 0, lastTerm: 0, durableTerm: 0, durableVote: 0, durableIndex: 0 },
  configuration: { voters: [1, 2], outgoing: [], learners: [] },
  isConfigurationCommitted: true,
};

export const out = (kind, fields) => ({ kind, from: 1, to: 2, term: 1, ...fields });
export const heard = (kind, fields) => ({ kind, from: 2, to: 1, term: 1, ...fields });
export const append = (prevIndex, commit) => out("append", { prevIndex, commit, entries: [{ data: { length: 0 } }] });
export const ack = (index) => heard("append-reply", { isSuccess: true, index });

/** The life of node 1 in a group of two. `after` holds what changes, and `outcomes` the steps after the turn. */
export const SCRIPT = {
  boot: { input: { kind: "boot", options: OPTIONS } },
  timeout: { afterUs: 150_000, input: { kind: "tick" }, after: { term: 1, vote: 1, role: "candidate" } },
  ask: {
    input: { kind: "saved" },
    sent: [out("vote", { lastIndex: 0, lastTerm: 0, isTransfer: false })],
    after: { durableTerm: 1, durableVote: 1 },
  },
  win: {
    input: heard("vote-reply", { isGranted: true }),
    sent: [append(0, 0)],
    after: { role: "leader", leader: 1, lastIndex: 1, lastTerm: 1 },
  },
  propose: { input: { kind: "propose", bytes: 0, index: 2 }, after: { lastIndex: 2 } },
  save: { input: { kind: "saved" }, after: { durableIndex: 2 } },
  commit: { input: ack(1), sent: [append(1, 1)], after: { commit: 1 } },
  read: {
    input: { kind: "read", context: 7 },
    steps: [["begin-read", 1, 7], ["start-round"]],
    sent: [out("heartbeat", { commit: 1, round: 1 })],
  },
  confirm: {
    input: heard("heartbeat-reply", { round: 1 }),
    steps: [["confirm-read", 1, 7, 1]],
    outcomes: [["serve-read", 7, 1]],
  },
  commitAll: { input: ack(2), after: { commit: 2 } },
  compact: { input: { kind: "snapshot-taken" }, after: { snapshotIndex: 2, baseIndex: 1, baseTerm: 1 } },
  refuse: { input: { kind: "change", change: { add: [2] }, refusal: "member-already" } },
  transfer: { input: { kind: "transfer", target: 2, isStarted: true }, sent: [out("timeout-now")] },
  follow: {
    input: heard("heartbeat", { term: 2, commit: 2, round: 1 }),
    after: { term: 2, vote: 0, role: "follower", leader: 2 },
  },
  respond: {
    input: { kind: "saved" },
    sent: [out("heartbeat-reply", { term: 2, round: 1 })],
    after: { durableTerm: 2, durableVote: 0 },
  },
};

/** The turns of `SCRIPT` up to the one that `last` names, with changes to some of them. */
export function upTo(last, changes = {}) {
  const names = Object.keys(SCRIPT);
  return names.slice(0, names.indexOf(last) + 1).map((name) => ({ ...SCRIPT[name], ...changes[name] }));
}

/** Forty groups of turns, 30 ms apart, which outlasts the bound of one second. */
export function repeated(turnsOf, count = 40) {
  return Array.from({ length: count }, (_, i) => {
    const [first, ...rest] = turnsOf(i);
    return [{ afterUs: 30_000, ...first }, ...rest];
  }).flat();
}

/** The texts of the violations that these turns cause. */
export function play(turns) {
  const { listens, violations } = new RaftTurnsMonitor();
  let after = BOOTED;
  let nowUs = 0;
  for (const line of turns) {
    const turn = { afterUs: 10, sent: [], steps: [], outcomes: [], ...line };
    nowUs += turn.afterUs;
    after = { ...after, ...turn.after };
    const moment = { host: "n1", timeUs: nowUs, isQuarantined: false, blockedUntilUs: turn.blockedUntilUs };
    const step = ([name, ...args]) => listens["raft.step"]({ host: "n1", name, args }, moment);
    if (turn.isResumed) listens["host.resumed"]("n1", moment);
    turn.steps.forEach(step);
    listens["raft.turn"]({ node: 1, nowUs, input: turn.input, sent: turn.sent, after }, moment);
    const state = { host: "n1", ...after, base: { index: after.baseIndex }, applied: after.commit, ...turn.state };
    listens["raft.state"](state, moment);
    turn.outcomes.forEach(step);
  }
  return violations.map(({ property, message }) => `${property}: ${message}`);
}
