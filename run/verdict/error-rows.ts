/** Sorts the errors of a run's operations for its account: with a fault, with an excuse, or with neither. */
import { actionFates } from "../actions/actions.ts";
import { CALLS_SUCCEED } from "../calls/accounting.ts";
import type { UnexcusedError } from "../calls/excuses.ts";
import type { CallFate } from "../clients/call-fates.ts";
import type { FaultWindow, Tested } from "../result.ts";
import type { Run } from "../run.ts";
import type { Judgement } from "./judge.ts";
import { ERROR_LENGTH_MAX, errorKind, isOutage } from "./text-kinds.ts";

/** The rows are bounded, because a workload may put an id into each error. */
const ERRORS_MAX = 10;

export type ErrorEvidence = Judgement & {
  readonly windows: readonly FaultWindow[];
  readonly unexcused: readonly UnexcusedError[];
};
type ErrorRows = Pick<Tested, "excused" | "errors" | "errorsWithExcuse" | "errorsWithFaults">;

export function errorRows(run: Run, { verdicts, counts, windows, unexcused }: ErrorEvidence): ErrorRows {
  const { context, workload, calls } = run;
  // With `healing: core`, nodes go down after the chaos phase even in a run without faults.
  const isCalm = ({ endUs }: CallFate): boolean =>
    windows.length + run.input.choices.length === 0 &&
    (calls.isCalm || !calls.requires("excusesNeedFacts")) &&
    (context.settings.healing === "all" || context.nodes.length < 3 || endUs < (run.faultsEndUs ?? Infinity));
  const thrown = [...workload.fates, ...actionFates(run)].filter(({ isThrown }) => isThrown);
  // An operation may put the name of its step before the error.
  const isUnexpected = ({ error }: Tested["errors"][number]): boolean =>
    ![...calls.expected].some((it) => error.endsWith(it));
  const provoked = countErrors(thrown.filter((call) => !isCalm(call) && !isOutage(call.error ?? ""))).filter(
    isUnexpected,
  );
  const isOfCall = (call: CallFate): boolean => isCalm(call) && calls.wasThrownByCall(call.error ?? "");
  const unprovoked = countErrors(thrown.filter((call) => isCalm(call) && !isOfCall(call))).filter(isUnexpected);
  const isNamed = verdicts.some(({ name, verdict }) => name === CALLS_SUCCEED && verdict.kind === "invalid");
  // The log also has the calls that belong to no operation, and those before a run's first fault.
  const logged = unexcused.map(({ call: { f }, text, times }) => ({ f, error: text, times }));
  const excusedCalls = isNamed ? [] : thrown.filter(isOfCall);
  const hasKnownCause = ({ error = "" }: CallFate): boolean =>
    isOutage(error) || [...calls.conflicts].some((it) => error.endsWith(it));
  const doubtful = countErrors(excusedCalls.filter((call) => !hasKnownCause(call))).filter(isUnexpected);
  const excused = Object.fromEntries(Object.entries(counts).filter(([name]) => name.startsWith("excused")));
  return {
    excused: excusedCalls.length > 0 ? { ...excused, excusedErrors: excusedCalls.length } : excused,
    errors: isNamed ? [] : (unprovoked.length > 0 ? unprovoked : logged).slice(0, ERRORS_MAX),
    ...(doubtful.length > 0 && { errorsWithExcuse: doubtful.slice(0, ERRORS_MAX) }),
    ...(provoked.length > 0 && { errorsWithFaults: provoked.toReversed().slice(0, ERRORS_MAX) }),
  };
}

/** The key under which errors are counted: the operation and the kind of the error. */
export function errorKey({ f, error }: Tested["errors"][number]): string {
  return `${f} ${errorKind(error, [])}`;
}

/** Counts the errors of these operations by kind, the most frequent first. */
export function countErrors(calls: readonly CallFate[]): Tested["errors"] {
  const found = new Map<string, { f: string; error: string; times: number }>();
  for (const { operation, error } of calls) {
    if (error === undefined) continue;
    const first = { f: operation.f, error: error.split("\n")[0]!.slice(0, ERROR_LENGTH_MAX), times: 0 };
    const key = errorKey(first);
    const entry = found.get(key) ?? first;
    found.set(key, { ...entry, times: entry.times + 1 });
  }
  return [...found.values()].sort((x, y) => y.times - x.times);
}
