/** The data structures of the store, and the steps of a range's state. */
import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { COUNTERS } from "./cluster.fixture.ts";
import type { Step } from "./command.ts";
import { ServedSpans } from "./served-spans.ts";
import { type Descriptor, fateOf } from "./descriptor.ts";
import { contains, keyBefore, spanOf } from "./keys.ts";
import { type Claim, Latches } from "./latches.ts";
import { Members } from "./members.ts";
import { limitsOf } from "./options.ts";
import { Results } from "./results.ts";
import { RouteCache } from "./route-cache.ts";
import { type Item, ServiceRows, SortedRows } from "./sorted-rows.ts";
import { emptyState, type RangeState, StateCodec } from "./state.ts";
import { applyStep } from "./steps.ts";

const CODEC = new StateCodec(new Map([[1, COUNTERS]]));
const members = [{ id: 1, node: "a", store: 1 }];
const WHOLE: Descriptor = { id: 2, start: "\x01", end: null, generation: 1, revision: 1, members };
const kindOf = (state: RangeState, step: Step, at = 0): string | undefined => applyStep(state, step, at, CODEC)?.kind;

test("rows stay sorted over many leaves", () => {
  const random = new Random("1", "leaves");
  const rows = new SortedRows([]);
  const model = new Set<string>();
  const key = (): string => `${random.below(2_000)}`;
  for (let i = 1; i <= 3_000; i++) {
    const added = key();
    rows.put({ key: added, row: added, bytes: 1 });
    model.add(added);
    if (i % 100 !== 0) continue;
    const [start, end, isBackward] = [key(), i % 300 === 0 ? null : key(), random.chance(500_000)];
    const wanted = [...model].filter((one) => contains({ start, end }, one)).sort();
    const seen: Item[] = [];
    rows.scan({ start, end }, (item) => void seen.push(item), isBackward);
    expect(seen.map(({ row }) => row).join()).toBe((isBackward ? wanted.reverse() : wanted).join());
    if (i % 700 === 0) for (const one of wanted) for (const target of [rows, model]) target.delete(one);
    if (i % 1_100 === 0) rows.append(rows.cut(start));
    expect([rows.bytes, rows.get(start)]).toEqual([model.size, model.has(start) ? start : undefined]);
  }
});

test("rows agree with a map through puts, deletes, scans and encoding", () => {
  const random = new Random("1", "rows");
  const state = emptyState(WHOLE, 0, 0);
  const rows = new ServiceRows(state, COUNTERS);
  const model = new Map<string, number>();
  const key = (): string => random.pick(["", "\0", "a", "a\0", "ab", "b", "\xff"]);
  for (let i = 0; i < 300; i++) {
    const changed = key();
    for (const target of [model, { set: rows.put.bind(rows), delete: rows.delete.bind(rows) }])
      i % 3 === 0 ? target.delete(changed) : target.set(changed, i);
    const span = { start: key(), end: random.pick([null, key()]) };
    const found: unknown[] = [];
    rows.scan(span, (...row) => void (i % 2 === 0 ? found.push(row) : found.unshift(row)), i % 2 === 1);
    expect(found).toEqual([...model].filter(([one]) => contains(span, one)).sort(([a], [b]) => (a < b ? -1 : 1)));
    const copy = CODEC.decode(CODEC.encode(state)).rows;
    expect([copy.items, copy.bytes]).toEqual([state.rows.items, state.rows.bytes]);
  }
});

test("a split and a merge carry rows, results, thresholds and the floor; a merge needs its own generation", () => {
  const left = emptyState(WHOLE, 0, 0);
  const rows = new ServiceRows(left, COUNTERS);
  for (const key of "am") {
    rows.put(key, 1);
    left.results.add({ id: key, key: `\x01${key}`, issued: 5, response: Uint8Array.of(1) });
  }
  rows.raiseThreshold(3);
  expect(kindOf(left, { kind: "split", key: "\x01m", right: 3 }, 10)).toBe("split");
  expect(kindOf(left, { kind: "begin-change", add: { node: "b", store: 2 }, remove: 0 })).toBeUndefined();
  expect(() => rows.put("m", 1)).toThrow("outside the range");
  const right = CODEC.decode(left.child!.state);
  expect([right.floor, right.thresholds.get(1), right.results.all.map(({ id }) => id)]).toEqual([10, 3, ["m"]]);
  kindOf(right, { kind: "freeze", left: 2, leftGeneration: 1 }, 15);
  expect(kindOf(left, { kind: "merge", right: CODEC.encode(right) })).toBeUndefined();
  expect([kindOf(right, { kind: "release" }), kindOf(right, { kind: "thaw" })]).toEqual([undefined, "thaw"]);
  new ServiceRows(right, COUNTERS).raiseThreshold(4);
  right.results.expire(2);
  kindOf(right, { kind: "freeze", left: 2, leftGeneration: 2 }, 20);
  expect(kindOf(left, { kind: "merge", right: CODEC.encode(right) }, 12)).toBe("merge");
  expect(left).toMatchObject({ descriptor: { end: null, generation: 4 }, floor: 20, next: 0, child: null });
  expect([rows.get("m"), rows.threshold, left.results.all.length, left.results.horizon]).toEqual([1, 4, 2, 2]);
});

