/**
 * The order in which a campaign dispatches its runs. The replays of the corpus come first. The planned runs then take
 * turns with the variations of corpus entries, and the added seeds (added-seeds.ts) come last. No result depends on the
 * order.
 */
import type { CorpusSearch } from "../corpus/search.ts";
import type { Task } from "../workers/executor.ts";
import type { RunPlan } from "./run-plan.ts";
import { PLAN_FACTOR, type TimeLimit } from "./time-limit.ts";

export type OrderParts = {
  readonly plan: RunPlan;
  readonly search: Pick<CorpusSearch, "rounds" | "mayWait" | "roundRuns" | "hasKnown">;
  readonly timeLimit: TimeLimit;
  readonly isStopped: () => boolean;
  /** Whether new runs must pause, because too many finished ones are waiting for their second execution. */
  readonly isBacklogged: () => boolean;
  /**
   * Returns the scenarios that need another seed because no fault had an effect. Empty while any result is outstanding.
   */
  readonly withoutFault: () => readonly string[];
  /** Returns true if a fault of this kind has had an effect in a run of this scenario. */
  readonly hasEffect: (scenario: string, kind: string) => boolean;
  /** Returns true if the scenario gets no further seeds. */
  readonly isAbandoned: (scenario: string) => boolean;
  readonly hasResult: (index: number) => boolean;
  /** Returns the task for the planned run at this index, or null if the run is to be skipped. */
  readonly taskAt: (index: number) => Task | null;
};

export class RunOrder {
  readonly #parts: OrderParts;
  readonly #searchRounds: Generator<Iterable<Task>>;
  /** The number of planned runs that were dispatched or skipped so far. */
  #next = 0;
  readonly #added: Set<number> = new Set();

  constructor(parts: OrderParts) {
    this.#parts = parts;
    this.#searchRounds = parts.search.rounds();
  }

  get isOver(): boolean {
    return this.#next >= this.#parts.plan.length && this.#toAdd().length === 0;
  }

  /**
   * Yields the runs in rounds. The caller must wait for all results of a round before it requests the next. The rounds
   * end early if the campaign stops, or if too many runs wait to be repeated.
   */
  *rounds(): Generator<Iterable<Task>> {
    const { plan, search, timeLimit, isStopped } = this.#parts;
    // Known failures must run first, because they decide which failures of the other runs are tolerated.
    const leads = (): boolean =>
      !search.hasKnown && !isStopped() && plan.schedule?.leads?.(timeLimit.isHalfOver) === true;
    while (leads() && this.#advance()) yield this.#tasks(Number.POSITIVE_INFINITY);
    // The lead is waiting for runs that the caller must repeat first.
    if (leads()) return;
    yield* this.#turns();
    while (this.#advance()) yield this.#tasks(Number.POSITIVE_INFINITY);
    while (this.#next >= plan.length && !isStopped()) {
      const indexes = this.#toAdd();
      if (indexes.length === 0) return;
      for (const index of indexes) this.#added.add(index);
      yield indexes.flatMap((index) => this.#parts.taskAt(index) ?? []);
    }
  }

  /**
   * Returns the indexes of the next seeds to add: one for each scenario in which no fault has had an effect, or else
   * those that are likely to inject a wanted fault kind (wanted-faults.ts).
   */
  #toAdd(): number[] {
    const { plan, withoutFault, hasEffect, hasResult } = this.#parts;
    const isOpen = (index: number): boolean => !this.#added.has(index) && !hasResult(index);
    const indexes = withoutFault().flatMap((name) => plan.addable?.(name).find(isOpen) ?? []);
    return indexes.length > 0 ? indexes : (plan.promising?.(hasEffect, isOpen) ?? []);
  }

  /**
   * Alternates between rounds of variations of the corpus's entries, and rounds of the campaign's own seeds. The seeds
   * get `PLAN_FACTOR` times as much time. Without a time limit, they get that many times as many rounds, so that the
   * order does not depend on a clock.
   */
  *#turns(): Generator<Iterable<Task>> {
    const { search, timeLimit, isStopped } = this.#parts;
    let planMs = 0;
    for (const round of this.#searchRounds) {
      const isDue = (turn: number): boolean =>
        timeLimit.isSet ? planMs < PLAN_FACTOR * timeLimit.searchMs : turn < PLAN_FACTOR;
      for (let turn = 0; search.mayWait && isDue(turn) && this.#advance(); turn++) {
        const startMs = performance.now();
        yield this.#tasks(search.roundRuns);
        planMs += performance.now() - startMs;
      }
      // Not a bug: keep iterating after a stop, so that the corpus search still reports the results of its entries.
      if (!isStopped()) yield* timeLimit.searching(round);
    }
  }

  /** Advances the schedule to its next round if necessary, and returns true if a planned run can be dispatched. */
  #advance(): boolean {
    const { plan, timeLimit, isStopped, isAbandoned } = this.#parts;
    this.#next += plan.schedule?.skip?.(isAbandoned) ?? 0;
    plan.schedule?.advance(timeLimit.isSet, timeLimit.isHalfOver);
    return !isStopped() && this.#mayHandOut;
  }

  get #mayHandOut(): boolean {
    const { plan, isBacklogged } = this.#parts;
    return this.#next < ((plan.rounds ?? plan.schedule)?.end() ?? plan.length) && !isBacklogged();
  }

  *#tasks(countMax: number): Generator<Task> {
    const { plan, hasResult, taskAt } = this.#parts;
    for (let count = 0; count < countMax && this.#mayHandOut; ) {
      const index = plan.schedule?.next() ?? this.#next;
      this.#next++;
      const task = plan.has(index) && !hasResult(index) ? taskAt(index) : null;
      if (task === null) continue;
      count++;
      yield task;
    }
  }
}
