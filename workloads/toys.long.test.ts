/** The toy that `init --workload` writes holds, and its faulty copies fail the right property. */
import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import { DefinitionError } from "../runtime/command/errors.ts";
import { sweep } from "../tests/sweep.ts";
import { FAULTY, SEEDS_MAX, toy } from "./toys.fixture.ts";

/** The first property that does not hold in these seeds, with its reason. */
async function firstProblem(scenario: Scenario, seeds: number): Promise<string | null> {
  for (let seed = 1; seed <= seeds; seed++) {
    const { properties } = await run(scenario, { seed: `${seed}` });
    const found = ["invalid", "unknown"].flatMap((kind) => properties.filter(({ verdict }) => verdict === kind))[0];
    if (found !== undefined) return `seed ${seed}, ${found.verdict} ${found.name}: ${found.reason}`;
  }
  return null;
}

test.each([...new Set(FAULTY.map(([workload]) => workload))])("the toy for %s holds", async (workload) => {
  expect(await firstProblem(await toy(workload), sweep(2, 200))).toBeNull();
});

test.each(FAULTY)("a toy for %s that %s fails", async (workload, _, edit, problem) => {
  expect(await firstProblem(await toy(workload, edit), SEEDS_MAX)).toMatch(problem);
});

test("a module's functions are checked after its top-level await", async () => {
  const scenario = await toy("lock", ["export function release", "await null;\nexport function relase"]);
  const outcome = run(scenario, { seed: "1" });
  await expect(outcome).rejects.toThrow(DefinitionError);
  await expect(outcome).rejects.toThrow('"relase" is not a known function. Did you mean "release"?');
});
