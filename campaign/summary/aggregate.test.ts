import { expect, test } from "vitest";
import { Aggregate } from "./aggregate.ts";
import type { RunLine } from "../store/run-line.ts";
import { compareSeeds } from "../runs/seed-order.ts";

const line = (change: Partial<RunLine>): RunLine => ({
  scenario: "kv",
  seed: "1",
  verdict: "held",
  digest: "d",
  events: 10,
  virtualUs: 1_000_000,
  wallMs: 2,
  operations: { ok: 3, fail: 1, info: 2 },
  faults: { kill: { injected: 2, effective: 1 } },
  counts: { leaderChanges: 1 },
  sometimes: { seen: false },
  marks: { torn: 1 },
  properties: [],
  isCorpus: false,
  repro: null,
  ...change,
});

test("adds up runs, corpus runs, faults, marks and what was not run, scenario by scenario", () => {
  const aggregate = new Aggregate(["kv", "never"]);
  aggregate.add(line({}));
  aggregate.add(line({ seed: "2", sometimes: { seen: true } }));
  aggregate.add(line({ isCorpus: true, corpusId: "a", verdict: "failed" }));
  const [kv, never] = aggregate.scenarios(new Map([["never", 4]]));
  expect(kv).toMatchObject({
    runs: 2,
    corpusRuns: 1,
    held: 2,
    failed: 1,
    unknown: 0,
    notRun: 0,
    events: 30,
    wallMs: 6,
  });
  expect(kv!.faults).toEqual({ kill: { injected: 6, effective: 3 } });
  expect(kv!.marks).toEqual({ torn: 3 });
  expect(kv!.failures).toEqual([expect.objectContaining({ seed: "1", isCorpus: true })]);
  expect(never).toMatchObject({ runs: 0, notRun: 4 });
  expect(aggregate.reachability.missed()).toEqual([]);
  expect(aggregate.totals(1000, 4)).toMatchObject({ runs: 2, failed: 1, notRun: 4, virtualSecondsPerSecond: 3 });
});

test("the reason of a failure is kept, cut where it is endless, and its property is the one that is invalid", () => {
  const aggregate = new Aggregate([]);
  const properties = [
    { name: "bounded", verdict: "unknown", reason: "?", monitor: false },
    { name: "sane", verdict: "invalid", reason: "x".repeat(5000), monitor: false },
  ] as const;
  aggregate.add(line({ verdict: "failed", properties }));
  const { failures } = aggregate.scenarios()[0]!;
  expect(failures[0]!.property).toBe("sane");
  expect(failures[0]!.reason).toHaveLength(2000);
});

test("failures are sorted by number within a base", () => {
  expect(["b/10", "b/9", "a/2", "10", "9", "x"].sort(compareSeeds)).toEqual(["9", "10", "a/2", "b/9", "b/10", "x"]);
});

test("the report is the same in whatever order results come, also where only the first failures are kept", () => {
  const lines = Array.from({ length: 20_500 }, (_, i) => line({ seed: String(i), verdict: "failed" }));
  const report = (order: readonly RunLine[]): unknown => {
    const aggregate = new Aggregate(["kv"]);
    for (const each of order) aggregate.add(each);
    return aggregate.scenarios();
  };
  const [kv] = report(lines) as { failed: number; failures: { seed: string }[] }[];
  expect(kv!.failed).toBe(20_500);
  expect(kv!.failures).toHaveLength(10_000);
  expect(kv!.failures.at(-1)!.seed).toBe("9999");
  expect(report(lines.toReversed())).toEqual([kv]);
});

test("runs that are unknown for one reason are one entry, whatever the numbers in it; the first seed stands for them", () => {
  const aggregate = new Aggregate(["kv"]);
  const unknown = (seed: string, reason: string): RunLine =>
    line({ seed, verdict: "unknown", properties: [{ name: "bounded", verdict: "unknown", reason, monitor: false }] });
  for (const each of [unknown("10", "after 7 s"), unknown("9", "after 8 s"), unknown("1", "no steps")])
    aggregate.add(each);
  expect(aggregate.scenarios()[0]!.unknowns).toEqual([
    { property: "bounded", reason: "after 8 s", runs: 2, wallMs: 4, seed: "9", repro: null },
    { property: "bounded", reason: "no steps", runs: 1, wallMs: 2, seed: "1", repro: null },
  ]);
});

test("floors are medians over runs and shares over operations, corpus included", () => {
  const aggregate = new Aggregate(["kv"]);
  const counts = [
    { completed: 5, invoked: 10, invokedInFaultWindow: 1, elections: 0 },
    { completed: 100, invoked: 10, invokedInFaultWindow: 2, elections: 3 },
    { completed: 7, invoked: 80, invokedInFaultWindow: 7, elections: 4 },
  ];
  for (const [i, each] of counts.entries()) aggregate.add(line({ seed: String(i), counts: each, wallMs: 10.4 + i }));
  expect(aggregate.scenarios()[0]!.floors).toEqual({
    completedMedian: 7,
    wallMsMedian: 11,
    invokedInFaultWindowPerCent: 10,
    infoPerCent: 33.3,
    effectiveFaultsMedian: 1,
    hottestKeyConcurrencyMedian: 0,
    counts: { elections: { median: 3, runsPerCent: 66.7 } },
  });
});
