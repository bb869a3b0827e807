/** The list of scenarios/etcd/coverage.ts, counted as a campaign counts it. */
import { expect, test } from "vitest";
import { loadScenario } from "../../campaign/catalog.ts";
import { Reachability } from "../../campaign/summary/reachability.ts";
import { run } from "../../run/execute.ts";
import { sweep } from "../sweep.ts";

const SCENARIOS = ["kv-etcd", "kv-watch", "kv-lease", "kv-txn", "kv-operator", "kv-repair"] as const;
const RUNS_MAX = 2_000;
/** These runs reach everything, and take a tenth of the time of a search. If a change moves them, the search follows. */
const FIRST = sweep([8, 11, 12, 17, 18, 26, 46, 61, 71, 78, 84, 106, 114, 121, 132, 134, 498], []);
const ORDER = [...new Set([...FIRST, ...Array(RUNS_MAX).keys()])];

// Rare refusals take many seeds. tests/corpus.long.test.ts runs a few of these workloads.
test("the workloads reach every method, option and refusal, at rest and near a fault", async () => {
  const scenarios = await Promise.all(SCENARIOS.map((name) => loadScenario({ name, file: null })));
  const reachability = new Reachability();
  let runs = 0;
  do {
    const number = ORDER[runs++];
    const scenario = scenarios[number % scenarios.length]!; // below the length
    reachability.add(
      await run(scenario, { seed: `coverage/${number}`, settings: { hasCoverage: true, isOnDisk: false } }),
    );
  } while (runs < RUNS_MAX && reachability.missed().length > 0);
  expect(reachability.missed().map(({ name }) => name)).toEqual([]);
  // No single run has it all.
  expect(runs).toBeGreaterThan(SCENARIOS.length);
});
