import { describe, expect, it } from "vitest";
import { findUnrest } from "./rest.ts";
import { counts, Script } from "./script.fixture.ts";

type Send = [string, { type: string; [field: string]: unknown }, number[]?];

describe("deltas", () => {
  const digest: Send = ["b", { type: "digest" }];
  const delta = (to: string, bytes = 10, through = 1): Send => [to, { type: "delta", from: 1, through }, [bytes]];
  const start = (): Script => new Script({ mode: "deltas" });
  const updated = (copies = 0): Script => start().update(1, { seen: "a1", unacknowledgedCount: 1 }, copies);
  const offered = (): Script => updated().round({ sent: [delta("b"), delta("c"), digest] });

  it("demands that a delta which follows is taken and acknowledged, and that one of an ended boot is not", () => {
    const input = { type: "delta", from: 1, through: 2 };
    const ack: Send = ["b", { type: "ack", have: 2 }];
    expect(start().receive("b", input, { seen: "b2" }, { sent: [ack] }).found).toBeNull();
    expect(start().receive("b", input).found).toBe(
      'crdt-inputs: a after "delta" from b contains {}, but its inputs give {b#1/1-2}.',
    );
    expect(start().receive("b", input, { seen: "b2" }, {}).found).toMatch(/^crdt-progress: a did not store and ack/);
    const rebooted = (): Script => start().receive("b", { type: "ack", boot: 2 });
    expect(rebooted().receive("b", input).found).toBeNull();
    expect(rebooted().receive("b", input, { seen: "b2" }).found).toMatch(/^crdt-inputs/);
  });

  it("demands a retransmission after three silent rounds, and none before", () => {
    const again = { sent: [delta("b"), delta("c"), digest] };
    expect(
      offered()
        .round({ sent: [digest] }, 2)
        .round(again).found,
    ).toBeNull();
    expect(offered().round({ sent: [digest] }, 3).found).toBe(
      "crdt-progress: a did not send a#1/1 to b, which has not acknowledged it.",
    );
    expect(offered().round(again).found).toBe('crdt-traffic: a after a round sent b "delta" without a cause.');
  });

  it("reads the time of a retransmission from the system, and lets a few rounds go without a summary", () => {
    const tuning = { retryRounds: 5, relayRounds: 4, idleRoundsMax: 8, comparingShare: 4 };
    const all = { sent: [delta("b"), delta("c"), digest] };
    const tuned = (): Script =>
      new Script({ mode: "deltas", hasSlack: true, tuning })
        .update(1, { seen: "a1", unacknowledgedCount: 1 })
        .round(all);
    expect(
      tuned()
        .round({}, 3)
        .round({ sent: [digest] })
        .round(all).found,
    ).toBeNull();
    expect(
      tuned()
        .round({ sent: [digest] }, 2)
        .round(all).found,
    ).toMatch(/"delta" without a cause/);
    expect(tuned().round({}, 4).found).toMatch(/sent no digest/);
  });

  it("lets only a single update exceed the budget", () => {
    expect(updated().round({ sent: [delta("b", 1001), delta("c"), digest] }).found).toBeNull();
    const two = updated().update(2, { seen: "a2", unacknowledgedCount: 2 });
    expect(two.round({ sent: [delta("b", 1001, 2)] }).found).toMatch(/^crdt-traffic: a sent b 1001 bytes/);
  });

  it("releases a delta, and its caller, only on acknowledgements", () => {
    const acked = (script: Script, peer: string, copies: number, unacknowledgedCount: number): Script => {
      script.boot.reached({ key: "", sequence: 1, stage: "copies", copies, operation: null });
      return script.receive(peer, { type: "ack", have: 1 }, { unacknowledgedCount });
    };
    const [both, one] = [acked(acked(updated(2), "b", 1, 1), "c", 2, 0), acked(updated(2), "b", 1, 1)];
    for (const script of [both, one]) script.boot.copies.resolved("", 1);
    expect(both.found).toBeNull();
    expect(one.found).toMatch(/^crdt-releases: a acknowledged a#1\/1 when 1 of 2 peers/);
    expect(acked(updated(), "b", 1, 0).found).toBe("crdt-releases: a keeps 0 deltas, though peers may lack 1.");
    expect(acked(updated(), "b", 2, 1).found).toMatch(/^crdt-status: a reported the copies \[2 of/);
  });

  it("demands that a transfer is continued for eight idle rounds, and given up then", () => {
    const want: Send = ["b", { type: "want", seen: counts(""), transfer: 1, offset: 5 }];
    const part = { type: "part", transfer: 1, offset: 0, total: 9, bytes: new Uint8Array(5) };
    const idle = (rounds: number): Script =>
      start()
        .receive("b", part, { sent: [want] })
        .round({ sent: [digest, want] }, rounds);
    expect(idle(8).round({ sent: [digest] }).found).toBeNull();
    expect(idle(7).round({ sent: [digest] }).found).toMatch(/^crdt-releases: a gave up transfer 1 from b at byte 5/);
    expect(idle(9).found).toMatch(/^crdt-traffic/);
  });

  it("demands that an undecodable update has no effect", () => {
    const spoiled = { type: "delta", from: 1, through: 1, isSpoiled: true };
    expect(start().receive("b", spoiled).found).toBeNull();
    expect(start().receive("b", spoiled, { seen: "b1" }).found).toMatch(/^crdt-inputs/);
  });

  it("lets a restarted replica update when it has caught up, and no sooner or later", () => {
    const reported = (seen: string): Script =>
      new Script({ mode: "deltas", trimming: { everyRounds: 5, catchUpPeers: 1 } }, 2).receive(
        "b",
        { type: "report", seen: counts(seen), boots: counts(""), time: 0 },
        { blockedCount: 1 },
      );
    expect(reported("").update(1, {}).found).toBeNull();
    expect(reported("b1").update(1, {}).found).toMatch(/^crdt-releases: a made an update when it had yet to catch up/);
    expect(reported("b1").round({ sent: [digest] }).found).toBeNull();
    expect(reported("").round({ sent: [digest] }).found).toMatch(/^crdt-progress: a keeps an update waiting/);
  });

  it("allows a trim only on reports from all peers about the same boots", () => {
    const boots = { entries: ["a", "b", "c"].map((actor) => ({ actor, counter: 1 })) };
    const report = { type: "report", seen: counts("a1"), boots, time: 1 };
    const trimmed = (ofC: object): string | null =>
      new Script({ mode: "deltas", trimming: { everyRounds: 5, catchUpPeers: 1 } })
        .update(1, { seen: "a1", unacknowledgedCount: 1 })
        .receive("b", report)
        .receive("c", { ...report, ...ofC })
        .round({ sent: [delta("b"), delta("c"), digest], trimmedAt: 1 }).found;
    expect(trimmed({})).toBeNull();
    expect(trimmed({ time: 0 })).toBe("crdt-releases: a trimmed its history up to time 1, though only 0 is stable.");
    expect(trimmed({ boots: counts("") })).toMatch(/though c reported the boots/);
    expect(trimmed({ seen: counts("c1") })).toMatch(/though c reported updates that are not durable here/);
  });
});

describe("operations", () => {
  const have = (durable: string, isGap = false): Send => ["b", { type: "have", durable: counts(durable), isGap }];
  const list = (sequence: number): Send[1] => ({
    type: "operations",
    entries: [{ actor: "b#1", sequence, needs: counts("") }],
  });
  const start = (): Script => new Script({ mode: "operations" });
  const delivered = (): Script =>
    start().receive("b", list(1), { seen: "b1", unacknowledgedCount: 1 }, { sent: [have("b1")] });

  it("demands that an early operation waits, and is delivered with its cause", () => {
    const waiting = (): Script => start().receive("b", list(2), { heldBackCount: 1 }, { sent: [have("", true)] });
    expect(waiting().receive("b", list(1), { seen: "b2", unacknowledgedCount: 2, heldBackCount: 0 }).found).toBeNull();
    expect(waiting().receive("b", list(1), { seen: "b1" }).found).toMatch(/^crdt-inputs/);
  });

  it("demands a relay after four rounds", () => {
    const ripe = (): Script =>
      delivered()
        .receive("b", have("b1")[1])
        .round({ sent: [have("b1")] }, 3);
    expect(ripe().round({ sent: [have("b1"), ["c", list(1), [10]]] }).found).toBeNull();
    expect(ripe().round({ sent: [have("b1")] }).found).toBe(
      "crdt-progress: a did not send c b#1/1, which it has held for 4 rounds and c has not acknowledged.",
    );
  });

  it("rejects a drop without acknowledgements, and an acknowledgement of what is not durable", () => {
    expect(delivered().round({ sent: [have("b1")], unacknowledgedCount: 0 }).found).toMatch(
      /^crdt-releases: a dropped/,
    );
    expect(delivered().round({ sent: [have("b2")] }).found).toMatch(/^crdt-releases: a told b/);
  });
});

describe("objects by key", () => {
  const root: Send = ["b", { type: "nodes", level: 0, nodes: [{ index: 0, digest: "root" }] }];
  const push = (to: string): Send => [to, { type: "objects", records: [{ key: "k", seen: counts("a1") }] }, [10]];
  const updated = (): Script =>
    new Script({ mode: "keyed" }).update(
      1,
      { objects: new Map([["k", counts("a1")]]), unacknowledgedCount: 2 },
      0,
      "k",
    );

  it("demands that an updated object goes to every peer, and stays queued until it is acknowledged", () => {
    const sent = [root, push("b"), push("c")];
    expect(updated().round({ sent }).found).toBeNull();
    expect(updated().round({ sent: [root, push("b")] }).found).toMatch(/^crdt-progress: a did not send c the object k/);
    expect(updated().round({ sent, unacknowledgedCount: 0 }).found).toMatch(/^crdt-releases/);
  });

  it("rejects a comparison that descends where nothing differs", () => {
    expect(updated().receive("b", root[1]).found).toBeNull();
    expect(updated().receive("b", root[1], { sent: [root] }).found).toMatch(/^crdt-traffic/);
  });
});

it("finds replicas that differ or have work left", () => {
  const zeros = { trimmedAt: 0, unacknowledgedCount: 0, heldBackCount: 0, refusedCount: 0, blockedCount: 0 };
  const status = { objects: new Map([["", counts("a1")]]), durable: counts("a1"), ...zeros };
  const unrest = (changes: object): string | null =>
    findUnrest(new Map(Object.entries({ a: status, b: { ...status, ...changes } })));
  expect(unrest({})).toBeNull();
  expect(unrest({ objects: new Map() })).toBe("b contains {}, and a {a#1/1}");
  expect(unrest({ durable: counts("") })).toBe("b has not stored all updates");
  expect(unrest({ unacknowledgedCount: 2 })).toBe("b keeps 2 updates for its peers");
});
