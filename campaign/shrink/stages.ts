/** A search has stages, so that one that makes no progress leaves time for the next. They end by counts, not by clocks. */
import { type Attempt, marked, type Pass, type Then } from "./attempts.ts";
import { costOf } from "./cost.ts";
import { type Failing, isReadable, partsOf } from "./failing.ts";

/**
 * "first": it ends if it is slow to make a large run smaller, because a later stage does that better. "thorough": the
 * default budget leaves it out. "last": time is kept back for it.
 */
export type StageKind = "first" | "usual" | "thorough" | "last";

/** `leave` returns the first attempt of the next stage. */
export type Stage = { readonly kind: StageKind; readonly leave: Then };

/** With the default budget, a stage ends after so many attempts in a row that removed no operation or fault. */
const IDLE_MAX = 200;
/** The first stage gives up a large run after this many attempts in a row without any gain, and one for each fault. */
const STUCK_ATTEMPTS = 40;
/** It also does once it has spent this much (cost.ts) without halving the run. */
const STUCK_COST = 100_000;

export function stage(kind: StageKind, pass: Pass): Pass {
  return (failing, then) => marked(pass, { stage: { kind, leave: then } })(failing, then);
}

/** What the attempts of one stage have achieved. */
export class StageProgress {
  readonly stage: Stage | undefined;
  #idle = 0;
  #misses = 0;
  #cost = 0;
  #halfOfParts: number;

  constructor(stage: Stage | undefined, smallest: Failing) {
    this.stage = stage;
    this.#halfOfParts = partsOf(smallest.input) / 2;
  }

  /** Takes the smallest run before and after an attempt. */
  note(before: Failing, after: Failing): void {
    this.#idle = partsOf(after.input) < partsOf(before.input) ? 0 : this.#idle + 1;
    this.#misses = after === before ? this.#misses + 1 : 0;
    this.#cost += costOf(after.details.result);
    if (partsOf(after.input) > this.#halfOfParts) return;
    this.#halfOfParts = partsOf(after.input) / 2;
    this.#cost = 0;
  }

  /** The first stage is stuck with a large run. */
  yields(next: Attempt, smallest: Failing): boolean {
    if (this.stage?.kind !== "first" || next.isFirstStep === true || isReadable(smallest)) return false;
    return this.#misses >= STUCK_ATTEMPTS + smallest.input.plan.faults.length || this.#cost >= STUCK_COST;
  }

  /** The default budget ends the stage. */
  get isSpent(): boolean {
    return this.stage?.kind === "thorough" || this.#idle >= IDLE_MAX;
  }
}
