/** fast-check arbitraries for only the fault plan, or only the workload, of a run whose other inputs are fixed. */
import type { Arbitrary } from "fast-check";
import type { Plan } from "../../nemesis/index.ts";
import { resolveInput } from "../resolve.ts";
import type { RunInput } from "../result.ts";
import type { PlannedOperation, Scenario } from "../scenario.ts";
import { seeds } from "./inputs.ts";
import { fastCheck } from "./library.ts";

/** Generates plans for `run(scenario, { ...input, plan })`, for this input's hosts. They shrink to fewer faults. */
export function plans(scenario: Scenario, input: Omit<RunInput, "plan">): Arbitrary<Plan> {
  const fc = fastCheck();
  const { settings } = resolveInput(scenario, input);
  return seeds()
    .chain((seed) => fc.subarray([...resolveInput(scenario, { ...input, seed, settings }).plan.faults]))
    .map((faults) => ({ format: 1, faults }));
}

/** Generates workloads for `run(scenario, { ...input, workload })`. They shrink to fewer operations. */
export function workloads(scenario: Scenario, input: Omit<RunInput, "workload">): Arbitrary<PlannedOperation[]> {
  const fc = fastCheck();
  const { settings } = resolveInput(scenario, input);
  return seeds().chain((seed) => fc.subarray([...resolveInput(scenario, { seed, settings }).workload]));
}
