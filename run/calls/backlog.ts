/** Which timeouts load explains. */
import { endUsOf, type CallLog, type LoggedCall } from "./call-log.ts";

/**
 * The calls that timed out while the system was working on others for at least half of their wait. A call whose reply
 * was lost waits while the system is idle, or answers the others at once.
 */
export function backloggedCalls(calls: CallLog): Set<LoggedCall> {
  const { nemesis } = calls.run;
  const firstFaultUs = Math.min(...nemesis.windows({ hasActions: true }).map(({ startUs }) => startUs));
  // A call that may wait can also occupy the system, unless it turns out to have waited in vain.
  const isWork = (call: LoggedCall): boolean =>
    !call.boot.rules.mayWait.includes(call.f) || call.end?.how === "succeeded" || endUsOf(call) > firstFaultUs;
  const all = calls.all.filter((call) => isWork(call) && call.startUs < firstFaultUs);
  // An expected timeout ends as "ended", and counts as work.
  const gaveUp = (call: LoggedCall): boolean =>
    call.hasTimedOut === true && call.end?.how !== "ended" && endUsOf(call) <= firstFaultUs;
  const served = all.filter((call) => !gaveUp(call));
  const workUs = slowestSuccesses(served);
  const backlogged = new Set<LoggedCall>();
  // The system may still work on calls whose callers have given up.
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

/** The longest success of each function. An early call may have waited for a dependency, so it counts only if alone. */
function slowestSuccesses(calls: readonly LoggedCall[]): Map<string, number> {
  const early = new Map<string, number>();
  const later = new Map<string, number>();
  for (const { f, startUs, end, isEarly } of calls) {
    const slowest = isEarly ? early : later;
    if (end?.how === "succeeded") slowest.set(f, Math.max(end.timeUs - startUs, slowest.get(f) ?? 0));
  }
  return new Map([...early, ...later]);
}

/** For how much of the call's time any of `others` was open. `others` must be in the order in which they began. */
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
