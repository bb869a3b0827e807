/** Validation in batches is faster, but finds a mismatch late. Such a run is executed again, so that it ends there. */
import type { RunOutcome } from "../result.ts";
import type { RunOptions } from "../run-options.ts";
import type { Scenario } from "../scenario.ts";

export async function batchedThenExact(
  { specification }: Scenario,
  options: RunOptions,
  once: (mayBatch: boolean) => Promise<RunOutcome>,
): Promise<RunOutcome> {
  // Runs that are traced or shrunk mostly fail, and so would mostly be executed twice.
  const mayBatch =
    specification?.isBatched === true && options.isTracing !== true && options.soughtProperty === undefined;
  const outcome = await once(mayBatch);
  if (!mayBatch || !hasMismatch(outcome)) return outcome;
  const exact = await once(false);
  // A scenario that is not deterministic must not lose its mismatch.
  return hasMismatch(exact) ? exact : outcome;
}

function hasMismatch({ result: { specification } }: RunOutcome): boolean {
  return specification !== undefined && specification.verdict !== "valid";
}
