import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import type { Program } from "../../sim/host.ts";
import { Reachability } from "./reachability.ts";

test("of a property that no run reached the nearest run is named, in any order of the runs", async () => {
  const runs = Object.entries({ a: [Number.NaN], b: [5], c: [9, 2, 7], d: [2] }).map(([seed, distances]) => {
    const node = (): Program => (host) => {
      for (const distance of distances) host.sometimes(false, "full", distance);
    };
    return run({ ...lessonStaleRead, node }, { seed }, { untilUs: 100_000 });
  });
  const results = await Promise.all(runs);
  for (const order of [results, results.toReversed()]) {
    const reachability = new Reachability();
    for (const result of order) reachability.add(result);
    expect(reachability.missed()).toMatchObject([{ name: "full", runs: 4, seed: "c", distance: 2 }]);
  }
});
