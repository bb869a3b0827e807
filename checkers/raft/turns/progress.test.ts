import { expect, test } from "vitest";
import { ack, append, heard, OPTIONS, out, play, repeated, upTo } from "./turns.fixture.ts";

const TICK = { kind: "tick" };
const entries = (count, length = 0) => Array.from({ length: count }, () => ({ data: { length } }));
const booting = (options) => ({ boot: { input: { kind: "boot", options: { ...OPTIONS, ...options } } } });

/** A round of heartbeats that node 2 answers. */
const round = (number) => [
  { input: TICK, steps: [["start-round"]], sent: [out("heartbeat", { commit: 1, round: number })] },
  { input: heard("heartbeat-reply", { round: number }) },
];
/** Node 1 leads, and node 2 holds its whole log. */
const leading = (turnsOf, changes) => [
  ...upTo("commitAll", changes),
  ...repeated((i) => [...round(i + 2), ...turnsOf(i)], 50),
];
/** Node 1 leads, and node 2 has acknowledged nothing. */
const probing = (turnsOf) => [...upTo("save"), ...repeated((i) => [...round(i + 1), ...turnsOf(i)], 50)];
/** Node 1 follows node 2 in term 2, and has two entries. */
const following = (turnsOf) => [...upTo("respond"), { input: TICK, afterUs: 100_000 }, ...repeated(turnsOf, 50)];

const beat = { input: heard("heartbeat", { term: 2, commit: 2, round: 1 }), sent: [out("heartbeat-reply")] };
const offer = (prevTerm) => heard("append", { term: 2, prevIndex: 2, prevTerm, entries: entries(1) });
const reply = (isSuccess) => out("append-reply", { term: 2, isSuccess });
const poll = (lastIndex) => heard("pre-vote", { term: 3, lastTerm: 1, lastIndex });
const polling = { input: TICK, sent: [out("pre-vote")], after: { role: "pre-candidate", leader: 0 } };
const rejection = (index) => heard("append-reply", { isSuccess: false, index });
const chunk = (offset, length = 10) =>
  out("snapshot-chunk", { snapshotIndex: 2, offset, totalBytes: 9_999, data: { length } });
const wanting = (nextOffset) => heard("snapshot-reply", { snapshotIndex: 2, nextOffset });
const change = (refusal) => ({ input: { kind: "change", change: { promote: [2] }, refusal } });
const grouped = (voters, outgoing) => ({
  commitAll: { after: { commit: 2, configuration: { voters, outgoing, learners: [] } } },
});
const proposal = (index, bytes, sent = []) => ({
  input: { kind: "propose", bytes, index },
  sent,
  after: { lastIndex: index },
});
const leaseRead = (afterUs) => ({
  afterUs,
  input: heard("read-index", { context: 8 }),
  steps: [["lease-read", 2, 8, 2]],
});
const LEASING = booting({ hasLeaseReads: true, heartbeatUs: 90_000 });

