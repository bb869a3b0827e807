/** Loads the TLA+ engine only for the runs that are validated against a specification. */
import type { Scenario } from "../scenario.ts";
import type { BatchingOptions } from "./batching.ts";
import { hasOwnSpecification } from "./specification-files.ts";
import type { ValidateRun } from "./validation.ts";

/**
 * Loads the function that validates a run against its TLA+ specification. Resolves to null if this run is not
 * validated.
 */
export async function loadValidation(scenario: Scenario, options: BatchingOptions): Promise<ValidateRun | null> {
  const isValidating = options.isValidating ?? hasOwnSpecification(scenario);
  if (!isValidating || scenario.specification === undefined) return null;
  return (await import("./validate.ts")).validateRun.bind(null, options.mayBatch ?? false);
}
