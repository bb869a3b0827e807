/**
 * The order in which a campaign hands out its runs: the replays of the corpus, then the plan, which takes turns with the
 * search near the corpus, and last the added seeds (added-seeds.ts). The order decides no result.
 */
import type { CorpusSearch } from "../corpus/search.ts";
import type { Task } from "../workers/executor.ts";
import type { RunPlan } from "./run-plan.ts";
import type { TimeLimit } from "./time-limit.ts";

export type OrderParts = {
  readonly plan: RunPlan;
  readonly search: Pick<CorpusSearch, "rounds" | "mayWait" | "roundRuns">;
  readonly timeLimit: TimeLimit;
  readonly isStopped: () => boolean;
  /** Whether new runs must pause, because too many finished ones are waiting for their second execution. */
  readonly isBacklogged: () => boolean;
  /** The scenarios that need another seed. None while any result is outstanding. */
  readonly withoutFault: () => readonly string[];
  readonly hasResult: (index: number) => boolean;
  /** Null for a run that is left out. */
  readonly taskAt: (index: number) => Task | null;
};

export class RunOrder {
  readonly #parts: OrderParts;
  readonly #searchRounds: Generator<Iterable<Task>>;
  /** How many runs of the plan were handed out or skipped. */
  #next = 0;
  readonly #added: Set<number> = new Set();

  constructor(parts: OrderParts) {
    this.#parts = parts;
    this.#searchRounds = parts.search.rounds();
  }

  get isOver(): boolean {
    return this.#next >= this.#parts.plan.length && this.#toAdd().length === 0;
  }

  /** Each round is asked for when the one before has its results. They end early at a stop or a backlog. */
  *rounds(): Generator<Iterable<Task>> {
    yield* this.#turns();
    while (this.#advance()) yield this.#tasks(Number.POSITIVE_INFINITY);
    while (this.#next >= this.#parts.plan.length && !this.#parts.isStopped()) {
      const indexes = this.#toAdd();
      if (indexes.length === 0) return;
      for (const index of indexes) this.#added.add(index);
      yield indexes.flatMap((index) => this.#parts.taskAt(index) ?? []);
    }
  }

  /** The next added run of each scenario that needs one. */
  #toAdd(): number[] {
    const { plan, withoutFault, hasResult } = this.#parts;
    const isOpen = (index: number): boolean => !this.#added.has(index) && !hasResult(index);
    return withoutFault().flatMap((name) => plan.addable?.(name).find(isOpen) ?? []);
  }

  /** With a time limit, both sides get the same time. Without one they alternate, so that no clock decides the order. */
  *#turns(): Generator<Iterable<Task>> {
    const { search, timeLimit, isStopped } = this.#parts;
    let planMs = 0;
    for (const round of this.#searchRounds) {
      const isDue = (turn: number): boolean => (timeLimit.isSet ? planMs < timeLimit.searchMs : turn === 0);
      for (let turn = 0; search.mayWait && isDue(turn) && this.#advance(); turn++) {
        const startMs = performance.now();
        yield this.#tasks(search.roundRuns);
        planMs += performance.now() - startMs;
      }
      // Not a break: after a stop, the search still reports its entries.
      if (!isStopped()) yield* timeLimit.searching(round);
    }
  }

  /** Returns whether the plan has a run to hand out. */
  #advance(): boolean {
    const { plan, timeLimit, isStopped } = this.#parts;
    plan.schedule?.advance(timeLimit.isSet);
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
