/** Commands with a client id, and the bounds of their records. */
import { expect, test } from "vitest";
import { inProgram } from "../../kit/program.fixture.ts";
import { startReplica } from "../index.ts";
import { COUNTER, type Counter, THREE, withHosts } from "./hosts.fixture.ts";
import { Sessions } from "./sessions.ts";
import { loadOutcome, storeOutcome } from "./stored-outcome.ts";

const INDETERMINATE = { error: expect.objectContaining({ code: "indeterminate" }) };

function apply(state: { total: number }, amount: number): number {
  state.total += amount;
  if (amount === 13) throw Object.assign(new RangeError("unlucky"), { code: "E13" });
  return state.total;
}

const submit = (amount: number, sequence: number) => (counter: Counter) =>
  counter.submit(amount, { client: "c", sequence });

test("a repeat returns the first result or error at any member, also after snapshots and restarts", () =>
  withHosts({ members: THREE, apply, raft: { snapshotThresholdEntries: 3, snapshotKeepEntries: 0 } }, async (hosts) => {
    await hosts.start(THREE, {}, true);
    hosts.control.kill("n3");
    expect(await hosts.on("n1", submit(5, 2))).toBe(5);
    const error = await hosts.on("n1", submit(13, 1));
    for (let i = 0; i < 10; i++) await hosts.add("n1", 0);
    await hosts.start(THREE, {});
    for (const name of THREE) {
      expect(await hosts.on(name, submit(5, 2))).toBe(5);
      expect(await hosts.on(name, submit(13, 1))).toStrictEqual(error);
      expect(await hosts.on(name, (counter) => counter.read(({ total }) => total))).toBe(18);
    }
  }));

test("the first call of a new group may have a client id, and a repeat causes no event", () =>
  inProgram(async (host) => {
    const counter = await startReplica(host, { ...COUNTER, members: ["n1"] });
    const events: unknown[] = [];
    counter.onApplied((event) => events.push(event));
    expect(await Promise.all([submit(5, 0)(counter), submit(5, 0)(counter)])).toEqual([5, 5]);
    expect(events).toMatchObject([{ command: 5, result: 5 }]);
    for (const options of [
      { client: "c" },
      { sequence: 1 },
      { client: "", sequence: 1 },
      { client: "c", sequence: 0.5 },
    ])
      await expect(counter.submit(1, options)).rejects.toThrow(RangeError);
  }));

test("a reused sequence number is refused for another command, also after a snapshot", () =>
  withHosts({ members: THREE, apply: (state, { a }) => (state.total += a) }, async (hosts) => {
    const raft = { snapshotThresholdEntries: 1 };
    await hosts.start(THREE, { raft }, true);
    expect(await hosts.on("n1", submit({ a: 5, b: [1, 2] }, 1))).toBe(5);
    await hosts.start(THREE, { raft });
    for (const other of [
      { a: 700, b: [1, 2] },
      { a: 5, b: [2, 1] },
      { a: "5", b: [1, 2] },
      { a: 5, c: [1, 2] },
      { a: 5 },
    ])
      expect(await hosts.on("n2", submit(other, 1))).toMatchObject({ code: "refused" });
    expect(await hosts.on("n3", submit({ b: [1, 2], a: 5 }, 1))).toBe(5);
    expect(await hosts.add("n1", { a: 0 })).toBe(5);
  }));

test("a client keeps its latest records, and an older repeat is indeterminate", () => {
  const sessions = new Sessions(128);
  for (let sequence = 1; sequence <= 200; sequence++) sessions.record("c", sequence, { result: sequence });
  const recalled = [1, 72, 73, 200, 201].map((sequence) => sessions.recall("c", sequence));
  expect(recalled).toEqual([INDETERMINATE, INDETERMINATE, { result: 73 }, { result: 200 }, null]);
});

test("the table is bounded, a restored copy expires the same records, and no repeat counts as new", () => {
  const original = new Sessions(128);
  const restored = new Sessions(128);
  for (let i = 0; i < 130_000; i++) {
    if (i === 110_000) restored.load(original.save());
    for (const sessions of i < 110_000 ? [original] : [original, restored]) sessions.record(`c${i}`, i, { result: i });
  }
  const bytes = original.save()!;
  expect(Buffer.compare(bytes, restored.save()!)).toBe(0);
  expect(bytes.length).toBeLessThan(6_000_000);
  for (let i = 0; i < 25_000; i += 100) expect(restored.recall(`c${i}`, i)).toEqual(INDETERMINATE);
  expect(restored.recall("c30000", 30_000)).toEqual({ result: 30_000 });
  for (let i = 0; i < 100; i++) expect(restored.recall(`new${i}`, 130_000)).toBeNull();
});

test("large results expire, but their size does not decide which commands are new", () => {
  const sessions = new Sessions(128);
  for (let i = 1; i <= 20; i++) sessions.record("c", 2 * i, { result: "x".repeat(1_000_000) });
  expect(sessions.save()!.length).toBeLessThan(10_000_000);
  expect([sessions.recall("c", 2), sessions.recall("c", 1)]).toEqual([INDETERMINATE, null]);
  expect(sessions.recall("c", 40)).toHaveProperty("result.length", 1_000_000);
});

test.each([
  { result: undefined },
  { result: [Number.NaN, -0, -Infinity, 1n, undefined, null, "\ud800", JSON.parse('{"__proto__":1}')] },
  { result: { map: new Map([[{ a: 1 }, new Set([new Date(5)])]]), bytes: Uint8Array.of(1, 2) } },
  { error: "text" },
  { error: Object.assign(new Error("own"), { name: "Own", details: { a: [1] } }) },
])("the outcome %o survives being stored", (outcome) => {
  expect(loadOutcome(storeOutcome(outcome))).toStrictEqual(outcome);
});

test("a result that cannot be stored becomes an error that says so", () => {
  const circular: unknown[] = [];
  circular.push(circular, circular);
  for (const result of [circular, /a/, () => 1, "x".repeat(2_000_000)])
    expect(() => {
      throw (loadOutcome(storeOutcome({ result })) as { error: unknown }).error;
    }).toThrow(/was applied earlier, but its result could not be stored/);
});
