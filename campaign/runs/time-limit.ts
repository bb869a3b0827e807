/** Divides the time limit of a campaign between the search near the corpus, the runs, and shrinking. */

/** The search near the corpus must leave time for new seeds. */
const SEARCH_SHARE = 0.5;
/** The most that shrinking takes from the runs. */
const SHRINK_SHARE = 0.25;
/** Starting the workers and reproducing a failure take seconds, so less time would shrink nothing. */
const SHRINK_MS_MIN = 5_000;

/** How long before the limit the runs end, once there is a failure to shrink. */
export function shrinkReserveMs(timeLimitMs: number | undefined, budgetMs: number): number {
  return Math.min(budgetMs, (timeLimitMs ?? 0) * SHRINK_SHARE);
}

/** The time for shrinking. It exceeds the limit if the failure came late, or if the limit is a few seconds. */
export function shrinkMs(timeLimitMs: number | undefined, budgetMs: number, usedMs: number): number {
  const leftMs = (timeLimitMs ?? Number.POSITIVE_INFINITY) - usedMs;
  return Math.floor(Math.min(budgetMs, Math.max(leftMs, shrinkReserveMs(timeLimitMs, budgetMs), SHRINK_MS_MIN)));
}

/** For how long a comparison of costs may start runs. If the seeds have used up the limit, it adds up to half. */
export function comparisonMs(timeLimitMs: number | undefined, usedMs: number): number {
  return timeLimitMs === undefined ? Number.POSITIVE_INFINITY : Math.max(timeLimitMs - usedMs, timeLimitMs / 2);
}

export class TimeLimit {
  readonly isSet: boolean;
  isOver = false;
  readonly #endMs: number;
  readonly #searchMsMax: number;
  readonly #onSearchEnd: () => void;
  readonly #onEnd: () => void;
  readonly #timers: NodeJS.Timeout[] = [];
  #hasReserve = false;
  /** The time of the rounds of the search so far. */
  searchMs = 0;

  /** Starts now. Without a limit, neither function is ever called. */
  constructor(limitMs: number | undefined, onSearchEnd: () => void, onEnd: () => void) {
    this.isSet = limitMs !== undefined;
    this.#endMs = performance.now() + (limitMs ?? Number.POSITIVE_INFINITY);
    this.#searchMsMax = (limitMs ?? 0) * SEARCH_SHARE;
    this.#onSearchEnd = onSearchEnd;
    this.#onEnd = () => {
      this.isOver = true;
      onEnd();
    };
    if (limitMs !== undefined) this.#timers.push(setTimeout(this.#onEnd, limitMs));
  }

  /** Yields a round of the search, and charges the time until the next is asked for to the search's share. */
  *searching<T>(round: T): Generator<T> {
    const startMs = performance.now();
    const leftMs = Math.max(0, this.#searchMsMax - this.searchMs);
    const timer = this.isSet ? setTimeout(this.#onSearchEnd, leftMs) : undefined;
    try {
      yield round;
    } finally {
      clearTimeout(timer);
      this.searchMs += performance.now() - startMs;
    }
  }

  /** Moves the end forward by this much, once. */
  reserve(reserveMs: number): void {
    if (this.#hasReserve || reserveMs === 0 || this.#timers.length === 0) return;
    this.#hasReserve = true;
    this.#timers.push(setTimeout(this.#onEnd, Math.max(0, this.#endMs - reserveMs - performance.now())));
  }

  close(): void {
    for (const timer of this.#timers.splice(0)) clearTimeout(timer);
  }
}
