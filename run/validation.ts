/**
 * Which runs are validated against a specification, and what validation finds. Only validate.ts knows the TLA+ engine:
 * most processes never load it.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Verdict } from "../checkers/verdict.ts";
import type { Scenario, ScenarioContext, Specification } from "./scenario.ts";
import type { Control } from "../sim/control.ts";
import { hashText } from "../sim/hash.ts";
import { UsageError } from "../runtime/errors.ts";
import { toolRoot } from "../runtime/version.ts";

/** Which runs are validated: one in VALIDATED_ONE_IN, chosen by scenario and seed; all; or none. */
export type ValidationMode = "sampled" | "all" | "none";

/** By default, one run in this many is validated. Validation makes a run slower. */
export const VALIDATED_ONE_IN: number = 10;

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

/** Throws UsageError when all runs are to be validated and the modules are not there to do it. */
export function isValidated(mode: ValidationMode, scenario: Scenario, seed: string): boolean {
  const { specification } = scenario;
  if (mode === "none" || specification === undefined) return false;
  if (specificationFolder(specification) === null) {
    if (mode === "sampled") return false;
    throw new UsageError(
      `--validate all: the specification of ${scenario.name} is missing: there is no folder tla/specs/${specification.folder}.`,
    );
  }
  return mode === "all" || hashText(`${scenario.name}/${seed}/specification`).lo % VALIDATED_ONE_IN === 0;
}

/** Whether runs of the scenario can be validated here. */
export function hasSpecification({ specification }: Scenario): boolean {
  return specification !== undefined && specificationFolder(specification) !== null;
}

/** The folder of the modules; null where a package was made without them. */
export function specificationFolder({ folder }: Specification): string | null {
  const roots = [toolRoot(), path.dirname(toolRoot())];
  return roots.map((root) => path.join(root, "tla", "specs", folder)).find((found) => fs.existsSync(found)) ?? null;
}

export type ValidateRun = (...args: [Specification, Control, ScenarioContext, onMismatch: () => void]) => RunValidation;

export type RunValidation = {
  result(): ValidationResult;
  verdict(): Verdict;
};
