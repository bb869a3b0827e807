import { expect, test } from "vitest";
import type { Cataloged } from "../catalog.ts";
import type { RunLine } from "../store/run-line.ts";
import { nameOf, numberedSeeds, type PlannedRun, type RunPlan } from "../runs/run-plan.ts";
import type { Shard } from "../runs/shard.ts";
import { scheduleRuns } from "./schedule.ts";

const entry = (name: string, aimsFaults: boolean): Cataloged =>
  ({ ref: { name, file: null }, scenario: { name, aimsFaults, faults: { kinds: ["kill"] } } }) as unknown as Cataloged;
const scenarios = [entry("fresh", true), entry("spent", true), entry("plain", false)];

function planOf(shard: Shard = { index: 0, count: 1 }): RunPlan {
  const first = [{ entry: scenarios[0]!, input: { seed: "old" }, origin: "corpus" }];
  const seeds = numberedSeeds("b/", 0, 100);
  return scheduleRuns({ first, seeds, scenarios, shard, inputOf: (_entry, seed) => ({ seed }) }, "b", true);
}

/** Every run of "fresh" reaches a new mark, and every aimed run hits one pair. */
function lineOf({ entry: { scenario }, input }: PlannedRun): RunLine {
  const aimed = input.aim && { kinds: ["kill"], points: { "disk sync": { kill: 1 } } };
  const marks = { [scenario.name === "fresh" ? input.seed : "same"]: 1 };
  return { events: 1000, marks, sometimes: {}, faults: {}, aimed } as unknown as RunLine;
}

/** The runs in the order in which a campaign hands them out. */
function handOut(plan: RunPlan, { hasTimeLimit = false, isReversed = false } = {}): PlannedRun[] {
  const schedule = plan.schedule!;
  const runs: PlannedRun[] = [];
  for (let position = 0; position < plan.length; position = schedule.end()) {
    schedule.advance(hasTimeLimit);
    const round = Array.from({ length: schedule.end() - position }, () => schedule.next())
      .filter((index) => plan.has(index))
      .map((index) => ({ index, run: plan.at(index) }));
    runs.push(...round.map(({ run }) => run));
    for (const { index, run } of isReversed ? round.reverse() : round) {
      expect(plan.indexOf(nameOf(run))).toBe(index);
      schedule.learn(index, lineOf(run));
    }
  }
  return runs;
}

const inputsOf = (runs: readonly PlannedRun[]): string[] =>
  runs.map(({ entry: { ref }, input }) => JSON.stringify([ref.name, input])).sort();

test("every third run is aimed, and knows the hits of the generations before its own", () => {
  const runs = handOut(planOf()).filter(({ origin }) => origin !== "corpus");
  const of = (name: string) => runs.filter(({ entry: { ref } }) => ref.name === name).map(({ input }) => input);
  expect(of("fresh").slice(0, 4)).toEqual([
    { seed: "b/0" },
    { seed: "b/1" },
    { seed: "b/aimed/0", aim: {} },
    { seed: "b/2" },
  ]);
  const known = of("fresh").flatMap(({ aim }) => (aim === undefined ? [] : [aim["disk sync"]?.["kill"] ?? 0]));
  expect(known).toEqual([...Array(8).fill(0), ...Array(8).fill(8), ...Array(16).fill(16), 32]);
  expect(of("plain")).toEqual(Array.from({ length: 100 }, (_, i) => ({ seed: `b/${i}` })));
});

test("with a change, the scenarios that load it precede the corpus and get most runs, and none is dropped", () => {
  const first = [{ entry: scenarios[0]!, input: { seed: "old" }, origin: "corpus" }];
  const selection = { first, seeds: numberedSeeds("b/", 0, 100), scenarios, inputOf: (_entry, seed) => ({ seed }) };
  const change = { isLoadedBy: ({ name }) => name === "plain", weightsOf: (names) => names.map(() => 0) };
  const names = handOut(scheduleRuns(selection, "b", true, change)).map(({ entry }) => entry.ref.name);
  expect(new Set(names.slice(0, 24))).toEqual(new Set(["plain"]));
  expect(new Set(names.slice(0, 50)).size).toBe(3);
  expect(names.slice(0, 100).filter((name) => name === "plain").length).toBeGreaterThan(75);
  expect(names).toHaveLength(301);
  const late = scheduleRuns(selection, "b", true, change).schedule!;
  late.advance(true, true);
  expect([late.leads!(false), late.next()]).toEqual([false, 0]);
});

test("with a change, the scenario that executes it gets most runs, and no run changes", () => {
  const selection = { first: [], seeds: numberedSeeds("b/", 0, 100), scenarios, inputOf: (_entry, seed) => ({ seed }) };
  const change = { isLoadedBy: () => true, weightsOf: (names) => names.map((name) => Number(name === "spent")) };
  const runs = handOut(scheduleRuns(selection, "b", true, change));
  expect(runs.slice(0, 100).filter(({ entry }) => entry.ref.name === "spent").length).toBeGreaterThan(75);
  expect(inputsOf(runs)).toEqual(inputsOf(handOut(scheduleRuns(selection, "b", true))));
});

test("a time limit runs first the scenario that still finds something, and changes no run", () => {
  const limited = handOut(planOf(), { hasTimeLimit: true });
  const early = (name: string) => limited.slice(0, 100).filter(({ entry: { ref } }) => ref.name === name).length;
  expect(early("fresh")).toBeGreaterThan(1.5 * early("spent"));
  expect(early("spent")).toBeGreaterThan(6);
  expect(handOut(planOf(), { hasTimeLimit: true, isReversed: true })).toEqual(limited);
  expect(inputsOf(limited)).toEqual(inputsOf(handOut(planOf())));
});

test("shards divide the runs, also where one has no run in a generation", () => {
  const names = (runs: readonly PlannedRun[]): string[] => runs.map((run) => JSON.stringify(nameOf(run))).sort();
  const parts = Array.from({ length: 40 }, (_, index) => planOf({ index, count: 40 }));
  const runs = parts.map((part) => handOut(part));
  expect(runs.map(({ length }) => length)).toEqual(parts.map(({ size }) => size));
  expect(names(runs.flat())).toEqual(names(handOut(planOf())));
});

test.each([true, false])("an abandoned scenario's runs are skipped in one step (time limit: %s)", (hasTimeLimit) => {
  const seeds = numberedSeeds("b/", 0, 1e9);
  const plan = scheduleRuns({ first: [], seeds, scenarios, inputOf: (_entry, seed) => ({ seed }) }, "b", true);
  const skipped = plan.schedule!.skip((name) => name !== "fresh");
  plan.schedule!.advance(hasTimeLimit);
  const round = Array.from({ length: plan.schedule!.end() - skipped }, () => plan.at(plan.schedule!.next()));
  expect(skipped).toBe(2e9);
  expect(new Set(round.map(({ entry }) => entry.ref.name))).toEqual(new Set(["fresh"]));
});
