/**
 * An error that ends a run, and the property that fails for it. This is the one place that separates the user's errors
 * from Seedbed's: an error of the scenario or of its system fails that run only, and any other is a bug in Seedbed.
 */
import { ScenarioError } from "../definition/scenario-error.ts";
import { SpecificationError } from "../specification/specification-files.ts";
import { isEngineLimit, SimulationError } from "../../sim/world.ts";
import { describeThrown, isFromUserCode, placeOf } from "../place.ts";
import { DefinitionError } from "../../runtime/command/errors.ts";
import { PackageError } from "../../runtime/packages/packages.ts";
import type { ENDLESS_LOOP_PROPERTY } from "../stuck/endless-loops.ts";

/** The name of the property that fails if a function of the scenario throws, or returns an invalid value. */
export const SCENARIO_PROPERTY = "scenario-error";
/**
 * The name of the property that fails if a host's code escapes the simulation, through real time or I/O, or exhausts
 * the engine's stack.
 */
export const SYSTEM_PROPERTY = "system-error";

export type RunError = {
  readonly property: typeof SCENARIO_PROPERTY | typeof SYSTEM_PROPERTY | typeof ENDLESS_LOOP_PROPERTY;
  readonly lines: readonly string[];
  /** For an endless loop, the name of the function that loops. */
  readonly place?: string;
  /** True if the error is determined by the seed alone. If it is not, the run has no digest. */
  readonly isOfSeed: boolean;
};

/**
 * Converts an exception into the failure of one run. Returns null if it comes from neither the scenario nor its system.
 */
export function runErrorOf(error: unknown): RunError | null {
  if (error instanceof SpecificationError) return null;
  // Rethrow a missing package or an invalid definition, which is a problem of the project and not of this seed.
  if (error instanceof ScenarioError && error.cause instanceof PackageError) throw error.cause;
  if (error instanceof ScenarioError && error.cause instanceof DefinitionError) throw error.cause;
  if (error instanceof ScenarioError) return { property: SCENARIO_PROPERTY, lines: describe(error), isOfSeed: true };
  if (isEngineLimit(error)) {
    const lines = [
      `${describeThrown(error)}: the engine's stack or memory was exhausted.`,
      "Check for infinite recursion.",
    ];
    return { property: SYSTEM_PROPERTY, lines, isOfSeed: false };
  }
  if (error instanceof SimulationError) {
    const place = placeOf(error);
    const lines = place === null ? [error.message] : [error.message, `at ${place}`];
    return { property: SYSTEM_PROPERTY, lines, isOfSeed: false };
  }
  if (!isFromUserCode(error)) return null;
  const lines = [`code of the scenario threw ${describeThrown(error)}`];
  return { property: SCENARIO_PROPERTY, lines, isOfSeed: true };
}

function describe({ part, what, cause }: ScenarioError): string[] {
  if (what !== null) return `${part}: ${what}`.split("\n");
  const line = `${part} threw ${describeThrown(cause)}`;
  // A likely mistake is `node: program`, which calls the program with a name instead of a host.
  return part === "node()" && cause instanceof TypeError
    ? [line, "node must return the program: write node: () => program, not node: program."]
    : [line];
}

/**
 * Calls a function of the scenario. If it throws, records the error in `runErrors` and returns null, so that other
 * properties are still checked.
 */
export function catching<T>(runErrors: RunError[], ask: () => T): T | null {
  try {
    return ask();
  } catch (error) {
    const runError = runErrorOf(error);
    if (runError === null) throw error;
    if (!runErrors.some(({ property }) => property === runError.property)) runErrors.push(runError);
    return null;
  }
}