test("a lease starts only after the one before has expired or was released", () => {
  const state = emptyState(WHOLE, 0, 0);
  const acquire = (at: number): unknown =>
    kindOf(state, { kind: "acquire", member: 1, expiration: at + 100, horizon: 0 }, at);
  expect([acquire(1), acquire(101), acquire(102)]).toEqual(["acquire", undefined, "acquire"]);
  kindOf(state, { kind: "release" }, 110);
  expect([acquire(110), acquire(111), state.floor]).toEqual([undefined, "acquire", 111]);
});

test("a result is forgotten only at or below the horizon, also when there are too many", () => {
  const results = new Results(0, []);
  const response = new Uint8Array(1_000_000);
  const issued = [30, 10, 20, 50, 40, 60];
  for (const at of issued) results.add({ id: `${at}`, key: "", issued: at, response });
  expect([results.horizon, results.all.map(({ id }) => id)]).toEqual([30, ["20", "50", "40", "60"]]);
  results.expire(45);
  expect(results.all.map(({ id }) => id)).toEqual(["50", "40", "60"]);
});

test("claims wait for the lease and for earlier conflicting claims, but not for others", () => {
  let now: number | null = null;
  const latches = new Latches(() => now);
  const ran: string[] = [];
  const add = (name: string, keys: string, isWrite: boolean): Claim => {
    const claim = {
      spans: [...keys].map(spanOf),
      isWrite,
      run: () => ran.push(name) > 0 && isWrite,
      fail: () => ran.push(`-${name}`),
    };
    latches.add(claim);
    return claim;
  };
  const first = add("write a", "a", true);
  expect(ran).toEqual([]);
  now = 1;
  latches.advance();
  add("read ab", "ab", false);
  add("write b", "b", true);
  add("read c", "c", false);
  add("read b", "b", false);
  expect(ran.splice(0)).toEqual(["write a", "read c"]);
  latches.release(first);
  latches.failAll();
  expect(ran).toEqual(["read ab", "write b", "-read b"]);
});

test("the route cache keeps the later of two overlapping descriptors", () => {
  const cache = new RouteCache();
  cache.learn(WHOLE);
  cache.learn({ ...WHOLE, id: 3, start: "\x01m", revision: 2 });
  cache.learn(WHOLE);
  expect([cache.find("\x01a"), cache.find("\x01m")?.descriptor.id]).toEqual([undefined, 3]);
});

test("only a later descriptor decides a replica's fate", () => {
  const joined = { ...WHOLE, id: 3, start: "\x01m", revision: 2 };
  const others = [
    WHOLE,
    { ...WHOLE, revision: 3 },
    { ...WHOLE, end: "\x01m", revision: 3 },
    { ...joined, revision: 3 },
  ];
  expect(others.map((other) => fateOf(joined, 1, other))).toEqual([null, "retired", null, null]);
  expect([joined, others[3]!].map((other) => fateOf(joined, 2, other))).toEqual([null, "removed"]);
});

test("the key before a key, and invalid limits", () => {
  expect(["b", "a\0", "ab\0c"].map((key) => keyBefore(key, 3))).toEqual(["a\xff\xff", "a", "ab\0"]);
  for (const limits of [{ replicas: 0 }, { leaseUs: 1.5 }, { splitBytes: 1 }, { lease: 1 }])
    expect(() => limitsOf({ limits })).toThrow(RangeError);
});

test("a node inherits keys only if every lease since its last tenure was its own", () => {
  const servedSpans = new ServedSpans();
  const at = (id: number, start: string, end: string | null, sequence: number): RangeState => {
    const state = emptyState({ ...WHOLE, id, start, end }, 0, 0);
    return { ...state, lease: { ...state.lease, sequence } };
  };
  const opened = [1, 2, 4].map((sequence) => servedSpans.open(at(2, "a", null, sequence)));
  expect(opened).toEqual([null, { start: "a", end: null }, null]);
  servedSpans.noteSplit(at(2, "a", null, 4), "m", 3);
  expect(servedSpans.open(at(3, "m", null, 1))).toEqual({ start: "m", end: null });
  const ends = [2, 1].map((sequence) => {
    servedSpans.open(at(2, "a", "m", 4));
    servedSpans.noteMerge(at(2, "a", "m", 4), at(3, "m", null, sequence));
    return servedSpans.open(at(2, "a", null, 4))!.end;
  });
  expect(ends).toEqual(["m", null]);
});

test("a range that lacks a replica, or has lost one, refuses a move until it is repaired", async () => {
  const movesWith = (nodes: string[], gone = 0): Promise<boolean> => {
    const members = nodes.map((node, i) => ({ id: i + 1, node, store: i + 1 }));
    const state = emptyState({ ...WHOLE, members }, 0, 0);
    const range = new Members({ state, context: { limits: { replicas: 3 } }, commit: async () => true });
    range.noteGone(gone);
    return range.begin({ add: { node: "d", store: 4 }, remove: 1 });
  };
  expect(await movesWith(["a", "b", "c"])).toBe(true);
  expect(await movesWith(["a", "b"])).toBe(false);
  expect(await movesWith(["a", "b", "c"], 3)).toBe(false);
});
