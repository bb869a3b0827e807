import { expect, test } from "vitest";
import type { Cataloged } from "../catalog.ts";
import { listedSeeds, numberedSeeds, type PlannedRun, planRuns } from "./run-plan.ts";

const entry = (name: string): Cataloged => ({ ref: { name, file: null }, scenario: { name } as Cataloged["scenario"] });
const [a, b] = [entry("a"), entry("b")];

test("each seed is run by every scenario in turn, after what comes first", () => {
  const repro: PlannedRun = { entry: b, input: { seed: "1" }, origin: "corpus", corpusId: "x" };
  const seeds = listedSeeds(["1", "2"]);
  const plan = planRuns({ first: [repro], seeds, scenarios: [a, b], inputOf: (_entry, seed) => ({ seed }) });
  expect([...plan].map((run) => [run.entry.scenario.name, run.input.seed, run.origin])).toEqual([
    ["b", "1", "corpus"],
    ["a", "1", "seed"],
    ["b", "1", "seed"],
    ["a", "2", "seed"],
    ["b", "2", "seed"],
  ]);
  expect(plan).toMatchObject({ length: 5, corpusLength: 1 });
  expect(Object.fromEntries(plan.counts)).toEqual({ a: 2, b: 3 });
});

test("a result is matched with its run; one of another seed, scenario or repro has none", () => {
  const repro: PlannedRun = { entry: a, input: { seed: "b/3" }, origin: "corpus", corpusId: "x" };
  const seeds = numberedSeeds("b/", 0, 12);
  const plan = planRuns({ first: [repro], seeds, scenarios: [a, b], inputOf: (_entry, seed) => ({ seed }) });
  [...plan].forEach((run, index) => {
    const { corpusId } = run;
    const name = { scenario: run.entry.scenario.name, seed: run.input.seed };
    expect(plan.indexOf(corpusId === undefined ? name : { ...name, corpusId })).toBe(index);
  });
  for (const seed of ["b/12", "b/-1", "b/03", "b/3x", "3", "c/3", "b/"])
    expect(plan.indexOf({ scenario: "a", seed })).toBe(-1);
  expect(plan.indexOf({ scenario: "c", seed: "b/3" })).toBe(-1);
  expect(plan.indexOf({ scenario: "b", seed: "b/3", corpusId: "x" })).toBe(-1);
});

test("a plan of a million million runs is there at once, and makes no run that nobody asked for", () => {
  let made = 0;
  const plan = planRuns({
    first: [],
    seeds: numberedSeeds("", 1, 1e12),
    scenarios: [a],
    inputOf: (_entry, seed) => {
      made++;
      return { seed };
    },
  });
  const runs = plan[Symbol.iterator]();
  expect([runs.next().value, runs.next().value]).toMatchObject([{ input: { seed: "1" } }, { input: { seed: "2" } }]);
  expect(plan.at(1e12 - 1).input.seed).toBe(String(1e12));
  expect(made).toBe(3);
});
