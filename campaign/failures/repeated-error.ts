/**
 * Detects a scenario that is not worth further runs. It throws the same error for most seeds, or one of its programs
 * cannot start even without faults, or none of its operations ever succeeds, or a simulated server refuses a request in
 * each of its first runs.
 */
import { CRASH_LOOP_PROPERTY, WITHOUT_FAULT } from "../../run/stuck/crash-loops.ts";
import { SETUP_US } from "../../run/timeline.ts";
import { UNANSWERED } from "../../run/verdict/connections.ts";
import { UNSUPPORTED_PROPERTY } from "../../run/verdict/denials.ts";
import { SCENARIO_PROPERTY } from "../../run/verdict/run-error.ts";
import { isKnown } from "./kinds.ts";
import type { RunLine } from "../store/run-line.ts";

export const REPEATED_ERRORS_MIN = 5;

export class RepeatedError {
  /** How often each error occurred, keyed by its first line without numbers and without the ", found …" part. */
  readonly #counts: Map<string, number> = new Map();
  #runs = 0;
  #runsWithoutSuccess = 0;
  #refusedRuns = 0;
  /** A run with the repeated error, or null until the error has occurred often enough. */
  example: RunLine | null = null;

  add(line: RunLine): void {
    if (line.isCorpus || this.example !== null) return;
    this.#runs++;
    if (hasNoSuccess(line) && ++this.#runsWithoutSuccess === this.#runs && this.#runs >= REPEATED_ERRORS_MIN)
      this.example = line;
    if (line.happened?.wasRefused && ++this.#refusedRuns === this.#runs && this.#runs >= REPEATED_ERRORS_MIN)
      this.example = line;
    const error = line.properties.find(({ name }) => name === SCENARIO_PROPERTY);
    const key = error?.reason.replace(/(, found |\n).*/s, "").replace(/\d+/g, "#") ?? failedStartOf(line);
    if (key === undefined) return;
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    if (count >= REPEATED_ERRORS_MIN && count * 2 > this.#runs) this.example = line;
  }
}

/** Returns the key under which to count a run in which a program has crashed at every start since before any fault. */
function failedStartOf(line: RunLine): string | undefined {
  const loop = line.properties.find(({ name, verdict }) => name === CRASH_LOOP_PROPERTY && verdict === "invalid");
  return loop?.reason.includes(WITHOUT_FAULT) && !isKnown(line) ? loop.name : undefined;
}

/**
 * Returns true if no operation succeeded in a run, and the scenario itself seems to be the cause. Faults alone can
 * leave a run unknown, and then other seeds may still find a failure.
 */
function hasNoSuccess(line: RunLine): boolean {
  const { operations, verdict, faults, properties, episodes } = line;
  // A program that throws while it loads ends its run before the first fault.
  const cannotStart = line.virtualUs <= SETUP_US && properties.some(({ name }) => name === "no-uncaught-error");
  if (operations.ok === 0 && episodes === undefined && properties.some(({ name }) => name === UNSUPPORTED_PROPERTY))
    return true;
  if (operations.ok > 0 || (operations.fail + operations.info === 0 && !cannotStart) || episodes !== undefined)
    return false;
  if (verdict !== "unknown") return verdict === "failed" && !isKnown(line);
  const isFaultFree = Object.values(faults).every(({ effective }) => effective === 0);
  return isFaultFree || properties.some(({ reason }) => reason.includes(UNANSWERED));
}
