import { expect, test } from "vitest";
import { append, heard, OPTIONS, out, play, repeated, upTo } from "./turns.fixture.ts";

test("accepts a node that is elected, replicates, reads, compacts and hands over", () => {
  expect(play(upTo("respond"))).toEqual([]);
});

test("accepts a late timeout only after a pause, or at the end of a blocking call", () => {
  const late = (fields) => play(upTo("timeout", { timeout: { afterUs: 1_100_000, after: {}, ...fields } }));
  expect(late({ isResumed: true })).toEqual([]);
  expect(late({ blockedUntilUs: 1_100_000 })).toEqual([]);
  expect(late({ blockedUntilUs: 1_098_000 })).toEqual([expect.stringContaining("has had no leader for 1100000 us")]);
});

/** A new leader sends heartbeats. Its follower may answer them, but never acknowledges the first append. */
function beats({ count = 40, isAnswered = true, resendsAt = -1 }) {
  const round = (i) => [
    { input: { kind: "tick" }, steps: [["start-round"]], sent: [out("heartbeat", { commit: 0, round: i + 1 })] },
    { input: heard("heartbeat-reply", { round: i + 1 }), sent: i === resendsAt ? [append(0, 0)] : [] },
  ];
  return [...upTo("win"), ...repeated((i) => round(i).slice(0, isAnswered ? 2 : 1), count)];
}

test("a leader may retransmit late, but must do so", () => {
  for (const resendsAt of [10, 30]) expect(play(beats({ resendsAt }))).toEqual([]);
  expect(play(beats({}))).toEqual([expect.stringContaining("replication: n1 sent node 2 nothing for")]);
});

test("over a connection, late replies to old heartbeats do not show that an append is lost", () => {
  const over = (transport, turns) =>
    play([{ input: { kind: "boot", options: { ...OPTIONS, transport } } }, ...turns.slice(1)]);
  const reply = (round) => ({ input: heard("heartbeat-reply", { round }) });
  // The reply to round 1 is followed by a reply in every tenth round, each to the oldest unanswered heartbeat.
  const late = beats({}).flatMap((turn) => {
    const { kind, round } = turn.input;
    return kind !== "heartbeat-reply" ? [turn] : round % 10 === 1 || round === 40 ? [reply(Math.ceil(round / 9))] : [];
  });
  const silence = [expect.stringContaining("replication: n1 sent node 2 nothing for")];
  expect(over("connections", late)).toEqual([]);
  expect(over("datagrams", late)).toEqual(silence);
  expect(over("connections", beats({}))).toEqual(silence);
});

test("a leader without a quorum must resign within a generous bound", () => {
  expect(play(beats({ count: 30, isAnswered: false }))).toEqual([]);
  expect(play(beats({ isAnswered: false }))).toEqual([expect.stringContaining("n1 still leads")]);
});

test("a read must wait until its index is applied", () => {
  expect(play(upTo("confirm", { confirm: { state: { applied: 0 } } }))).toEqual([
    "raft.reads: n1 served read 7 at 1, having applied 0; it was confirmed at 1.",
  ]);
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
])("a broken obligation is reported: %s", (words, changes) => {
  expect(play(upTo("respond", changes))).toEqual([expect.stringContaining(words)]);
});

test("a leader that has begun to hand over must accept commands again", () => {
  const round = (i) => [
    { input: { kind: "tick" }, steps: [["start-round"]], sent: [out("heartbeat", { commit: 2, round: i + 2 })] },
    { input: heard("heartbeat-reply", { round: i + 2 }) },
  ];
  const refusal = { input: { kind: "propose", bytes: 0, index: 0 } };
  const refusedAfter = (rounds) => play([...upTo("transfer"), ...repeated(round, rounds), refusal]);
  expect(refusedAfter(1)).toEqual([]);
  expect(refusedAfter(40)).toEqual([expect.stringContaining("still refuses commands")]);
});
