import { describe, expect, it } from "vitest";
import { findNonQuiescence } from "./quiescence.ts";
import { type Body, counts, Script, type Send } from "./script.fixture.ts";

const deltas = (): Script => new Script({ mode: "deltas" });
const operations = (): Script => new Script({ mode: "operations" });
const trimming = (incarnation = 1, rules = {}): Script =>
  new Script({ mode: "deltas", trimming: { catchUpPeers: 1 }, ...rules }, incarnation);
const delta = { type: "delta", from: 1, through: 1 };

describe("acknowledgements", () => {
  it("lets a caller go only when the newest boots of enough peers have acknowledged its update", () => {
    const resolved = (...acks: [string, object][]): string | null => {
      const script = deltas().update(1, { seen: "a1" }, 2);
      for (const [peer, fields] of acks) script.receive(peer, { type: "ack", have: 1, ...fields });
      script.boot.copies.resolved("", 1);
      return script.found;
    };
    const lacking = "crdt-releases: a acknowledged a#1/1 when 1 of 2 peers had acknowledged it in their newest boots.";
    expect(resolved(["b", {}], ["c", {}])).toBeNull();
    expect(resolved(["b", {}], ["b", {}])).toBe(lacking);
    expect(resolved(["b", {}], ["c", { of: 0 }])).toBe(lacking);
    expect(resolved(["b", {}], ["c", {}], ["c", { boot: 2, have: 0 }])).toBe(lacking);
  });

  it("rejects an answer before the update is durable", () => {
    const script = deltas();
    script.boot.made("", 1, { copies: 0, time: 0 });
    script.boot.copies.resolved("", 1);
    expect(script.found).toBe("crdt-releases: a acknowledged a#1/1 when it was not durable.");
  });

  it.each([
    ["deltas", (have: number): Body => ({ type: "ack", have })],
    ["operations", (count: number): Body => ({ type: "have", durable: counts(`b${count}`) })],
    ["keyed", (count: number): Body => ({ type: "have", acks: [{ key: "", count }] })],
  ] as const)("lets a replica of %s claim less than it has, but no more", (mode, ack) => {
    const found = (count: number): string | null =>
      new Script({ mode }).receive("b", ack(0), { seen: "b2", sent: [["b", ack(count)]] }).found;
    expect([found(1), found(2)]).toEqual([null, null]);
    expect(found(3)).toMatch(/^crdt-releases: a told b in "(ack|have)" something other than what is durable/);
  });
});

