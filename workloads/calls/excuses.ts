/**
 * A call must return without an error, unless something in the run explains the error. `EXCUSES` lists those
 * explanations. Excuses are decided at the end of the run, when the other calls have ended.
 */
import type { CallProgress } from "../../run/run-options.ts";
import { errorKind, isMistake, isOutage, isProgrammingError } from "../../run/verdict/text-kinds.ts";
import { backloggedCalls } from "./backlog.ts";
import { beganBeforeEndOf, type CallLog, endUsOf, type LoggedCall, type LoggedError } from "./call-log.ts";

export type ExcuseName =
  | "expected"
  | "allowed"
  | "exit"
  | "fault"
  | "outage"
  | "buggify"
  | "start"
  | "conflict"
  | "load";

type Excuse = { readonly name: ExcuseName; readonly applies: (error: LoggedError, run: RunFacts) => boolean };
type RunFacts = { readonly calls: CallLog; readonly isBacklogged: (call: LoggedCall) => boolean };

export type DecidedError = LoggedError & { readonly excuse: ExcuseName | null };

/**
 * The first unexcused error of one kind, which was thrown `times` times. `refusals` keeps only the APIs that the
 * simulator refused during every one of those calls.
 */
export type UnexcusedError = LoggedError & { readonly kind: string; readonly times: number };

/** The reasons for which an error of a call does not fail the run. An error gets the first excuse that applies. */
const EXCUSES: readonly Excuse[] = [
  // The test lists the error in `expectedErrors`.
  { name: "expected", applies: ({ isExpected }) => isExpected },
  // The workload handles the errors of this function itself, or a function in `mayWait` has timed out.
  { name: "allowed", applies: ({ isAllowed }) => isAllowed },
  // The caller's process had ended.
  { name: "exit", applies: ({ isAfterExit }) => isAfterExit },
  // A fault or an action came before the error.
  { name: "fault", applies: ({ isAfterFault }) => isAfterFault },
  // A host is kept down, or a process has crashed with `uncaughtIsFailure: false`.
  { name: "outage", applies: ({ isAfterOutage }) => isAfterOutage },
  // `host.buggify` has returned true.
  { name: "buggify", applies: ({ isAfterBuggify }) => isAfterBuggify },
  // Some participant has not completed any call yet, or this function has not yet succeeded on this participant.
  { name: "start", applies: (error, { calls }) => mayBeStarting(error, calls) && !isRaceOnFirstUse(error, calls) },
  // The call has met a conflict, and had something to conflict with.
  { name: "conflict", applies: ({ claim, call }, { calls }) => claim === "conflict" && hasCompetingWork(call, calls) },
  // The call has timed out, and the system was working on other calls for at least half of its wait.
  { name: "load", applies: ({ claim, call }, { isBacklogged }) => claim === "load" && isBacklogged(call) },
];

/**
 * Maximum number of kinds of error that are reported. Without a limit, an error whose text varies could yield one kind
 * per call.
 */
const KINDS_MAX = 10;
/**
 * How long after a fault a timeout or broken connection is still attributed to it. A system may need that long to
 * reconnect or to fail over.
 */
const AFTERMATH_US = 5_000_000;

/** Returns each error of the run so far with its excuse, which is null if no excuse applies. */
export function decideErrors(calls: CallLog): DecidedError[] {
  let backlogged: ReadonlySet<LoggedCall> | undefined;
  const facts = { calls, isBacklogged: (call: LoggedCall) => (backlogged ??= backloggedCalls(calls)).has(call) };
  return calls.errors.map((error) => ({
    ...error,
    excuse: EXCUSES.find(({ applies }) => applies(error, facts))?.name ?? null,
  }));
}

export function unexcusedErrors(errors: readonly DecidedError[]): UnexcusedError[] {
  const byKind = new Map<string, UnexcusedError>();
  for (const error of errors.filter(({ excuse }) => excuse === null)) {
    const kind = `${error.call.f}() threw ${errorKind(error.text, [])}`;
    const first = byKind.get(kind) ?? { ...error, kind, times: 0 };
    const refusals = first.refusals.filter((what) => error.refusals.includes(what));
    if (byKind.has(kind) || byKind.size < KINDS_MAX) byKind.set(kind, { ...first, refusals, times: first.times + 1 });
  }
  return [...byKind.values()];
}

/**
 * Returns how far the run had got at the last error that a fault has excused but may not have caused, or null if there
 * is none. Such an error makes a rerun without faults worthwhile. Conflicts and overload do not count, and neither do
 * timeouts and broken connections close to a fault.
 */
export function lastDoubtOf({ run: { nemesis }, all }: CallLog, decided: readonly DecidedError[]): CallProgress | null {
  const errors = decided.filter(({ excuse, claim }) => excuse === "fault" && claim === null);
  const faults = errors.length === 0 ? [] : nemesis.windows({ hasActions: true });
  const isNearFault = (call: LoggedCall): boolean =>
    faults.some(({ startUs, endUs }) => startUs <= endUsOf(call) && call.startUs <= endUs + AFTERMATH_US);
  const last = errors.findLast(({ call, text }) => !(call.hasTimedOut || isOutage(text)) || !isNearFault(call));
  if (last === undefined) return null;
  const timeUs = endUsOf(last.call);
  return { timeUs, calls: all.filter(({ startUs }) => startUs <= timeUs).length };
}

function mayBeStarting({ call, text }: LoggedError, calls: CallLog): boolean {
  const { shouldContinue, isOverdue } = calls.run;
  if (isProgrammingError(text)) return false;
  if (!call.isWarm) return true;
  // Only a complete run without faults can show that a function never begins to work.
  const hadTime = calls.isFaultFree && (shouldContinue || isOverdue) && calls.boots.includes(call.boot);
  const neverStarts = hadTime && !call.boot.started.has(call.f);
  return call.isEarly && !neverStarts && !isMistake(text);
}

/**
 * True if the error looks like a race on first use: an early call threw promptly, although the first call of the same
 * function in the same boot succeeded.
 */
function isRaceOnFirstUse({ call, text, isPrompt }: LoggedError, calls: CallLog): boolean {
  if (!call.isEarly || call.hasTimedOut) return false;
  // A call that was slow, or that spent time on a failed connection, may have met a dependency that was still starting.
  if (!isPrompt || (isOutage(text) && endUsOf(call) > call.startUs)) return false;
  const isAlike = ({ boot, f }: LoggedCall): boolean => boot === call.boot && f === call.f;
  const firstUs = calls.all.find(isAlike)?.startUs;
  return calls.all.some((it) => it.startUs === firstUs && isAlike(it) && it.end?.how === "succeeded");
}

/**
 * True if other work existed with which the call could conflict: an overlapping call, background work, or an earlier
 * call that timed out, whose work may continue indefinitely.
 */
function hasCompetingWork(call: LoggedCall, calls: CallLog): boolean {
  const mayOverlap = (other: LoggedCall): boolean =>
    other !== call && beganBeforeEndOf(other, call) && (beganBeforeEndOf(call, other) || other.hasTimedOut === true);
  return calls.all.some(mayOverlap) || calls.activity.hasBackgroundWork(call);
}
