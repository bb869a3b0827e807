import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { compareCosts } from "./compare.ts";
import { renewalCommand } from "./renewal.ts";
import { chanceOfFewFalls, tailOfStudent } from "./significance.ts";
import { SAMPLES_MAX, Samples } from "./samples.ts";

/** `costsOf(i, isAfter)` gives the costs of one seed. */
function rowsOf(seeds, costsOf, operationsOf = () => 100, limit = undefined) {
  const sample = (i, isAfter) => ({ seed: `${i}`, operations: operationsOf(isAfter), costs: costsOf(i, isAfter) });
  const pairs = Array.from({ length: seeds }, (_, i) => ({ before: sample(i, false), after: sample(i, true) }));
  return compareCosts(new Map([["s", pairs]]), limit);
}
const changesOf = (rows) => Object.fromEntries(rows.flatMap(({ cost, change }) => (change ? [[cost, change]] : [])));

test("the tails of Student's distribution are those of the tables", () => {
  for (const [t, freedom, tail] of [
    [12.706, 1, 0.05],
    [4.303, 2, 0.05],
    [3.499, 7, 0.01],
    [4.587, 10, 0.001],
    [3.768, 23, 0.001],
  ])
    expect(tailOfStudent(t, freedom) / tail).toBeCloseTo(1, 2);
});

test("finds a change that is small against the differences between seeds, and names a seed that shows it", () => {
  const costsOf = (i, isAfter) => ({ syncs: (i + 1) * 100 * (isAfter ? 1.5 : 1), bytes: isAfter ? 5_000 : 20_000 });
  expect(rowsOf(12, costsOf)).toMatchObject([
    { cost: "bytes", change: "less", ratio: 0.25, before: 200, after: 50 },
    { cost: "syncs", change: "more", ratio: 1.5, seed: "11", seeds: 12 },
  ]);
});

test("finds a change that only the settings of some seeds have", () => {
  const rows = rowsOf(30, (i, isAfter) => ({ syncs: isAfter && i % 3 === 0 ? 300 : 100 }));
  expect(changesOf(rows)).toEqual({ syncs: "more" });
});

test("the chance of few falls is twice that of the better of the sign test and the signed-rank test", () => {
  const rises = Array.from({ length: 19 }, (_, i) => i + 2);
  expect(chanceOfFewFalls([1, ...rises]) * 2 ** 20).toBe(2);
  expect(chanceOfFewFalls([-1, ...rises]) * 2 ** 20).toBe(2 * 2);
  expect(chanceOfFewFalls([-99, ...rises]) * 2 ** 20).toBe(2 * 21);
  expect(chanceOfFewFalls([1, -1, 2, -2])).toBe(1);
});

test.each([
  ["every seed", []],
  ["all seeds but one, which halves", [0.5]],
  ["all seeds but two, which fall a little", [0.99, 0.98]],
])("among 500 noisy costs, finds a rise of very different sizes in %s", (_, falls) => {
  const random = new Random("among", "costs");
  const ratios = [...falls, 5.3, 4.6, 4, 3.1, 2.2, ...Array.from({ length: 15 }, (_, i) => 1.03 + i / 60)];
  const noise = (i) => [`marks ${i}`, random.between(1_000, i < 100 ? 3_000 : 1_300)];
  const costsOf = (i, isAfter) => ({
    ...Object.fromEntries(Array.from({ length: 500 }, (_, name) => noise(name))),
    "messages vote": isAfter ? 1_000 * ratios[i] : 1_000,
  });
  expect(changesOf(rowsOf(20, costsOf, undefined, 1.25))).toEqual({ "messages vote": "more" });
});

test("divides work by the successful operations, but not a time", () => {
  const costsOf = (_, isAfter) => ({ messages: isAfter ? 2_000 : 1_000, stallUs: 500_000 });
  expect(changesOf(rowsOf(12, costsOf, (isAfter) => (isAfter ? 200 : 100)))).toEqual({});
});

test("calls a renamed subject new, and a first sync more", () => {
  const rows = rowsOf(24, (_, isAfter) => (isAfter ? { "messages b": 90, syncs: 90 } : { "messages a": 90 }));
  expect(changesOf(rows)).toEqual({ "messages a": "less", "messages b": "new", syncs: "more" });
});

test("a latency that a run has not measured is no change, and an unknown kind of cost is left out", () => {
  expect(rowsOf(24, (_, isAfter) => (isAfter ? { "medianUs get": 9_000, constructor: 1 } : {}))).toEqual([]);
});

test("noise in 100 costs is reported in at most one comparison of 20", () => {
  const random = new Random("noise", "costs");
  const names = Array.from({ length: 100 }, (_, i) => `marks ${i}`);
  const noise = () => Object.fromEntries(names.map((name, i) => [name, random.between(0, 1 + i * i)]));
  const reports = Array.from({ length: 100 }, () => rowsOf(16, noise).some(({ change }) => change));
  expect(reports.filter(Boolean).length).toBeLessThanOrEqual(5);
});

test("a campaign keeps its first seeds in any order of results, and no aimed, failed or stored run", () => {
  const usual = { scenario: "s", verdict: "held", operations: { ok: 1 }, costs: {}, inputHash: 1 };
  const line = (seed, more) => ({ ...usual, seed, marks: { "net.lost": 1, own: 2 }, ...more });
  const seeds = Array.from({ length: 100 }, (_, i) => `b/${i}`);
  const others = [line("a", { origin: "aimed" }), line("f", { verdict: "failed" }), line("c", { isCorpus: true })];
  const samples = new Samples();
  for (const each of new Random("order", "costs").shuffle([...seeds.map((seed) => line(seed)), ...others]))
    samples.add(each);
  expect(samples.of("s").map(({ seed }) => seed)).toEqual(seeds.slice(0, SAMPLES_MAX));
  expect(samples.of("s")[0].costs).toEqual({ "marks own": 2 });
});

test.each([
  [["1", "2", "3"], "1..3"],
  [["1", "2", "3", "1/cover/7"], "1..3"],
  [["1/0", "1/1", "1/cover/7"], "1..3"],
])("a baseline of the seeds %j is renewed with --seeds %s", (seeds, value) => {
  expect(renewalCommand("costs.json", seeds, {})).toContain(` --seeds ${value} `);
});