describe("trimming", () => {
  const boots = { entries: ["a", "b", "c"].map((actor) => ({ actor, counter: 1 })) };
  const report = { type: "report", seen: counts("a1"), boots, time: 1 };
  const reported = (ofC: object, rules = {}): Script =>
    trimming(1, rules)
      .update(1, { seen: "a1" })
      .receive("b", report)
      .receive("c", { ...report, ...ofC });
  const trimmed = (script: Script, trimmedAt = 1): string | null => script.round({ trimmedAt }).found;

  it("allows a trim only on reports from all peers about the same boots", () => {
    expect(trimmed(reported({}))).toBeNull();
    expect(trimmed(reported({ boots: counts("") }))).toBe(
      "crdt-releases: a trimmed its history up to time 1, though c reported the boots {}, not {a/1 b/1 c/1}.",
    );
    expect(trimmed(reported({ of: 0 }))).toMatch(/^crdt-releases: .* though c has not reported\.$/);
  });

  it("allows a trim only up to a time that all have reached, with updates that are durable here", () => {
    expect(trimmed(reported({ time: 0 }))).toMatch(/^crdt-stability: a trimmed .* though c has not reported it/);
    expect(trimmed(reported({ seen: counts("c1") }))).toMatch(/^crdt-stability: .* though c has not reported it/);
    const ahead = reported({ time: 2 }).receive("b", { ...report, time: 2 });
    expect(trimmed(ahead, 2)).toMatch(/^crdt-stability: .* no update of that time is durable here/);
  });

  it("accepts a trim on an earlier report, and one that comes with a whole state", () => {
    expect(trimmed(reported({}).receive("c", { ...report, seen: counts("c1"), time: 2 }))).toBeNull();
    expect(trimming().receive("b", { type: "part" }, { trimmedAt: 5 }).found).toBeNull();
  });

  it("rejects a report that promises too much", () => {
    const found = (fields: object): string | null =>
      reported({}).round({ sent: [["b", { ...report, ...fields }]] }).found;
    expect([found({}), found({ time: 0 })]).toEqual([null, null]);
    expect(found({ time: 2 })).toMatch(/^crdt-stability: a sent b a report of the time 2/);
    expect(found({ seen: counts("") })).toMatch(/^crdt-stability: a sent b a report of {}/);
    expect(found({ boots: { entries: [{ actor: "c", counter: 2 }] } })).toMatch(/^crdt-stability: .* the boots {c/);
  });

  it("lets a restarted replica make an update only when it has caught up", () => {
    const found = (seen: string): string | null =>
      trimming(2)
        .receive("b", { ...report, seen: counts(seen) })
        .update(1, {}).found;
    expect(found("")).toBeNull();
    expect(found("b1")).toMatch(/^crdt-stability: a made an update when it had yet to catch up with 1 of its peers/);
  });
});

describe("intake", () => {
  const list = (actor: string): Body => ({ type: "operations", entries: [{ actor, sequence: 1, needs: counts("") }] });

  it("lets a replica refuse only what a fault has damaged", () => {
    expect(deltas().receive("b", { ...delta, isSpoiled: true }, { refusedCount: 1 }).found).toBeNull();
    expect(deltas().receive("b", delta, { refusedCount: 1 }).found).toBe(
      'crdt-admission: a refused an update in an undamaged "delta" from b.',
    );
    const later = operations()
      .receive("b", { ...list("b#1"), isSpoiled: true }, { heldBackCount: 1 })
      .receive("c", list("c#1"), { seen: "c1", heldBackCount: 0, refusedCount: 1 });
    expect(later.found).toBeNull();
    expect(later.receive("b", list("b#1"), { refusedCount: 2 }).found).toMatch(/^crdt-admission/);
  });

  it("rejects an update from a stranger or from a damaged message", () => {
    expect(deltas().receive("b", delta, { seen: "b1" }).found).toBeNull();
    expect(deltas().receive("x", delta).found).toBeNull();
    expect(deltas().receive("x", delta, { seen: "x1" }).found).toBe(
      'crdt-admission: a took x#1/1 from a "delta" of x, which is not its peer.',
    );
    expect(deltas().receive("b", { ...delta, isSpoiled: true }, { seen: "b1" }).found).toMatch(/undecodable/);
  });

  it("rejects an update of an ended boot only in a replica that trims", () => {
    const late = (script: Script): string | null =>
      script.receive("b", { type: "ack", boot: 2 }).receive("b", delta, { seen: "b1" }).found;
    expect(late(deltas())).toBeNull();
    expect(late(trimming())).toMatch(/^crdt-admission: .* from or for an ended boot/);
  });

  it("demands causal order of operations, but not of deltas", () => {
    const found = (script: Script, seen: string): string | null =>
      script.updateAt("b", "c1").receive("b", { type: "part" }, { seen }).found;
    expect([found(operations(), "b1 c1"), found(deltas(), "b1")]).toEqual([null, null]);
    expect(found(operations(), "b1")).toBe("crdt-causality: a contains b#1/1 without c#1/1, which its maker had seen.");
  });
});

it("demands equal digests of equal updates that are trimmed equally", () => {
  const digest = (...bytes: number[]): Send[] => [["b", { type: "digest", bytes: Uint8Array.from(bytes) }]];
  const first = (): Script => deltas().round({ sent: digest(1, 2) });
  expect(first().round({ sent: [...digest(1, 2), ...digest(7)] }).found).toBeNull();
  expect(
    first()
      .round({ seen: "b1", sent: digest(1, 2) })
      .round({ sent: digest(3, 4) }).found,
  ).toBeNull();
  expect(
    first()
      .receive("b", { type: "part" }, { trimmedAt: 1 })
      .round({ sent: digest(3, 4) }).found,
  ).toBeNull();
  expect(first().round({ sent: digest(3, 4) }).found).toBe(
    "crdt-digests: a has the same updates as a#1 had, but another digest of its state.",
  );
  const root = (digest: string): Send[] => [["b", { type: "nodes", level: 0, nodes: [{ index: 0, digest }] }]];
  expect(new Script({ mode: "keyed" }).round({ sent: root("1") }).round({ sent: root("2") }).found).toMatch(
    /^crdt-digests/,
  );
});

it("lets only a single update far exceed the budget of a round", () => {
  const send = (through: number, bytes: number): Send => ["b", { ...delta, through }, [bytes]];
  expect(deltas().round({ sent: [send(1, 9000)] }).found).toBeNull();
  expect(deltas().repeat(5, (script) => script.round({ sent: [send(2, 1000)] })).found).toBeNull();
  expect(deltas().round({ sent: [send(2, 2001)] }).found).toBe(
    "crdt-budget: a sent b 2001 bytes in a round that allows 1000.",
  );
  const piece: Send = ["b", { type: "part" }, [1000]];
  const answers = deltas().repeat(3, (script) => script.receive("b", { type: "ack" }, { sent: [piece] }));
  expect(answers.found).toMatch(/^crdt-budget/);
});

it("finds replicas that differ or have work left", () => {
  const zeros = { trimmedAt: 0, unacknowledgedCount: 0, heldBackCount: 0, refusedCount: 0 };
  const status = { objects: new Map([["", counts("a1")]]), durable: counts("a1"), ...zeros };
  const unrest = (changes: object): string | null =>
    findNonQuiescence(new Map(Object.entries({ a: status, b: { ...status, ...changes } })));
  expect(unrest({})).toBeNull();
  expect(unrest({ objects: new Map() })).toBe("b contains {}, and a {a#1/1}");
  expect(unrest({ durable: counts("") })).toBe("b has not stored all updates");
  expect(unrest({ unacknowledgedCount: 2 })).toBe("b keeps 2 updates for its peers");
});
