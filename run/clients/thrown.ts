/** Counts the errors that clients threw in a run. */
import { describeThrown } from "../place.ts";
import type { Thrown } from "../result.ts";

/** Maximum number of distinct errors that are kept. */
const THROWN_MAX = 20;

export class ThrownErrors {
  readonly #errors: Map<string, { readonly error: string; times: number }> = new Map();

  /** Counts an error, and returns its description. */
  add(error: unknown): string {
    if (this.#errors.size >= THROWN_MAX && !this.#errors.has(String(error))) return String(error);
    const entry = this.#errors.get(String(error)) ?? { error: describeThrown(error), times: 0 };
    this.#errors.set(String(error), entry);
    entry.times++;
    return entry.error;
  }

  /** Returns each distinct error with its count, the most frequent first. */
  list(): readonly Thrown[] {
    return [...this.#errors.values()].sort((x, y) => y.times - x.times || (x.error < y.error ? -1 : 1));
  }
}
