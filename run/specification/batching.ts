/**
 * Validation against a TLA+ specification is faster in batches, but finds a mismatch late. A run with a mismatch is
 * therefore executed again without batches, so that it ends at the mismatch.
 */
import type { Extension } from "../extension.ts";
import type { Confirm, Simulation } from "../reruns.ts";
import type { RunOptions } from "../run-options.ts";
import type { Scenario } from "../scenario.ts";

export type BatchingOptions = RunOptions & { readonly mayBatch?: boolean };

export function batchedValidation({ specification }: Scenario): Extension | null {
  return specification?.isBatched === true ? { confirm } : null;
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  // Do not batch runs that are traced or being shrunk: they mostly fail, and so would mostly be executed twice.
  if (options.isTracing === true || options.soughtProperty !== undefined) return simulate(scenario, input, options);
  const batched = await simulate<BatchingOptions>(scenario, input, { ...options, mayBatch: true });
  if (!hasMismatch(batched)) return batched;
  const exact = await simulate(scenario, input, options);
  // If the rerun has no mismatch, the scenario is not deterministic. Report the first run, so that its mismatch is not
  // lost.
  return hasMismatch(exact) ? exact : batched;
};

function hasMismatch({ outcome }: Simulation): boolean {
  const { specification } = outcome.result;
  return specification !== undefined && specification.verdict !== "valid";
}
