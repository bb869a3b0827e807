/**
 * A call must return without an error, unless the run contains a cause. `EXCUSES` lists those causes, and
 * docs/simulation/workload-checks.md has the same table. They are decided at the end, when the other calls have ended.
 */
import { behavioursOf } from "../../sim/behaviours.ts";
import type { Run } from "../run.ts";
import { errorKind, isMistake, isOutage, isProgrammingError } from "../verdict/text-kinds.ts";
import { backloggedCalls } from "./backlog.ts";
import { beganBeforeEndOf, type CallLog, endUsOf, type LoggedCall, type LoggedError } from "./call-log.ts";

export type ExcuseName =
  | "expected"
  | "allowed"
  | "exit"
  | "wording"
  | "fault"
  | "outage"
  | "buggify"
  | "start"
  | "conflict"
  | "load";

type Excuse = { readonly name: ExcuseName; readonly applies: (error: LoggedError, run: RunFacts) => boolean };
type RunFacts = { readonly calls: CallLog; readonly isBacklogged: (call: LoggedCall) => boolean };

export type DecidedError = LoggedError & { readonly excuse: ExcuseName | null };

/** The first error of its kind. `refusals` are the refusals during every call that threw that kind. */
export type UnexcusedError = LoggedError & { readonly kind: string; readonly times: number };

/** An error gets the first excuse that applies. */
export const EXCUSES: readonly Excuse[] = [
  { name: "expected", applies: ({ isExpected }) => isExpected },
  { name: "allowed", applies: ({ isAllowed }) => isAllowed },
  { name: "exit", applies: ({ isAfterExit }) => isAfterExit },
  { name: "wording", applies: ({ claim, call }) => claim !== null && !call.boot.rules.excusesNeedFacts },
  { name: "fault", applies: ({ isAfterFault }) => isAfterFault },
  { name: "outage", applies: ({ isAfterOutage }) => isAfterOutage },
  { name: "buggify", applies: ({ isAfterBuggify }) => isAfterBuggify },
  { name: "start", applies: (error, { calls }) => mayBeStarting(error, calls) && !isRaceOnFirstUse(error, calls) },
  { name: "conflict", applies: ({ claim, call }, { calls }) => claim === "conflict" && hasRival(call, calls) },
  { name: "load", applies: ({ claim, call }, { isBacklogged }) => claim === "load" && isBacklogged(call) },
];

/** The number of kinds is bounded, because the words of an error may differ in each call. */
const KINDS_MAX = 10;
/** A system may need this long to reconnect or to fail over. */
const AFTERMATH_US = 5_000_000;

/** Returns each error of the run so far, with its excuse. */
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

/** Whether a fault has excused an error other than a conflict, or a timeout or broken connection close to a fault. */
export function hasDoubtfulErrors({ nemesis }: Run, decided: readonly DecidedError[]): boolean {
  const errors = decided.filter(
    ({ excuse, claim, call }) => excuse === "fault" && claim === null && call.boot.rules.excusesNeedFacts,
  );
  const faults = errors.length === 0 ? [] : nemesis.windows({ hasActions: true });
  const isNearFault = (call: LoggedCall): boolean =>
    faults.some(({ startUs, endUs }) => startUs <= endUsOf(call) && call.startUs <= endUs + AFTERMATH_US);
  return errors.some(({ call, text }) => !(call.hasTimedOut || isOutage(text)) || !isNearFault(call));
}

function mayBeStarting({ call, text }: LoggedError, calls: CallLog): boolean {
  const { context, goesOn, isOverdue } = calls.run;
  if (call.boot.rules.blamesEarlyMistakes && isProgrammingError(text)) return false;
  if (!call.isWarm) return true;
  // Only a whole run without faults shows that a function never starts.
  const hadTime = calls.isCalm && (goesOn || isOverdue) && calls.boots.includes(call.boot);
  const neverStarts = hadTime && !call.boot.started.has(call.f);
  return call.isEarly && !neverStarts && !isMistake(text) && behavioursOf(context.settings).excusesByFacts;
}

/** Whether the call threw at once while its boot's very first attempt at the function, which succeeded, was open. */
function isRaceOnFirstUse({ call, text, isPrompt }: LoggedError, calls: CallLog): boolean {
  if (!call.isEarly || call.hasTimedOut || !(call.isWarm || call.boot.rules.excusesNeedFacts)) return false;
  // A call that has waited, or has tried the network in vain, may have met a dependency that was still starting.
  if (!isPrompt || (isOutage(text) && endUsOf(call) > call.startUs)) return false;
  const isAlike = ({ boot, f }: LoggedCall): boolean => boot === call.boot && f === call.f;
  const firstUs = calls.all.find(isAlike)?.startUs;
  return calls.all.some((it) => it.startUs === firstUs && isAlike(it) && it.end?.how === "succeeded");
}

/** Whether the call had other work to conflict with. The work of a call that has timed out may go on for any time. */
function hasRival(call: LoggedCall, calls: CallLog): boolean {
  const mayOverlap = (other: LoggedCall): boolean =>
    other !== call && beganBeforeEndOf(other, call) && (beganBeforeEndOf(call, other) || other.hasTimedOut === true);
  return calls.all.some(mayOverlap) || calls.activity.hasBackgroundWork(call);
}
