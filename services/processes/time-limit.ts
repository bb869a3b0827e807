/** The limits on waits for real processes, so that one which hangs, as in disk I/O, cannot hang a campaign. */
import { formatDuration } from "../../runtime/text/duration.ts";
import { UsageError } from "../../runtime/command/errors.ts";

/** For what usually takes a second at most, such as a query, a kill or a shutdown. */
export const WAIT_MS_MAX = 120_000;
/** For work that grows with the project, such as its migrations or a copy of it. */
export const WORK_MS_MAX = 900_000;
/** Node's timers fire at once beyond this. */
const TIMER_MS_MAX = 0x7fff_ffff;

/** In a run, it makes the verdict unknown. */
export class TimeLimitError extends UsageError {
  constructor(what: string, limitMs?: number) {
    super(limitMs === undefined ? `${what}.` : `${what} within ${formatDuration(limitMs)}.`);
  }
}

/** Rejects with TimeLimitError if the work takes longer. It does not stop the work. */
export function within<T>(limitMs: number, what: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new TimeLimitError(what, limitMs)), Math.min(limitMs, TIMER_MS_MAX));
    work.then(resolve, reject).finally(() => clearTimeout(timer));
    // Work that was abandoned must not keep this process alive.
    timer.unref();
  });
}
