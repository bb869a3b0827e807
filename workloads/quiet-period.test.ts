import { expect, test } from "vitest";
import { learnTiming } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { quietPeriodOf } from "../run/fitted/workload-shape.ts";
import { sweep } from "../tests/sweep.ts";
import { toy } from "./toys.fixture.ts";

const SEEDS = sweep(30, 100);

test("some seeds have a period without operations, and all their faults are in it", async () => {
  const scenario = await learnTiming(await toy("pub-sub"));
  const inputs = Array.from({ length: SEEDS }, (_, seed) => resolveInput(scenario, { seed: `${seed}` }));
  const quiet = inputs.flatMap(({ plan, workload, settings }) => {
    const period = quietPeriodOf(workload, 0, settings.chaosUs);
    return period === undefined || plan.faults.length === 0 ? [] : { ...period, faults: plan.faults };
  });
  expect(quiet.length).toBeGreaterThan(0.03 * SEEDS);
  expect(quiet.length).toBeLessThan(0.25 * SEEDS);
  for (const { faults, fromUs, untilUs } of quiet) {
    expect(faults.length).toBeGreaterThan(1);
    expect(faults.filter(({ atUs }) => !(atUs > fromUs && atUs < untilUs))).toEqual([]);
  }
});
