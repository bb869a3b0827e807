/**
 * Runs futures of a failing run: reruns that draw all random outcomes from another seed, starting at a given event
 * (`reseeds`). The share of futures that violate the same property at about the same time estimates how likely the
 * failure was at that event.
 */
import type { PropertyResult, RunInput } from "../../run/result.ts";
import { seeking } from "../../campaign/shrink/candidates.ts";
import { COST_OF_RUN, factorOf } from "../../campaign/shrink/cost.ts";
import type { Failing } from "../../campaign/shrink/failing.ts";
import type { BatchRunner, RunsAs } from "../../campaign/shrink/batch-runner.ts";
import type { PoolResult } from "../../campaign/workers/pool.ts";
import { failsLike } from "../../run/script/records.ts";

/** How many schedules failed, out of how many. */
export type Share = { readonly failed: number; readonly of: number };

export type Effort = {
  readonly reruns: number;
  /** Total number of simulator events in all reruns. */
  readonly events: number;
  /** True if the budget forced a measurement to be skipped, or to use fewer reruns. */
  readonly isCutShort: boolean;
};

export type RerunOptions = {
  /** The budget for all reruns together, in simulator events. */
  readonly costMax?: number;
  /** Number of events at the end of the run during which it only waits for a deadline. */
  readonly waitingEvents?: number;
  /** Called after each batch of reruns. `spent` is the share of the budget used so far, from 0 to 1. */
  readonly onRerun?: (reruns: number, spent: number) => void;
};

/** Reruns per measurement. Fewer are used if necessary for the budget to allow MEASUREMENTS_MIN measurements. */
const FUTURES = 20;
const FUTURES_MIN = 5;
const MEASUREMENTS_MIN = 5;
/**
 * The default rerun budget. It counts events rather than time, so that the explanation is the same on every machine and
 * with any number of workers.
 */
const COST_MAX = 250_000;
const WAITING_RERUNS = 16;
const WAITING_BUDGETS_MAX = 16;
/**
 * Budget per measurement, in events, if all of the first reruns fail. A few reruns then suffice to show a difference.
 */
const CERTAIN_COST_MAX = 12_000;
/**
 * Lower bound on a rerun's limit of virtual time. The limit derives from the time of the failure, which is almost zero
 * for a failure at the first boot.
 */
const RERUN_US_MIN = 100_000;
/** The cost of detecting an endless loop, as the equivalent number of events. */
const COST_OF_LOOP = 5_000;

export const UNMEASURED: Share = { failed: 0, of: 0 };

/** Thrown when the batch runner, which executes the reruns, was stopped before they finished. */
export class Interrupted extends Error {}

type Changes = Pick<RunInput, "plan" | "choices">;
type MeasureOptions = { readonly round?: number; readonly countMax?: number };

/**
 * Measures how often reseeded reruns of one failing run also fail, within a budget. Its methods may throw Interrupted.
 */
export class Futures {
  readonly #batchRunner: BatchRunner;
  readonly #as: ReturnType<typeof seeking>;
  readonly #property: PropertyResult;
  readonly #failing: Failing;
  readonly #costMax: number;
  readonly #onRerun: RerunOptions["onRerun"];
  #count = 0;
  #reruns = 0;
  #events = 0;
  #isCutShort = false;

