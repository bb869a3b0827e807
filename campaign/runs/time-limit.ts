/** Divides the time limit of a campaign between the corpus search, the seeds, and shrinking. */

/** A campaign's own seeds get this many times as much time as the variations of its corpus entries. */
export const PLAN_FACTOR = 3;
/** Maximum fraction of the time limit for variations of corpus entries. */
const SEARCH_SHARE = 1 / (1 + PLAN_FACTOR);
/** Maximum fraction of the time limit that is taken from the runs and reserved for shrinking. */
const SHRINK_SHARE = 0.25;
/**
 * Minimum time for shrinking, even past the time limit. Starting the workers and reproducing a failure take seconds.
 */
const SHRINK_MS_MIN = 5_000;

/** Returns how long before the time limit the runs must end if there is a failure to shrink. */
export function shrinkReserveMs(timeLimitMs: number | undefined, budgetMs: number): number {
  return Math.min(budgetMs, (timeLimitMs ?? 0) * SHRINK_SHARE);
}

/**
 * Returns the time available for shrinking. It may exceed the campaign's time limit if the failure came late, or if the
 * limit is only a few seconds.
 */
export function shrinkMs(timeLimitMs: number | undefined, budgetMs: number, usedMs: number): number {
  const leftMs = (timeLimitMs ?? Number.POSITIVE_INFINITY) - usedMs;
  return Math.floor(Math.min(budgetMs, Math.max(leftMs, shrinkReserveMs(timeLimitMs, budgetMs), SHRINK_MS_MIN)));
}

/** Returns how long after the start of a campaign its control runs may start. A late failure still gets some. */
export function controlsMs(timeLimitMs: number = Number.POSITIVE_INFINITY): number {
  return timeLimitMs + SHRINK_MS_MIN;
}

/**
 * Returns how long a cost comparison may keep starting runs: the rest of the time limit, but at least half of the
 * limit.
 */
export function comparisonMs(timeLimitMs: number | undefined, usedMs: number): number {
  return timeLimitMs === undefined ? Number.POSITIVE_INFINITY : Math.max(timeLimitMs - usedMs, timeLimitMs / 2);
}

export class TimeLimit {
  readonly isSet: boolean;
  isOver = false;
  readonly #endMs: number;
  readonly #halfMs: number;
  readonly #searchMsMax: number;
  readonly #onSearchEnd: () => void;
  readonly #onEnd: () => void;
  readonly #timers: NodeJS.Timeout[] = [];
  #hasReserve = false;
  /** The wall-clock time spent so far on the rounds of the corpus search. */
  searchMs = 0;

  /**
   * Starts the clock. Calls `onSearchEnd` when the corpus search has used its share, and `onEnd` at the limit. Without
   * a limit, neither is called.
   */
  constructor(limitMs: number | undefined, onSearchEnd: () => void, onEnd: () => void) {
    this.isSet = limitMs !== undefined;
    this.#endMs = performance.now() + (limitMs ?? Number.POSITIVE_INFINITY);
    this.#halfMs = this.#endMs - (limitMs ?? 0) / 2;
    this.#searchMsMax = (limitMs ?? 0) * SEARCH_SHARE;
    this.#onSearchEnd = onSearchEnd;
    this.#onEnd = () => {
      this.isOver = true;
      onEnd();
    };
    if (limitMs !== undefined) this.#timers.push(setTimeout(this.#onEnd, limitMs));
  }

  get isHalfOver(): boolean {
    return performance.now() > this.#halfMs;
  }

  /**
   * Yields one round of the corpus search, and counts the time until the generator is resumed against the search's
   * share.
   */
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

  /** Makes the time limit expire `reserveMs` earlier. Only the first call with a nonzero value has an effect. */
  reserve(reserveMs: number): void {
    if (this.#hasReserve || reserveMs === 0 || this.#timers.length === 0) return;
    this.#hasReserve = true;
    this.#timers.push(setTimeout(this.#onEnd, Math.max(0, this.#endMs - reserveMs - performance.now())));
  }

  close(): void {
    for (const timer of this.#timers.splice(0)) clearTimeout(timer);
  }
}
