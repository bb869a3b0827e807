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

/** A function of the scenario threw, or returned an invalid value. */
export const SCENARIO_PROPERTY = "scenario-error";
/** The code of a host left the simulation: real time or I/O came back into it, or the engine's stack was exhausted. */
export const SYSTEM_PROPERTY = "system-error";

export type RunError = {
  readonly property: typeof SCENARIO_PROPERTY | typeof SYSTEM_PROPERTY | typeof ENDLESS_LOOP_PROPERTY;
  readonly lines: readonly string[];
  /** The function of a loop that never ends. */
  readonly place?: string;
  /** Whether the seed alone decided the error. If it did not, the run has no digest. */
  readonly isOfSeed: boolean;
};

/** Returns null for an error that is neither the scenario's nor its system's. */
export function runErrorOf(error: unknown): RunError | null {
  if (error instanceof SpecificationError) return null;
  // A missing package is wrong with the project, not with this seed.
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
  // A program in the place of what makes it is called with a name for a host.
  return part === "node()" && cause instanceof TypeError
    ? [line, "node must return the program: write node: () => program, not node: program."]
    : [line];
}

/** Calls a function of the scenario. If it throws, the error is noted and the other properties are still checked. */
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
