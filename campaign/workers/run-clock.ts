/** The real time of one run: when it is over, and whether the run was slow or stuck then. */
import type { Sign } from "../../runtime/progress.ts";

export const RUN_MS_MAX = 30_000;

/** A run that reports progress may take this many times its limit. */
const PROGRESS_TIME_FACTOR = 30;
/** A run is only slow if its virtual time has advanced twice in the last third of its limit, or in this time. */
const RECENT_MS_MIN = 2_000;

const RAISE = "raise --run-timeout, or limits.runMsMax of the scenario";

export class RunClock {
  readonly limitMs: number;
  readonly #startedMs: number;
  #progressMs: number;
  /** The last two times at which virtual time had advanced. */
  #advancedMs: readonly number[] = [];

  constructor(startedMs: number, limitMs: number) {
    this.#startedMs = startedMs;
    this.#progressMs = startedMs;
    this.limitMs = limitMs;
  }

  hear(sign: Sign, nowMs: number): void {
    if (sign === "time") this.#advancedMs = [...this.#advancedMs.slice(-1), nowMs];
    else if (nowMs - this.#startedMs < PROGRESS_TIME_FACTOR * this.limitMs) this.#progressMs = nowMs;
  }

  isOver(nowMs: number): boolean {
    return nowMs - this.#progressMs > this.limitMs;
  }

  /** What to do about a run that is killed now, in an event of `host`. */
  advice(nowMs: number, host: string | null = null): string[] {
    const recentMs = Math.max(RECENT_MS_MIN, this.limitMs / 3);
    if (this.#advancedMs.filter((atMs) => nowMs - atMs <= recentMs).length === 2)
      return [`The run is slow, but it was still advancing. To let it finish, ${RAISE}.`];
    return [
      `Look for an endless loop${host === null ? "" : ` in the code of ${host}`}: virtual time had stopped advancing.`,
      `If a single step takes that long, such as loading or a check, ${RAISE}.`,
    ];
  }
}
