/** Recognizes a scenario that is broken for most seeds in the same way. More of its runs would show nothing new. */
import { SCENARIO_PROPERTY } from "../run/trouble.ts";
import type { RunLine } from "./run-line.ts";

export const REPEATED_ERRORS_MIN = 5;

export class RepeatedError {
  /** By the first line of the error, without its numbers and the value that was found. */
  readonly #counts: Map<string, number> = new Map();
  #runs = 0;
  /** A run with the error, once it has occurred often enough. */
  example: RunLine | null = null;

  add(line: RunLine): void {
    if (line.isCorpus || this.example !== null) return;
    this.#runs++;
    const error = line.properties.find(({ name }) => name === SCENARIO_PROPERTY);
    if (error === undefined) return;
    const key = error.reason.replace(/(, found |\n).*/s, "").replace(/\d+/g, "#");
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    if (count >= REPEATED_ERRORS_MIN && count * 2 > this.#runs) this.example = line;
  }
}