/** Each row has the words of a violation, and turns that cause it only if their argument is true. */
const OBLIGATIONS = [
  [
    "asks no node for its vote",
    (isWrong) => following((i) => [{ input: TICK, sent: !isWrong && i % 20 === 0 ? [out("pre-vote")] : [] }]),
  ],
  [
    "has the votes of a quorum in term 1, but does not lead",
    (isWrong) => [...upTo("ask"), { input: heard("vote-reply", { isGranted: isWrong }) }, { input: TICK }],
  ],
  [
    "campaigns only 99999 us after it heard its leader",
    (isWrong) => [...upTo("respond"), beat, { ...polling, afterUs: isWrong ? 99_999 : 100_000 }],
  ],
  [
    "resigned, though a quorum has just responded",
    (isWrong) => [
      ...leading(() => []),
      { input: TICK, afterUs: isWrong ? 30_000 : 60_000, after: { role: "follower" } },
    ],
  ],
  ["keeps refusing node 2", (isWrong) => following(() => [polling, { input: poll(isWrong ? 2 : 1) }])],
  ["keeps ignoring node 2", (isWrong) => following((i) => [{ ...beat, sent: isWrong || i % 20 ? [] : beat.sent }])],
  [
    "keeps ignoring node 2, which has now sent append",
    (isWrong) => following(() => [beat, { input: offer(1), after: { lastIndex: 3, durableIndex: isWrong ? 3 : 2 } }]),
  ],
  [
    "keeps ignoring node 2, which has now sent heartbeat (from=2 to=1 term=1",
    (isWrong) => following(() => [isWrong ? polling : beat, { input: heard("heartbeat", { round: 1 }) }]),
  ],
  [
    "keeps refusing the entries after 2",
    (isWrong) => following(() => [{ input: { ...offer(1), prevIndex: isWrong ? 2 : 3 }, sent: [reply(false)] }]),
  ],
  [
    "no heartbeat for 1000",
    (isWrong) => [...upTo("commitAll"), { ...round(2)[0], afterUs: isWrong ? 100_000 : 90_000 }],
  ],
  [
    "no heartbeat for 1100000 us",
    (isWrong) => [
      ...upTo("read", booting({ hasCheckQuorum: false })),
      { ...round(2)[0], afterUs: isWrong ? 1_100_000 : 900_000 },
    ],
  ],
  ["has not committed entry 2", (isWrong) => leading(() => [], isWrong ? { commitAll: { after: {} } } : {})],
  [
    "has not committed entry 2",
    (isWrong) => [
      ...upTo("commitAll", { commitAll: { after: {} } }),
      proposal(3, 0),
      ...repeated((i) => [
        ...round(i + 2),
        { ...proposal(i + 4, 0, [append(2, 1)]), after: { lastIndex: i + 4, durableIndex: isWrong ? i + 3 : 2 } },
      ]),
    ],
  ],
  ["has not left its joint configuration", (isWrong) => leading(() => [], grouped([1, 2], isWrong ? [1] : []))],
  ["still leads without a vote", (isWrong) => leading(() => [], grouped(isWrong ? [2] : [1, 2], []))],
  ["keeps sending append", (isWrong) => probing(() => [{ input: rejection(isWrong ? 1 : 2), sent: [append(1, 0)] }])],
  [
    "keeps sending append",
    (isWrong) => probing(() => [{ input: ack(1), sent: [append(isWrong ? 0 : 1, 1)], after: { commit: 1 } }]),
  ],
  [
    "keeps sending snapshot-chunk",
    (isWrong) => probing(() => [{ input: wanting(isWrong ? 0 : 10), sent: [chunk(10)] }]),
  ],
  [
    "keeps sending snapshot-chunk",
    (isWrong) => probing((i) => [{ input: wanting(10 * i + 10), sent: [chunk(isWrong ? 0 : 10 * i + 10)] }]),
  ],
  ["exceeded chunkBytes", (isWrong) => upTo("win", { win: { sent: [chunk(0, isWrong ? 11 : 10)] } })],
  [
    "exceeded batchEntriesMax",
    (isWrong) => upTo("win", { win: { sent: [{ ...append(0, 0), entries: entries(isWrong ? 5 : 4) }] } }),
  ],
  [
    "exceeded batchBytesMax",
    (isWrong) => upTo("win", { win: { sent: [{ ...append(0, 0), entries: entries(isWrong ? 2 : 1, 101) }] } }),
  ],
  [
    "exceeded inflightMax",
    (isWrong) => [...upTo("win"), proposal(2, 0, [append(1, 0)]), proposal(3, 0, [append(isWrong ? 2 : 0, 0)])],
  ],
  ["exceeded uncommittedBytesMax", (isWrong) => [...upTo("win"), proposal(2, isWrong ? 1 : 0), proposal(3, 100)]],
  ["exceeded readsMax", (isWrong) => [...upTo(isWrong ? "read" : "confirm"), { input: { kind: "read", context: 8 } }]],
  [
    "keeps refusing commands",
    (isWrong) => leading((i) => (isWrong || i % 45 === 0 ? [{ input: { kind: "propose", bytes: 0, index: 0 } }] : [])),
  ],
  ['a change of the group as "under-way"', (isWrong) => leading(() => [change(isWrong ? "under-way" : "no-quorum")])],
  [
    'a change of the group as "learner-lags"',
    (isWrong) => (isWrong ? leading : probing)(() => [{ ...change("learner-lags"), sent: [append(0, 0)] }]),
  ],
  [
    "has neither served nor given up read 8",
    (isWrong) =>
      following((i) => [
        { ...beat, outcomes: i === 30 && !isWrong ? [["drop-read", 8]] : [] },
        ...(i === 0 ? [{ input: { kind: "read", context: 8 } }] : []),
      ]),
  ],
  [
    "served read 8 at 2, having applied 2; it was confirmed at null",
    (isWrong) => [
      ...upTo("respond"),
      { input: { kind: "read", context: 8 } },
      {
        input: heard("read-index-reply", { context: 8, isConfirmed: !isWrong, index: 2 }),
        outcomes: [["serve-read", 8, 2]],
      },
    ],
  ],
  ["confirmed read 7", (isWrong) => upTo("confirm", isWrong ? { read: { steps: [["start-round"]] } } : {})],
  [
    "has confirmed no read",
    (isWrong) =>
      leading((i) => [
        { input: heard("read-index", { context: i }), steps: [["begin-read", 2, i]] },
        ...(isWrong || i === 0 ? [] : [{ input: { kind: "wake" }, steps: [["confirm-read", 2, i - 1, 2]] }]),
      ]),
  ],
  [
    "a quorum may have elected another leader",
    (isWrong) => [...upTo("commitAll", LEASING), leaseRead(isWrong ? 99_990 : 99_900)],
  ],
  [
    "a quorum may have elected another leader",
    (isWrong) => [...upTo("confirm", { ...LEASING, confirm: { afterUs: isWrong ? 60_000 : 10 } }), leaseRead(60_000)],
  ],
  [
    "has not reported its durableIndex, 2",
    (isWrong) => upTo("commit", { save: { state: { durableIndex: isWrong ? 0 : 2 } } }),
  ],
];

test.each(OBLIGATIONS)("a broken obligation is reported: %s", (words, turnsOf) => {
  expect(play(turnsOf(false))).toEqual([]);
  expect(play(turnsOf(true))).toEqual([expect.stringContaining(words)]);
});

test("a node that writes a received snapshot need neither respond nor campaign", () => {
  const last = heard("snapshot-chunk", { term: 2, snapshotIndex: 9, offset: 0, totalBytes: 5, data: { length: 5 } });
  expect(play(following(() => [{ input: last }]))).toEqual([]);
  expect(play(following((i) => [{ input: i === 0 ? last : TICK }]))).toEqual([]);
});

test("an acknowledgement may renew a lease", () => {
  const renewal = [{ ...proposal(3, 0, [append(2, 2)]), afterUs: 60_000 }, { input: ack(3) }];
  expect(play([...upTo("commitAll", LEASING), ...renewal, leaseRead(60_000)])).toEqual([]);
});
