/**
 * Which runs are validated against a specification, and what validation finds. Only validate.ts knows the TLA+ engine:
 * most processes never load it.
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

/** A sample of fewer runs is too often empty, so all of them are validated against a project's own specification. */
const SAMPLED_RUNS_MIN = 4 * VALIDATED_ONE_IN;

/** The property that a mismatch violates. */
export const SPECIFICATION_PROPERTY = "specification";

/** What validation found in one run. */
export type ValidationResult = {
  /** The root module; those of several specifications are joined by " + ". */
  readonly module: string;
  readonly verdict: "valid" | "invalid" | "unknown";
  /** Protocol steps that were matched. */
  readonly steps: number;
  /** How often each action of the mapping was matched, including those with a count of zero. */
  readonly matched: { readonly [action: string]: number };
  readonly mismatch: ValidationMismatch | null;
  /** A hash of the project's own modules; absent for an included specification. */
  readonly hash?: string;
  /** Caveats about the project's own modules, such as an outdated PlusCal translation; absent if there are none. */
  readonly warnings?: readonly string[];
};

export type ValidationMismatch = {
  /** Position among the observations of the run, and in the simulation. */
  readonly index: number;
  readonly timeUs: number;
  readonly event: number;
  readonly step: string;
  /** The action of the specification that the step should have been. */
  readonly action: string;
  /** The location of the first false conjunct, such as "line 97, column 6 of module Raft"; null if there is none. */
  readonly at: string | null;
  readonly message: string;
};

/** `runCount` is the number of runs that the sample is taken from. */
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
