/** Helpers for tests: algorithms given as text. */
import { describeError } from "../errors.ts";
import { type CheckResult, checkSpecification, TlaError, translatePlusCal } from "../index.ts";
import { readSource } from "./read.ts";

/** The algorithm starts in line 3. */
export function moduleWith(algorithm: string, after = ""): string {
  return `---- MODULE M ----\nEXTENDS Integers, Sequences, TLC\n(* --algorithm A ${algorithm} *)\n${after}\n====\n`;
}

export function check(text: string, config = ""): CheckResult {
  return checkSpecification({ load: () => text, spec: "M", config: `SPECIFICATION Spec ${config}` });
}

export function translated(text: string): string {
  return translatePlusCal(text, "M").text;
}

export function statusOf(text: string): string | undefined {
  return readSource(text, "M").algorithm?.status.translation;
}

/** Any error but a TlaError fails the test. */
export function refusal(act: () => unknown): string {
  try {
    act();
    return "accepted";
  } catch (error) {
    if (!(error instanceof TlaError)) throw error;
    return describeError(error);
  }
}
