import { expect, test } from "vitest";
import { learnTiming } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { quietPeriodOf } from "../run/fitted/workload-shape.ts";
import { toy } from "./toys.fixture.ts";

test("some seeds have a period without operations, and all their faults are in it", async () => {
  const scenario = await learnTiming(await toy("pub-sub"));
  const inputs = Array.from({ length: 100 }, (_, seed) => resolveInput(scenario, { seed: `${seed}` }));
  const quiet = inputs.flatMap(({ plan, workload, settings }) => {
    const period = quietPeriodOf(workload, 0, settings.chaosUs);
    return period === undefined || plan.faults.length === 0 ? [] : { ...period, faults: plan.faults };
  });
  expect(quiet.length).toBeGreaterThan(3);
  expect(quiet.length).toBeLessThan(25);
  for (const { faults, fromUs, untilUs } of quiet) {
    expect(faults.length).toBeGreaterThan(1);
    expect(faults.filter(({ atUs }) => !(atUs > fromUs && atUs < untilUs))).toEqual([]);
  }
});
