/** Which errors before the first fault have no excuse. That is known only at the end, when the other calls have ended. */
import { behavioursOf } from "../../sim/behaviours.ts";
import type { Run } from "../run.ts";
import { errorKind, isMistake, isOutage } from "../verdict/text-kinds.ts";
import type { LoggedCall, LoggedError } from "./call-log.ts";

/** The first error of its kind. `refusals` are those during every call that threw it. */
export type Throw = LoggedError & { readonly kind: string; readonly times: number };

/** Errors may have words that differ in each call. */
const KINDS_MAX = 10;
/** A system may need this long to reconnect or to fail over. */
const AFTERMATH_US = 5_000_000;

export function throwsOf(run: Run): Throw[] {
  const { calls, context } = run;
  const backlogged = calls.errors.some(({ claim }) => claim === "load") ? backloggedCalls(run) : new Set();
  // Only a whole run without faults shows that a function never starts.
  const hadTime = calls.errors.length > 0 && calls.isCalm && (run.goesOn || run.isOverdue);
  const isExcused = ({ call, claim, isPrompt, lines: [error = ""] }: LoggedError): boolean => {
    const mayBeStarting = call.isEarly && !isMistake(error) && behavioursOf(context.settings).excusesByFacts;
    const isPassing = call.boot.started.has(call.f) || !hadTime || !calls.boots.includes(call.boot);
    // A call that has waited, or has tried the network in vain, may have met a dependency that was still starting.
    const isLocal = isPrompt && (!isOutage(error) || endUsOf(call) === call.startUs);
    const isRace = (): boolean => isLocal && !call.hasGivenUp && overlapsFirstSuccess(call, calls.all);
    if ((!call.isWarm || (mayBeStarting && isPassing)) && !isRace()) return true;
    if (claim !== "conflict") return claim === "load" && backlogged.has(call);
    return calls.all.some((other) => mayConflict(other, call)) || calls.activity.hasBackgroundWork(call);
  };
  const throws = new Map<string, Throw>();
  for (const error of calls.errors.filter((each) => !isExcused(each))) {
    const kind = `${error.call.f}() threw ${errorKind(error.lines[0]!, [])}`;
    const first = throws.get(kind) ?? { ...error, kind, times: 0 };
    const refusals = first.refusals.filter((what) => error.refusals.includes(what));
    if (throws.has(kind) || throws.size < KINDS_MAX) throws.set(kind, { ...first, refusals, times: first.times + 1 });
  }
  return [...throws.values()];
}

/** Whether a call threw anything after a fault, other than a timeout or a broken connection close to one. */
export function hasDoubtfulErrors({ calls, nemesis }: Run): boolean {
  const faults = calls.errorsAfterFaults.length === 0 ? [] : nemesis.windows({ hasActions: true });
  const isNearFault = (call: LoggedCall): boolean =>
    faults.some(({ startUs, endUs }) => startUs <= endUsOf(call) && call.startUs <= endUs + AFTERMATH_US);
  return calls.errorsAfterFaults.some(({ call, error }) => !(call.hasGivenUp || isOutage(error)) || !isNearFault(call));
}

/** Whether `call` began before `other` had ended. */
export function beganBeforeEndOf(call: LoggedCall, other: LoggedCall): boolean {
  return call.endedBefore <= (other.end?.number ?? Infinity);
}

/** Whether the call overlapped its boot's very first attempt at the function, and that attempt succeeded. */
function overlapsFirstSuccess(call: LoggedCall, all: readonly LoggedCall[]): boolean {
  const isAlike = ({ boot, f }: LoggedCall): boolean => boot === call.boot && f === call.f;
  const firstUs = all.find(isAlike)?.startUs;
  return call.isEarly && all.some((it) => it.startUs === firstUs && isAlike(it) && it.end?.how === "succeeded");
}

/** The work of a call that has timed out may go on for any time. */
function mayConflict(other: LoggedCall, call: LoggedCall): boolean {
  return (
    other !== call && beganBeforeEndOf(other, call) && (beganBeforeEndOf(call, other) || other.hasGivenUp === true)
  );
}

/**
 * The calls that timed out while the system was working on others for at least half of their wait. A call whose reply
 * was lost waits while the system is idle, or answers the others at once.
 */
function backloggedCalls({ calls, nemesis }: Run): Set<LoggedCall> {
  const firstFaultUs = Math.min(...nemesis.windows({ hasActions: true }).map(({ startUs }) => startUs));
  // A call that may wait can also occupy the system, unless it turns out to have waited in vain.
  const isWork = (call: LoggedCall): boolean =>
    !call.boot.rules.mayWait.includes(call.f) || call.end?.how === "succeeded" || endUsOf(call) > firstFaultUs;
  const all = calls.all.filter((call) => isWork(call) && call.startUs < firstFaultUs);
  const hasTimedOut = ({ end }: LoggedCall): boolean => end?.how === "timed-out" && end.timeUs <= firstFaultUs;
  const served = all.filter((call) => !hasTimedOut(call));
  const workUs = slowestSuccesses(served);
  const backlogged = new Set<LoggedCall>();
  // The system may still work on calls whose callers have given up.
  let busyUntilUs = 0;
  for (const call of all.filter(hasTimedOut)) {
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

/** By function. The calls of the start may have waited for a dependency, so they count only if there are no others. */
function slowestSuccesses(calls: readonly LoggedCall[]): Map<string, number> {
  const early = new Map<string, number>();
  const later = new Map<string, number>();
  for (const { f, startUs, end, isEarly } of calls) {
    const slowest = isEarly ? early : later;
    if (end?.how === "succeeded") slowest.set(f, Math.max(end.timeUs - startUs, slowest.get(f) ?? 0));
  }
  return new Map([...early, ...later]);
}

/** For how much of the call's time any of the others was open. They are in the order in which they began. */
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

function endUsOf({ end }: LoggedCall): number {
  return end?.timeUs ?? Infinity;
}
