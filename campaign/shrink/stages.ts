/**
 * Shrinking has stages, so that a stage that makes no progress leaves time for the next. Stages end after a number of
 * attempts, and not by the clock.
 */
import { type Attempt, marked, type Pass, type Then } from "./attempts.ts";
import { costOf } from "./cost.ts";
import { type Failing, isReadable, partsOf } from "./failing.ts";

/**
 * The role of a shrinking stage. "first" ends if it is slow to reduce a large run, because a later stage does that
 * better. "thorough" is skipped with the default budget. "last" has time reserved for it.
 */
export type StageKind = "first" | "usual" | "thorough" | "last";

/** A stage of shrinking. `leave` ends it early, and returns the first attempt of the next stage. */
export type Stage = { readonly kind: StageKind; readonly leave: Then };

/** With the default budget, a stage ends after this many consecutive attempts that removed no operation or fault. */
const IDLE_MAX = 200;
/** The first stage gives up on a large run after this many consecutive rejected attempts, plus one for each fault. */
const STUCK_ATTEMPTS = 40;
/**
 * The first stage gives up on a large run once it has spent this cost (in events, see cost.ts) without halving the run.
 */
const STUCK_COST = 100_000;

export function stage(kind: StageKind, pass: Pass): Pass {
  return (failing, then) => marked(pass, { stage: { kind, leave: then } })(failing, then);
}

/** Tracks the progress of one shrinking stage, to decide when it should end. */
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

  /** Records an attempt, given the smallest failing run before it and after it. */
  note(before: Failing, after: Failing): void {
    this.#idle = partsOf(after.input) < partsOf(before.input) ? 0 : this.#idle + 1;
    this.#misses = after === before ? this.#misses + 1 : 0;
    this.#cost += costOf(after.details.result);
    if (partsOf(after.input) > this.#halfOfParts) return;
    this.#halfOfParts = partsOf(after.input) / 2;
    this.#cost = 0;
  }

  /**
   * Returns true if the first stage is making too little progress on a large run, and should hand over to the next
   * stage.
   */
  yields(next: Attempt, smallest: Failing): boolean {
    if (this.stage?.kind !== "first" || next.isFirstStep === true || isReadable(smallest)) return false;
    return this.#misses >= STUCK_ATTEMPTS + smallest.input.plan.faults.length || this.#cost >= STUCK_COST;
  }

  /**
   * True if the stage should end under the default budget: it is a "thorough" stage, or has stopped removing anything.
   */
  get isSpent(): boolean {
    return this.stage?.kind === "thorough" || this.#idle >= IDLE_MAX;
  }
}
