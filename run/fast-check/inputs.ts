/** A fast-check arbitrary for complete inputs of a scenario, which fast-check can shrink when a property fails. */
import type { Arbitrary } from "fast-check";
import { resolveInput } from "../resolve.ts";
import type { ResolvedInput, RunInput } from "../result.ts";
import type { Scenario } from "../scenario.ts";
import { fastCheck } from "./library.ts";

/** The parts of the input that are fixed instead of generated. */
export type InputsOptions = Omit<RunInput, "seed" | "aim">;

const SEED_MAX = 0xffff_ffff;

/** Generates seeds. They do not shrink, because a smaller seed does not give a simpler run. */
export function seeds(): Arbitrary<string> {
  const fc = fastCheck();
  return fc.noShrink(fc.integer({ min: 0, max: SEED_MAX })).map(String);
}

/**
 * Generates inputs for `run(scenario, input)`: a seed, and a subset of the faults and operations that the seed produces.
 * Inputs shrink to fewer faults and operations, with the same seed. `held` fixes the settings, or the plan or workload
 * from which the subsets are taken.
 */
export function inputs(scenario: Scenario, held: InputsOptions = {}): Arbitrary<Required<Omit<ResolvedInput, "tape">>> {
  const fc = fastCheck();
  return seeds().chain((seed) => {
    const whole = resolveInput(scenario, { ...held, seed });
    const parts = fc.tuple(fc.subarray([...whole.plan.faults]), fc.subarray([...whole.workload]));
    return parts.map(([faults, workload]) => ({ ...whole, plan: { ...whole.plan, faults }, workload }));
  });
}
