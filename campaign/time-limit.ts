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

export class TimeLimit {
  readonly #endMs: number;
  readonly #onEnd: () => void;
  readonly #timers: NodeJS.Timeout[] = [];
  #hasReserve = false;

  /** Starts now. Without a limit, neither function is ever called. */
  constructor(limitMs: number | undefined, onSearchEnd: () => void, onEnd: () => void) {
    this.#endMs = performance.now() + (limitMs ?? Number.POSITIVE_INFINITY);
    this.#onEnd = onEnd;
    if (limitMs !== undefined)
      this.#timers.push(setTimeout(onSearchEnd, limitMs * SEARCH_SHARE), setTimeout(onEnd, limitMs));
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
