import { expect, test } from "vitest";
import { followUpName } from "./run-name.ts";
import type { Cataloged } from "../catalog.ts";
import { listedSeeds, numberedSeeds, type PlannedRun, planRuns, type RunPlan, type SeedList } from "./run-plan.ts";
import { parseShard, shardNumber } from "./shard.ts";

const entry = (name: string): Cataloged => ({ ref: { name, file: null }, scenario: { name } as Cataloged["scenario"] });
const [a, b] = [entry("a"), entry("b")];
const first = Array.from({ length: 9 }, (_, i): PlannedRun => {
  const seed = `old${i % 3}`;
  return { entry: b, input: { seed }, origin: "corpus", corpusId: `x${i}` };
});

function shards(count: number, seeds: SeedList): readonly RunPlan[] {
  return Array.from({ length: count }, (_, index) =>
    planRuns({
      first,
      seeds,
      scenarios: [a, b],
      inputOf: (_entry, seed) => ({ seed }),
      shard: { index, count },
    }),
  );
}

const words = listedSeeds(Array.from({ length: 50 }, (_, i) => `seed-${i}-${"xyz"[i % 3]}`));

test.each([
  ["numbers", numberedSeeds("", 7, 50)],
  ["numbers behind a base", numberedSeeds("b/", 0, 50)],
  ["texts", words],
])("every run is in one shard, and keeps its number: seeds that are %s", (_name, seeds) => {
  const whole = shards(1, seeds)[0]!;
  const found = new Map<number, number>();
  for (const part of shards(4, seeds)) {
    const runs = [...part];
    expect(runs).toHaveLength(part.size);
    for (const { scenario } of [a, b])
      expect(runs.filter((run) => run.entry.scenario === scenario)).toHaveLength(part.counts.get(scenario.name)!);
    expect(runs.filter(({ origin }) => origin === "corpus")).toHaveLength(part.corpusLength);
    for (const { entry: of, input, corpusId } of runs) {
      const name = { scenario: of.scenario.name, seed: input.seed, ...(corpusId === undefined ? {} : { corpusId }) };
      const index = whole.indexOf(name);
      expect(part.indexOf(name)).toBe(index);
      expect(part.has(index)).toBe(true);
      found.set(index, (found.get(index) ?? 0) + 1);
    }
  }
  expect(found.size).toBe(whole.size);
  expect(new Set(found.values())).toEqual(new Set([1]));
});

test("shards of numbered seeds are equally long, and there at once however many there are", () => {
  const sizes = shards(3, numberedSeeds("", 1, 3e12)).map(({ counts }) => counts.get("a"));
  expect(sizes).toEqual([1e12, 1e12, 1e12]);
});

test("a seed stays in its shard when others are added", () => {
  const few = shards(5, numberedSeeds("", 1, 10));
  const many = shards(5, numberedSeeds("", 1, 1000));
  for (const [i, part] of few.entries())
    for (const { entry: of, input, origin } of part)
      if (origin !== "corpus")
        expect(many[i]!.indexOf({ scenario: of.scenario.name, seed: input.seed })).toBeGreaterThan(0);
});

test("shards are numbered from 0 or from 1", () => {
  expect(parseShard("3/4")).toEqual({ index: 3, count: 4 });
  for (const count of [1, 2, 4, 7]) {
    const from = (start: number): unknown[] =>
      Array.from({ length: count }, (_, i) => parseShard(`${start + i}/${count}`)?.index).sort();
    expect(from(0)).toEqual([...Array(count).keys()]);
    expect(from(1)).toEqual(from(0));
  }
  for (const text of ["5/4", "1", "-1/4", "0/0", "1/2/3", "a/b", "1 / 2"]) expect(parseShard(text)).toBeNull();
});

test.each(["b/7", "b/follow/7"])("a follow-up run is in the shard of the seed %s that it replaces", (seed) => {
  const shardOf = (name) => shardNumber({ scenario: "kv", seed: name }, 1_000);
  expect(shardOf(followUpName(seed))).toBe(shardOf(seed));
});
