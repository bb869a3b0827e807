/**
 * Futures of a failing run: from an event on, all random outcomes are drawn from another seed (`reseeds`). The share of
 * them that breaks the same property at about the same time says how likely the failure was when that event came.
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
  /** The simulator's events in all of them. */
  readonly events: number;
  /** The budget left a question unasked, or allowed fewer reruns for each. */
  readonly isCutShort: boolean;
};

export type RerunOptions = {
  /** The budget, in events. */
  readonly costMax?: number;
  /** The events in which the run only waits for a deadline. */
  readonly waitingEvents?: number;
  /** `spent`: the share of the budget, from 0 to 1. */
  readonly onRerun?: (reruns: number, spent: number) => void;
};

/** Each question is asked of this many, or of fewer where that would leave less than QUESTIONS_MIN questions. */
const FUTURES = 20;
const FUTURES_MIN = 5;
const QUESTIONS_MIN = 5;
/** A count and not a time, so that the explanation is the same on every machine and with any number of workers. */
const COST_MAX = 250_000;
const WAITING_RERUNS = 16;
const WAITING_BUDGETS_MAX = 16;
/** For each question about a failure that all of the first futures have. Few of them show a difference. */
const CERTAIN_COST_MAX = 12_000;
/** A failure at the first boot comes after almost no time, so a multiple of that would cut every rerun short. */
const RERUN_US_MIN = 100_000;
/** To recognize an endless loop takes as long as this many events. */
const COST_OF_LOOP = 5_000;

export const UNMEASURED: Share = { failed: 0, of: 0 };

/** The batch runner was stopped. */
export class Interrupted extends Error {}

type Changes = Pick<RunInput, "plan" | "choices">;
type Asking = { readonly round?: number; readonly countMax?: number };

/** Asks questions of the futures of one run, within a budget. Its methods throw Interrupted. */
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
    // A run that is long only because it waits still gets its first questions.
    const isShort = waitingEvents > 0 && costOf(1, events - waitingEvents) * FUTURES_MIN * 2 <= usual;
    const needed = isShort ? costOf(1, events) * WAITING_RERUNS : 0;
    this.#costMax = Math.max(usual, Math.min(needed, usual * WAITING_BUDGETS_MAX));
    // A rerun that never ends must not take the whole budget.
    const isUnbounded = failing.details.result.properties.some(({ name }) => name === "bounded");
    const bounded = isUnbounded ? as : { ...as, eventsMax: Math.ceil(this.#costMax / FUTURES_MIN) };
    this.#property = failing.details.result.properties.find(({ verdict }) => verdict === "invalid")!; // it failed
    const sought = seeking(bounded, this.#property.name, failing);
    this.#as = { ...sought, untilUs: Math.max(sought.untilUs, RERUN_US_MIN) };
    this.#onRerun = onRerun;
  }

  get effort(): Effort {
    return { reruns: this.#reruns, events: this.#events, isCutShort: this.#isCutShort };
  }

  /** The share with nothing kept. It is the first question, and its first runs show how many each question can afford. */
  async whole(): Promise<Share> {
    if (costOf(1, this.#failing.details.result.events) * FUTURES_MIN * 2 > this.#costMax) return this.#unmeasured();
    const first = await this.#failed({}, () => 1, 0, FUTURES_MIN);
    const affordable = Math.floor(this.#costMax / QUESTIONS_MIN / this.#costOfOne);
    const wanted = first < FUTURES_MIN ? FUTURES : Math.min(FUTURES, Math.floor(CERTAIN_COST_MAX / this.#costOfOne));
    this.#count = Math.max(FUTURES_MIN, Math.min(wanted, affordable));
    this.#isCutShort = this.#count < wanted;
    return { failed: first + (await this.#failed({}, () => 1, FUTURES_MIN, this.#count)), of: this.#count };
  }

  /**
   * How many futures fail with these changes of the input. `begin`: from which event on the outcomes of each are its
   * own. Each `round` asks other futures. 0 of 0 if they would exceed the budget.
   */
  async ask(
    changes: Changes,
    begin: (future: number) => number,
    { round = 0, countMax = FUTURES }: Asking = {},
  ): Promise<Share> {
    const count = Math.min(this.#count, countMax);
    if (!this.affords(count)) return this.#unmeasured();
    return { failed: await this.#failed(changes, begin, 0, count, round), of: count };
  }

  /** Whether this many more reruns fit in this share of the budget. */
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
      // A run that was killed has taken at least its share.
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
 * The property alone counts, not how a checker words it: one stale read is told in another way when a later read sees
 * the new value.
 */
function breaks(result: PoolResult, property: PropertyResult, untilUs: number): boolean {
  if (result.type !== "done" || result.summary.virtualUs >= untilUs) return false;
  return result.summary.properties.some((each) => failsLike(property, each));
}
