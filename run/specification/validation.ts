/**
 * Decides which runs are validated against a TLA+ specification, and defines the results. It does not import the TLA+
 * engine, so that most processes never load it; validate.ts does.
 */
import type { Verdict } from "../../checkers/verdict.ts";
import type { Scenario, ScenarioContext, Specification } from "../scenario.ts";
import type { Control } from "../../sim/control.ts";
import { hashText } from "../../sim/hash.ts";
import { hasOwnSpecification } from "./specification-files.ts";

/** Which runs are validated: one in VALIDATED_ONE_IN, chosen by scenario and seed; all; or none. */
export type ValidationMode = "sampled" | "all" | "none";

/** By default, one run in this many is validated. Validation makes a run slower. */
export const VALIDATED_ONE_IN: number = 10;

/**
 * A campaign with fewer runs than this validates all of them against a project's own specification, because a sample
 * would too often be empty.
 */
const SAMPLED_RUNS_MIN = 4 * VALIDATED_ONE_IN;

/** The name of the property that fails when a step does not match the TLA+ specification. */
export const SPECIFICATION_PROPERTY = "specification";

/** The result of validating one run against its TLA+ specification. */
export type ValidationResult = {
  /** The name of the root module. The names of several specifications are joined by " + ". */
  readonly module: string;
  readonly verdict: "valid" | "invalid" | "unknown";
  /** The number of protocol steps that matched the specification. */
  readonly steps: number;
  /** How often each action of the mapping was matched, including those with a count of zero. */
  readonly matched: { readonly [action: string]: number };
  readonly mismatch: ValidationMismatch | null;
  /** A hash of the project's own TLA+ modules; absent for a specification that ships with Seedbed. */
  readonly hash?: string;
  /** Caveats about the project's own modules, such as an outdated PlusCal translation; absent if there are none. */
  readonly warnings?: readonly string[];
};

export type ValidationMismatch = {
  /**
   * The position of the mismatching step among the validated observations. `timeUs` and `event` locate it in the
   * simulation.
   */
  readonly index: number;
  readonly timeUs: number;
  readonly event: number;
  readonly step: string;
  /** The action of the specification that the step should have matched, or the invariant that it violated. */
  readonly action: string;
  /** The location of the first false conjunct, such as "line 97, column 6 of module Raft"; null if there is none. */
  readonly at: string | null;
  readonly message: string;
};

/**
 * True if a campaign validates this seed's run against the specification. `runCount` is the number of runs from which
 * the sample is taken.
 */
export function isValidated(
  mode: ValidationMode,
  scenario: Scenario,
  seed: string,
  runCount: number = Infinity,
): boolean {
  if (mode === "none" || !hasSpecification(scenario)) return false;
  if (mode === "all" || (runCount < SAMPLED_RUNS_MIN && hasOwnSpecification(scenario))) return true;
  return hashText(`${scenario.name}/${seed}/specification`).lo % VALIDATED_ONE_IN === 0;
}

export function hasSpecification({ specification }: Scenario): boolean {
  return specification !== undefined;
}

export type ValidateRun = (...args: [Specification, Control, ScenarioContext, onMismatch: () => void]) => RunValidation;

export type RunValidation = {
  result(): ValidationResult;
  verdict(): Verdict;
};
