/** Time limits on waits for real processes, so that a process which hangs, as in disk I/O, cannot hang a campaign. */
import { formatDuration } from "../../runtime/text/duration.ts";
import { UsageError } from "../../runtime/command/errors.ts";

/** The time limit for operations that usually take a second at most, such as a query, a kill or a shutdown. */
export const WAIT_MS_MAX = 120_000;
/** The time limit for work that grows with the project, such as running its migrations or copying it. */
export const WORK_MS_MAX = 900_000;
/** The longest delay that Node's timers support. A longer one fires immediately. */
const TIMER_MS_MAX = 0x7fff_ffff;

/** Thrown when a wait for a real process exceeds its time limit. During a run, it makes the verdict unknown. */
export class TimeLimitError extends UsageError {
  constructor(what: string, limitMs?: number) {
    super(limitMs === undefined ? `${what}.` : `${what} within ${formatDuration(limitMs)}.`);
  }
}

/** Returns the result of `work`, or rejects with TimeLimitError after `limitMs`. It does not stop the work. */
export function within<T>(limitMs: number, what: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new TimeLimitError(what, limitMs)), Math.min(limitMs, TIMER_MS_MAX));
    work.then(resolve, reject).finally(() => clearTimeout(timer));
    // Work that was abandoned must not keep this process alive.
    timer.unref();
  });
}
