import { expect, test } from "vitest";
import { placeOfRule } from "../../design-rule.ts";
import { RaftTurnsMonitor } from "./monitor.ts";

const OPTIONS = {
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
  snapshotThresholdEntries: 2,
  snapshotKeepEntries: 1,
};
const BOOTED = {
  ...{ term: 0, vote: 0, role: "follower", leader: 0, commit: 0, snapshotIndex: 0 },
  ...{ baseIndex: 0, baseTerm: 0, lastIndex: 0, lastTerm: 0, durableTerm: 0, durableVote: 0, durableIndex: 0 },
  configuration: { voters: [1, 2], outgoing: [], learners: [] },
  isConfigurationCommitted: true,
};

const out = (kind, fields) => ({ kind, from: 1, to: 2, term: 1, ...fields });
const heard = (kind, fields) => ({ kind, from: 2, to: 1, term: 1, ...fields });
const append = (prevIndex, commit) => out("append", { prevIndex, commit, entries: [{ data: { length: 0 } }] });
const ack = (index) => heard("append-reply", { isSuccess: true, index });

/** The life of node 1 in a group of two. `after` holds what changes, and `outcomes` the steps after the turn. */
const SCRIPT = {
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

function play(changes = {}, hasSlack = false) {
  return violationsOf(SCRIPT, changes, hasSlack).map(({ property, message }) => `${property}: ${message}`);
}

function violationsOf(script, changes, hasSlack, hasAddedObligations = hasSlack) {
  const { listens, violations } = new RaftTurnsMonitor({ hasSlack, hasAddedObligations });
  let after = BOOTED;
  let nowUs = 0;
  for (const [name, line] of Object.entries(script)) {
    const turn = { afterUs: 10, sent: [], steps: [], outcomes: [], ...line, ...changes[name] };
    nowUs += turn.afterUs;
    after = { ...after, ...turn.after };
    const moment = {
      host: "n1",
      timeUs: nowUs,
      incarnation: 1,
      isQuarantined: false,
      blockedUntilUs: turn.blockedUntilUs,
    };
    const tell = ([name, ...args]) => listens["raft.step"]({ host: "n1", name, args }, moment);
    if (turn.isResumed) listens["host.resumed"]("n1", moment);
    turn.steps.forEach(tell);
    listens["raft.turn"]({ node: 1, nowUs, input: turn.input, sent: turn.sent, after }, moment);
    listens["raft.state"](
      { host: "n1", ...after, base: { index: after.baseIndex }, change: null, applied: after.commit, ...turn.state },
      moment,
    );
    turn.outcomes.forEach(tell);
  }
  return violations;
}

test("accepts a node that is elected, replicates, reads, compacts and hands over", () => {
  expect([...play(), ...play({}, true)]).toEqual([]);
});

test("accepts a late timeout only from a node that was paused", () => {
  expect(play({ timeout: { afterUs: 900_000, isResumed: true } })).toEqual([]);
  expect(play({ timeout: { afterUs: 900_000 } })[0]).toMatch(/elections: n1 has heard no leader for 900000 us/);
});

test("accepts a late timeout at the end of a blocking call, and no later", () => {
  expect(play({ timeout: { afterUs: 900_000, blockedUntilUs: 900_000 } })).toEqual([]);
  expect(play({ timeout: { afterUs: 900_000, blockedUntilUs: 898_000 } })[0]).toMatch(/has heard no leader/);
});

test.each([
  ["an early timeout", { timeout: { afterUs: 99_999 } }, /elections: n1 timed out after only 99999 us/],
  ["an ignored vote", { win: { sent: [], after: {} } }, /elections: n1 is candidate .* should be leader/],
  ["a missing response", { respond: { sent: [] } }, /responses: n1 did not send heartbeat-reply/],
  ["a response to nothing", { save: { sent: [out("vote-reply")] } }, /responses: .* which nothing asked for/],
  ["a hasty response", { follow: { sent: SCRIPT.respond.sent } }, /responses: .* before that term was durable/],
  ["withheld entries", { commit: { sent: [] } }, /replication: n1 left node 2 waiting/],
  ["a needless retransmission", { commitAll: { sent: [append(1, 2)] } }, /replication: n1 sent append/],
  ["an ignored acknowledgement", { commitAll: { after: {} } }, /leadership: n1 has the commit index 1 .* instead of 2/],
  ["late heartbeats", { propose: { afterUs: 40_000 } }, /leadership: n1 has sent no heartbeat for 40000 us/],
  ["a needless resignation", { save: { after: { role: "follower", leader: 0 } } }, /leadership: n1 resigned/],
  ["a false refusal", { refuse: { input: { ...SCRIPT.refuse.input, change: { add: [3] } } } }, /requests: .*: none/],
  [
    "an unasked transfer",
    { save: { sent: [out("timeout-now")] } },
    /requests: n1 (told node 2 to take over|handed over to node 2)/,
  ],
  [
    "an unasked change",
    { refuse: { after: { configuration: { voters: [1], outgoing: [], learners: [2] } } } },
    /requests: n1 has the wrong members/,
  ],
  ["a read without a quorum", { confirm: { input: heard("heartbeat-reply", { round: 0 }) } }, /reads: n1 confirmed/],
  ["a dropped read", { read: { outcomes: [["drop-read", 7]] } }, /reads: n1 dropped read 7 without cause/],
  ["a forgotten read", { confirm: { outcomes: [] } }, /reads: n1 has applied 1, but not served read 7/],
  ["an outdated report", { save: { state: { durableIndex: 0 } } }, /reports: n1 has not reported its durableIndex, 2/],
  ["too much compaction", { compact: { after: { snapshotIndex: 2, baseIndex: 2 } } }, /compaction: .* instead of 1/],
])("rejects %s", (_what, changes, expected) => {
  for (const hasSlack of [false, true]) expect(play(changes, hasSlack)).toEqual([expect.stringMatching(expected)]);
});

/** A new leader sends heartbeats. Its follower may answer them, but never acknowledges the first append. */
function beats({ count, isAnswered = true, resendsAt = 0 }) {
  const { boot, timeout, ask, win } = SCRIPT;
  const script = { boot, timeout, ask, win };
  for (let round = 1; round <= count; round++) {
    const sent = [out("heartbeat", { commit: 0, round })];
    script[`beat${round}`] = { afterUs: 30_000, input: { kind: "tick" }, steps: [["start-round"]], sent };
    const again = round === resendsAt ? [append(0, 0)] : [];
    if (isAnswered) script[`reply${round}`] = { input: heard("heartbeat-reply", { round }), sent: again };
  }
  return script;
}

const sortsOf = (script, hasSlack = true) =>
  violationsOf(script, {}, hasSlack).map(({ designRule, message }) => (designRule ? placeOfRule(designRule) : message));
const OF_REPLICATION = expect.stringMatching(/^checkers\/raft\/turns\/replication\.ts:\d+$/);

test("a retransmission may come after any of several heartbeats, except in an older repro", () => {
  for (const resendsAt of [1, 3, 6]) expect(sortsOf(beats({ count: 6, resendsAt }))).toEqual([]);
  expect(sortsOf(beats({ count: 3, resendsAt: 3 }), false)).toEqual([OF_REPLICATION]);
});

test("a late retransmission departs from the design, and none at all then breaks an obligation", () => {
  expect(sortsOf(beats({ count: 7 }))).toEqual([OF_REPLICATION]);
  expect(sortsOf(beats({ count: 40 }))).toEqual([OF_REPLICATION, expect.stringMatching(/sent node 2 nothing for/)]);
});

test("a leader without a quorum must resign within a generous bound", () => {
  expect(sortsOf(beats({ count: 30, isAnswered: false }))).toEqual([]);
  expect(sortsOf(beats({ count: 40, isAnswered: false }))).toEqual([expect.stringMatching(/^n1 still leads/)]);
});

const asked = (kind, fields) => heard(kind, { term: 3, lastIndex: 9, lastTerm: 2, isTransfer: false, ...fields });
const THREE = { configuration: { voters: [1, 2, 3], outgoing: [], learners: [] } };

test.each([
  ["starts no election", { timeout: { afterUs: 1_100_000, input: { kind: "saved" }, after: {} } }],
  ["hides its term", { ask: { input: asked("pre-vote", { term: 1 }), sent: [] } }],
  ["cannot hand over", { respond: { input: asked("vote", { isTransfer: true }) } }],
  [
    "depose a working leader",
    {
      compact: { after: THREE },
      respond: { input: asked("pre-vote", { from: 3 }), sent: [out("pre-vote-reply", { to: 3, isGranted: true })] },
    },
  ],
  [
    "read under a lease",
    {
      boot: { input: { kind: "boot", options: { ...OPTIONS, hasLeaseReads: true } } },
      respond: { input: asked("vote"), after: { term: 3, vote: 2 } },
    },
  ],
  ["may lead by now", { follow: { input: { kind: "read", context: 8 }, steps: [["lease-read", 1, 8, 2]], after: {} } }],
  ["earlier leaders may have committed", { ask: { after: { lastIndex: 2 } } }],
  ["before a quorum had answered", { confirm: { input: heard("heartbeat-reply", { round: 0 }) } }],
  [
    "still refuses commands",
    { follow: { afterUs: 1_100_000, input: { kind: "propose", bytes: 0, index: 0 }, after: {} } },
  ],
])("an obligation that repros of 0.8.0 lack says: %s", (words, changes) => {
  expect(violationsOf(SCRIPT, changes, true).find(({ designRule }) => !designRule)?.message).toContain(words);
  expect(violationsOf(SCRIPT, changes, true, false).filter(({ designRule }) => !designRule)).toEqual([]);
});