  constructor(batchRunner: BatchRunner, as: RunsAs, failing: Failing, options: RerunOptions) {
    const { costMax = COST_MAX, waitingEvents = 0, onRerun } = options;
    this.#batchRunner = batchRunner;
    this.#failing = failing;
    const { events } = failing.details.result;
    const usual = costMax / factorOf(failing.details.result);
    // If a run is long only because it waits for a deadline, raise the budget to allow the first measurements.
    const isShort = waitingEvents > 0 && costOf(1, events - waitingEvents) * FUTURES_MIN * 2 <= usual;
    const needed = isShort ? costOf(1, events) * WAITING_RERUNS : 0;
    this.#costMax = Math.max(usual, Math.min(needed, usual * WAITING_BUDGETS_MAX));
    // A rerun that never ends must not take the whole budget.
    const isUnbounded = failing.details.result.properties.some(({ name }) => name === "bounded");
    const bounded = isUnbounded ? as : { ...as, eventsMax: Math.ceil(this.#costMax / FUTURES_MIN) };
    // A failed run has an invalid property.
    this.#property = failing.details.result.properties.find(({ verdict }) => verdict === "invalid")!;
    const sought = seeking(bounded, this.#property.name, failing);
    this.#as = { ...sought, untilUs: Math.max(sought.untilUs, RERUN_US_MIN) };
    this.#onRerun = onRerun;
  }

  get effort(): Effort {
    return { reruns: this.#reruns, events: this.#events, isCutShort: this.#isCutShort };
  }

  /**
   * Measures the failing share of fully reseeded reruns. Must be called first, because the cost of these reruns sets
   * the number of reruns for each later measurement.
   */
  async whole(): Promise<Share> {
    if (costOf(1, this.#failing.details.result.events) * FUTURES_MIN * 2 > this.#costMax) return this.#unmeasured();
    const first = await this.#failed({}, () => 1, 0, FUTURES_MIN);
    const affordable = Math.floor(this.#costMax / MEASUREMENTS_MIN / this.#costOfOne);
    const wanted = first < FUTURES_MIN ? FUTURES : Math.min(FUTURES, Math.floor(CERTAIN_COST_MAX / this.#costOfOne));
    this.#count = Math.max(FUTURES_MIN, Math.min(wanted, affordable));
    this.#isCutShort = this.#count < wanted;
    return { failed: first + (await this.#failed({}, () => 1, FUTURES_MIN, this.#count)), of: this.#count };
  }

  /**
   * Measures how many reruns fail with these changes to the input. `begin` returns the event at which each rerun is
   * reseeded. Each `round` uses different seeds. Returns 0 of 0 if the reruns would exceed the budget.
   */
  async measure(
    changes: Changes,
    begin: (future: number) => number,
    { round = 0, countMax = FUTURES }: MeasureOptions = {},
  ): Promise<Share> {
    const count = Math.min(this.#count, countMax);
    if (!this.affords(count)) return this.#unmeasured();
    return { failed: await this.#failed(changes, begin, 0, count, round), of: count };
  }

  /** True if `reruns` more reruns would keep the total cost within `share` of the budget. */
  affords(reruns: number, share = 1): boolean {
    return this.#count > 0 && this.#cost + reruns * this.#costOfOne <= this.#costMax * share;
  }

  get #costOfOne(): number {
    return this.#cost / this.#reruns;
  }

  get #cost(): number {
    return costOf(this.#reruns, this.#events) + (this.#as.knownLoop === undefined ? 0 : this.#reruns * COST_OF_LOOP);
  }

  #unmeasured(): Share {
    this.#isCutShort = true;
    return UNMEASURED;
  }

  async #failed(changes: Changes, begin: (i: number) => number, from: number, to: number, round = 0): Promise<number> {
    const { input } = this.#failing;
    const inputs = Array.from({ length: to - from }, (_, i): RunInput => {
      const own = { atEvent: begin(from + i), seed: `future/${round * FUTURES + from + i}` };
      return { ...input, ...changes, reseeds: [...input.reseeds.filter(({ atEvent }) => atEvent < own.atEvent), own] };
    });
    let failed = 0;
    for (const result of await this.#batchRunner.run(this.#as, inputs)) {
      if (result === undefined) throw new Interrupted();
      this.#reruns++;
      // A killed run reports no event count, so charge it the event limit of one rerun.
      this.#events += result.type === "done" ? result.summary.events : Math.ceil(this.#costMax / FUTURES_MIN);
      if (breaks(result, this.#property, this.#as.untilUs)) failed++;
    }
    this.#onRerun?.(this.#reruns, Math.min(1, this.#cost / this.#costMax));
    return failed;
  }
}

function costOf(runs: number, events: number): number {
  return runs * COST_OF_RUN + events;
}

/**
 * True if the rerun violates `property` before `untilUs`. The checker's wording is ignored, because the same stale read
 * is described differently when a later read sees the new value.
 */
function breaks(result: PoolResult, property: PropertyResult, untilUs: number): boolean {
  if (result.type !== "done" || result.summary.virtualUs >= untilUs) return false;
  return result.summary.properties.some((each) => failsLike(property, each));
}
