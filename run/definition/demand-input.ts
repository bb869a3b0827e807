/**
 * Validates the settings, plan and workload of an input before any worker process starts. An error names the flag or
 * the repro field that supplied the value.
 */
import { PlanError } from "../../nemesis/index.ts";
import { ScenarioError } from "./scenario-error.ts";
import type { Scenario } from "../scenario.ts";
import { SettingError } from "../settings.ts";
import { demandSpecification } from "../specification/specification-files.ts";
import { UsageError, WorkloadError } from "../../runtime/command/errors.ts";
import { resolveInput } from "../resolve.ts";
import type { RunInput } from "../result.ts";

/** The labels that error messages use for the parts of an input: names of flags, or of fields of a repro. */
export type InputPlaces = { readonly settings: string; readonly plan: string; readonly workload?: string };

/** Returns the labels that error messages use for the input's fields in the repro file `where`. */
export function reproPlaces(where: string): InputPlaces {
  return { settings: `${where}: input.settings`, plan: `${where}: input.plan`, workload: `${where}: input.workload` };
}

/**
 * Throws UsageError if the input is invalid for the scenario. An error in the scenario's own functions is left for its
 * runs to report.
 */
export function demandInput(scenario: Scenario, input: RunInput, places: InputPlaces): void {
  demandSpecification(scenario);
  try {
    // Validate without learned timing: validity does not depend on it, and only the workers need to learn it.
    resolveInput({ ...scenario, faults: { ...scenario.faults, learnsTiming: false } }, input);
  } catch (error) {
    if (error instanceof ScenarioError) return;
    throw asUsageError(error, places);
  }
}

/**
 * Converts an error of the settings, plan or workload into a UsageError that names its source. Returns other errors
 * unchanged.
 */
export function asUsageError(error: unknown, places: InputPlaces): unknown {
  if (error instanceof SettingError) return new UsageError(`${places.settings}: ${error.message}`);
  if (error instanceof PlanError) {
    const source = error.source === "plan.json" ? places.plan : error.source;
    return new UsageError([source, error.path, error.problem].filter(Boolean).join(": "));
  }
  if (error instanceof WorkloadError && places.workload !== undefined)
    return new UsageError(error.message.replace(/^workload/, () => places.workload!));
  return error;
}
