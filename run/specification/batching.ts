/** Validation in batches is faster, but finds a mismatch late. Such a run is executed again, so that it ends there. */
import type { Extension } from "../extension.ts";
import type { Confirm, Simulation } from "../reruns.ts";
import type { RunOptions } from "../run-options.ts";
import type { Scenario } from "../scenario.ts";

export type BatchingOptions = RunOptions & { readonly mayBatch?: boolean };

export function batchedValidation({ specification }: Scenario): Extension | null {
  return specification?.isBatched === true ? { confirm } : null;
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  // Runs that are traced or shrunk mostly fail, and so would mostly be executed twice.
  if (options.isTracing === true || options.soughtProperty !== undefined) return simulate(scenario, input, options);
  const batched = await simulate<BatchingOptions>(scenario, input, { ...options, mayBatch: true });
  if (!hasMismatch(batched)) return batched;
  const exact = await simulate(scenario, input, options);
  // A scenario that is not deterministic must not lose its mismatch.
  return hasMismatch(exact) ? exact : batched;
};

function hasMismatch({ outcome }: Simulation): boolean {
  const { specification } = outcome.result;
  return specification !== undefined && specification.verdict !== "valid";
}
