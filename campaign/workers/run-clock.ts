/** Tracks the wall-clock time of one run: when it exceeds its limit, and whether it was then slow or stuck. */
import type { ProgressSignal } from "../../runtime/processes/progress.ts";

export const RUN_MS_MAX = 30_000;

/** A run that keeps reporting progress may take up to about this many times its time limit. */
const PROGRESS_TIME_FACTOR = 30;
/** A worker may take this many times a run's limit to compile the programs and to learn their timing. */
const WARM_UP_FACTOR = 5;
/**
 * Minimum length of the window that decides whether a run is slow rather than stuck. A run is slow if its virtual time
 * advanced twice in that window, which is normally the last third of its limit.
 */
const RECENT_MS_MIN = 2_000;

/** An event that uses less than this fraction of a processor is considered to be blocked rather than computing. */
const BUSY_SHARE_MIN = 0.02;
/**
 * Maximum number of unanswered status queries before a run is killed. A runner cannot respond while it collects
 * garbage.
 */
const SILENCES_MAX = 3;

const RAISE = "raise --run-timeout, or limits.runMsMax of the scenario";

export class RunClock {
  readonly limitMs: number;
  #isWarmingUp: boolean;
  #startedMs: number;
  #progressMs: number;
  /** The last two wall-clock times at which the runner reported that virtual time had advanced. */
  #advancedMs: readonly number[] = [];
  #extension: { readonly atMs: number; readonly longMs: number } | null = null;
  #silences = 0;

  constructor(startedMs: number, limitMs: number, isWarmingUp = false) {
    this.#isWarmingUp = isWarmingUp;
    this.#startedMs = startedMs;
    this.#progressMs = startedMs;
    this.limitMs = limitMs;
  }

  onProgressSignal(sign: ProgressSignal, nowMs: number): void {
    if (sign === "time") this.#advancedMs = [...this.#advancedMs.slice(-1), nowMs];
    else if (sign === "warm") this.#endWarmUp(nowMs);
    else if (nowMs - this.#startedMs < PROGRESS_TIME_FACTOR * this.limitMs) this.#progressMs = nowMs;
  }

  #endWarmUp(nowMs: number): void {
    if (!this.#isWarmingUp) return;
    this.#isWarmingUp = false;
    this.#startedMs = nowMs;
    this.#progressMs = nowMs;
  }

  /** The current time limit of the run, which is higher while the worker is warming up. */
  get allowedMs(): number {
    return (this.#isWarmingUp ? WARM_UP_FACTOR : 1) * this.limitMs;
  }

  isOver(nowMs: number): boolean {
    return nowMs - this.#progressMs > this.allowedMs && nowMs - (this.#extension?.atMs ?? -Infinity) > RUN_MS_MAX;
  }

  /**
   * Returns true if the run's long events have used noticeably more processor time since its limit was last extended.
   * `longMs` is their processor time so far, as `queryRunner` reports it.
   */
  isInLongEvent(longMs: number | null): boolean {
    const periodMs = this.#extension === null ? Math.min(this.limitMs, RUN_MS_MAX) : RUN_MS_MAX;
    return (longMs ?? 0) - (this.#extension?.longMs ?? 0) > periodMs * BUSY_SHARE_MIN;
  }

  /**
   * Returns true if a run that has exceeded its time limit gets more time. Extensions cannot go on forever, because the
   * length of an event is limited.
   */
  extend(nowMs: number, longMs: number | null, isLoopLikely: boolean): boolean {
    if (longMs === null) return ++this.#silences <= SILENCES_MAX;
    if (!this.isInLongEvent(longMs) && !(isLoopLikely && this.#extension === null)) return false;
    this.#extension = { atMs: nowMs, longMs };
    this.#silences = 0;
    return true;
  }

  isAdvancing(nowMs: number): boolean {
    const recentMs = Math.max(RECENT_MS_MIN, this.limitMs / 3);
    return this.#advancedMs.filter((atMs) => nowMs - atMs <= recentMs).length === 2;
  }

  /**
   * Returns advice for the user about a run that is being killed, while executing an event of `host` if that is known.
   */
  advice(nowMs: number, host: string | null = null): string[] {
    if (this.isAdvancing(nowMs)) return [`The run is slow, but it was still advancing. To let it finish, ${RAISE}.`];
    return [
      `Look for an endless loop${host === null ? "" : ` in the code of ${host}`}: virtual time had stopped advancing.`,
      `If a single step takes that long, such as loading or a check, ${RAISE}.`,
    ];
  }
}
