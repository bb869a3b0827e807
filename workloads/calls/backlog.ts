/** Finds the timeouts that overload explains, so that they do not fail the run. */
import { endUsOf, type CallLog, type LoggedCall } from "./call-log.ts";

/**
 * Returns the calls that timed out before the first fault while the system worked on other calls for at least half of
 * their wait. In contrast, a call whose reply was lost waits while the system is idle or serves other calls at once.
 */
export function backloggedCalls(calls: CallLog): Set<LoggedCall> {
  const { nemesis } = calls.run;
  const firstFaultUs = Math.min(...nemesis.windows({ hasActions: true }).map(({ startUs }) => startUs));
  // A call of a function in `mayWait` counts as load only if it succeeded, or was still open at the first fault.
  const isWork = (call: LoggedCall): boolean =>
    !call.boot.rules.mayWait.includes(call.f) || call.end?.how === "succeeded" || endUsOf(call) > firstFaultUs;
  const all = calls.all.filter((call) => isWork(call) && call.startUs < firstFaultUs);
  // A timeout that the test expects has the ending "ended". It counts as served work, not as a call that gave up.
  const gaveUp = (call: LoggedCall): boolean =>
    call.hasTimedOut === true && call.end?.how !== "ended" && endUsOf(call) <= firstFaultUs;
  const served = all.filter((call) => !gaveUp(call));
  const workUs = slowestSuccesses(served);
  const backlogged = new Set<LoggedCall>();
  // The estimated time until which the system is still working on calls whose callers have timed out.
  let busyUntilUs = 0;
  for (const call of all.filter(gaveUp)) {
    const halfUs = (endUsOf(call) - call.startUs) / 2;
    const isAhead = (other: LoggedCall): boolean =>
      other !== call && other.startUs <= call.startUs && endUsOf(other) > call.startUs;
    const isBusy =
      busyUntilUs >= call.startUs + halfUs ||
      coveredUs(call, served) >= halfUs ||
      all.filter(isAhead).reduce((sum, { f }) => sum + (workUs.get(f) ?? 0), 0) >= halfUs;
    if (!isBusy) continue;
    backlogged.add(call);
    busyUntilUs = Math.max(busyUntilUs, endUsOf(call)) + (workUs.get(call.f) ?? 0);
  }
  return backlogged;
}

/**
 * Returns the duration of each function's slowest successful call. An early call (`isEarly`) may have waited for a
 * dependency to start, so it counts only if the function has no other success.
 */
function slowestSuccesses(calls: readonly LoggedCall[]): Map<string, number> {
  const early = new Map<string, number>();
  const later = new Map<string, number>();
  for (const { f, startUs, end, isEarly } of calls) {
    const slowest = isEarly ? early : later;
    if (end?.how === "succeeded") slowest.set(f, Math.max(end.timeUs - startUs, slowest.get(f) ?? 0));
  }
  return new Map([...early, ...later]);
}

/** Returns how long any of `others` was open during `call`. `others` must be sorted by start time. */
function coveredUs(call: LoggedCall, others: readonly LoggedCall[]): number {
  let sumUs = 0;
  let reachedUs = call.startUs;
  for (const other of others) {
    const untilUs = Math.min(endUsOf(other), endUsOf(call));
    sumUs += Math.max(0, untilUs - Math.max(other.startUs, reachedUs));
    reachedUs = Math.max(reachedUs, untilUs);
  }
  return sumUs;
}
