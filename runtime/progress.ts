/**
 * Lets a run that is bounded by limits of its own report that it still advances. The time limit of a worker then counts
 * from the last report, so that it ends an endless loop, and not a run that is only long.
 */
import { runAs } from "./guards.ts";

let listener: (() => void) | null = null;

export function onProgress(given: () => void): void {
  listener = given;
}

/** It has no effect on the run. */
export function noteProgress(): void {
  if (listener !== null) runAs(null, listener);
}
