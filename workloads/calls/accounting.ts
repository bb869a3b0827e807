/**
 * Derives the properties `calls-succeed` and `calls-return` from the call log, and lists the overdue calls that a
 * passing run must report.
 */
import type { Verdict } from "../../checkers/verdict.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { BlamedCall, RunOutcome, Tested } from "../../run/result.ts";
import type { Eventually } from "../../run/scenario.ts";
import { milliseconds } from "../../run/stuck/stuck.ts";
import type { RunActivity } from "../../run/verdict/denials.ts";
import { beganBeforeEndOf, type CallLog, type LoggedCall } from "./call-log.ts";
import { CALLS_RETURN, WRITES_ANSWER } from "../../run/verdict/progress.ts";
import { notLost } from "./lost-calls.ts";
import type { UnexcusedError } from "./excuses.ts";
import { isMistake } from "../../run/verdict/text-kinds.ts";
import { acceptsGap } from "../../run/definition/floors.ts";
import { readyOperations } from "../../run/definition/optional-parts.ts";
import { CALLS_SUCCEED } from "../../run/workload-names.ts";

/**
 * Maximum wait for open calls, as a multiple of the normal deadline. The deadline is extended only while the system
 * keeps completing old calls, which shows that it is working off a backlog.
 */
const BACKLOG_DEADLINES = 10;
const CALLS_SHOWN = 3;
const ARGUMENT_LENGTH_MAX = 30;

/** True if every call must return without an error, because the run has had no fault. */
function blamesEveryCall(calls: CallLog): boolean {
  return calls.hasRunningCallers && calls.isFaultFree;
}

/**
 * Returns the liveness condition `calls-return`: each call that is open now must return. It covers every call
 * whose request or reply cannot have been lost. In the last phase of a run without faults, it covers every call.
 */
export function callsReturn(calls: CallLog, phase: "healed" | "last"): Eventually {
  const isFaultFree = phase === "last" && blamesEveryCall(calls);
  const hasNoExcuse = ({ boot: { rules }, startUs }: LoggedCall): boolean =>
    isFaultFree && startUs + rules.timeoutUs <= calls.firstOutageUs;
  const awaited = calls.open();
  const left = (): LoggedCall[] => {
    const { boots } = calls;
    const open = awaited.filter((call) => call.end === undefined && (hasNoExcuse(call) || boots.includes(call.boot)));
    const unexplained = new Set(notLost(calls, open));
    return open.filter((call) => hasNoExcuse(call) || unexplained.has(call));
  };
  const withinUs = calls.returnWithinUs;
  return {
    name: CALLS_RETURN,
    withinUs,
    withinUsMax: BACKLOG_DEADLINES * withinUs,
    applies: () => calls.hasRunningCallers,
    pending: () => {
      const [oldest, ...others] = left();
      if (oldest === undefined) return null;
      const more = others.length === 0 ? "" : ` Nor ${others.length === 1 ? "has" : "have"} ${others.length} more.`;
      return `${describeCall(oldest)} has not returned.${more} If it may wait, list it in mayWait.`;
    },
    mismatch: () => ({
      about: left()
        .slice(0, 1)
        .map(({ boot }) => boot.host),
      kinds: [...new Set(left().map(({ f }) => `${f}() never returned`))],
    }),
  };
}

/**
 * Returns the verdict of `calls-succeed`: before the first fault, no call may throw without an excuse (excuses.ts). The
 * list is empty if the property does not apply to this run.
 */
export function callsSucceed(calls: CallLog, unexcused: readonly UnexcusedError[]): Verdict[] {
  if (!calls.run.hasMonitors) return [];
  const [first, ...others] = unexcused;
  if (first === undefined)
    return blamesEveryCall(calls) ? [errorOutsideCalls(calls) ?? validVerdict(CALLS_SUCCEED, calls.endedCount)] : [];
  const { call, text, details, times, claim } = first;
  const { timeUs, number } = call.end!; // the call has thrown, so it has ended
  const overlapping = calls.all.filter(
    (it) =>
      beganBeforeEndOf(it, call) && (it.end?.number ?? Infinity) > number && !it.boot.rules.mayWait.includes(it.f),
  );
  const isConcurrent = overlapping.some(({ boot }) => boot === call.boot);
  const closing = [
    ...(times === 1 ? [] : [`It threw ${times} times.`]),
    ...(isMistake(text) ? [] : ["If this error is correct, list a part of its text in expectedErrors."]),
    ...(isConcurrent ? ["If a client may make only one call at a time, set stress: false."] : []),
  ];
  const all = [
    `${describeCall(call)} threw without any fault: ${text}`,
    ...details,
    ...(claim === "load" ? ["Load does not explain it: for most of its wait, no other call was being served."] : []),
    ...(claim === "conflict" ? ["No other work overlapped it, so it had nothing to conflict with."] : []),
    ...(overlapping.length === 0 ? [] : [`It overlapped ${describeCalls(overlapping)}.`]),
    ...others.slice(0, CALLS_SHOWN).map((each) => `${describeCall(each.call)} threw too: ${each.text}`),
    ...(closing.length === 0 ? [] : [closing.join(" ")]),
  ];
  const mismatch = { about: [call.boot.host], kinds: unexcused.map(({ kind }) => kind) };
  const verdict = invalidVerdict(CALLS_SUCCEED, calls.endedCount, all, [], mismatch);
  return [verdict.kind === "invalid" ? { ...verdict, evidence: { ...verdict.evidence, timeUs } } : verdict];
}

/**
 * Returns an unknown verdict if an operation threw without a fault, but outside of the participant's functions. That
 * happens, for example, when the workload cannot read a function's result.
 */
function errorOutsideCalls(calls: CallLog): Verdict | undefined {
  const { scenario, workload } = calls.run;
  if (readyOperations(scenario) === undefined) return undefined;
  const found = workload.callRecords.find(
    ({ isThrown, error = "", endUs, operation }) =>
      isThrown &&
      endUs < calls.firstOutageUs &&
      !calls.wasThrownByCall(error) &&
      !acceptsGap(scenario, "errors", operation.f),
  );
  const reason = `"${found?.operation.f}" threw without any fault, but not in a call, so check its result: ${found?.error}`;
  return found && unknownVerdict(CALLS_SUCCEED, calls.endedCount, reason);
}

/**
 * For each property of the call log, returns one list per call that a failure would blame: the add-ons and APIs that
 * the simulator refused during that call.
 */
export function refusalsInBlamedCalls(
  calls: CallLog,
  unexcused: readonly UnexcusedError[],
): RunActivity["refusalsInBlamed"] {
  const failedWrites = calls.unanswered.flatMap(
    (name) => calls.all.findLast(({ f, end }) => f === name && end?.how === "threw") ?? [],
  );
  const openWrites = calls.open().filter(({ f }) => calls.unanswered.includes(f));
  const during = (blamed: readonly LoggedCall[]): string[][] => blamed.map((call) => calls.refusalsDuring(call));
  return {
    [CALLS_SUCCEED]: unexcused.map(({ refusals }) => refusals),
    [CALLS_RETURN]: during(calls.overdue()),
    [WRITES_ANSWER]: during([...openWrites, ...failedWrites]),
  };
}

/**
 * Returns the `Tested` rows for calls that are still open past their timeout, one row per function. The field `error`
 * describes the function's oldest such call.
 */
export function overdueCallRows(calls: CallLog): Pick<Tested, "openCalls" | "openCallsWithFaults"> {
  const overdue = calls.overdue();
  const rows = [...new Set(overdue.map(({ f }) => f))].map((f) => {
    const own = overdue.filter((call) => call.f === f);
    return { f, error: describeCall(own[0]!), times: own.length };
  });
  if (rows.length === 0) return {};
  const { startUs, boot } = overdue[0]!;
  const isFaultFree = calls.isFaultFree && startUs + boot.rules.timeoutUs <= calls.firstOutageUs;
  return isFaultFree ? { openCalls: rows } : { openCallsWithFaults: rows };
}

/** Describes the first few calls, as in "take(3) of c1 at 12.5 ms, … and 4 more". */
export function describeCalls(calls: readonly LoggedCall[]): string {
  const more = calls.length > CALLS_SHOWN ? ` and ${calls.length - CALLS_SHOWN} more` : "";
  return calls.slice(0, CALLS_SHOWN).map(describeCall).join(", ") + more;
}

/**
 * Describes a call, as in "take(3) of c1 at 12.5 ms". An object argument is shown as "…", because reading it could run
 * code of the program.
 */
export function describeCall({ f, args, boot, startUs }: LoggedCall): string {
  const shown = args.map((each) => {
    const text = Object(each) === each ? "…" : typeof each === "string" ? JSON.stringify(each) : String(each);
    return text.length > ARGUMENT_LENGTH_MAX ? `${text.slice(0, ARGUMENT_LENGTH_MAX - 1)}…` : text;
  });
  return `${f}(${shown.join(", ")}) of ${boot.host} at ${milliseconds(startUs)}`;
}

/** Returns the call that a failure of `calls-succeed` or `calls-return` is about, for its explanation. */
export function blamedIn({ all, errors }: CallLog, { verdicts }: RunOutcome): BlamedCall | undefined {
  const { name, verdict } = verdicts.find((each) => each.verdict.kind === "invalid") ?? {};
  if (verdict?.kind !== "invalid" || (name !== CALLS_SUCCEED && name !== CALLS_RETURN)) return undefined;
  const { lines, timeUs } = verdict.evidence;
  const call = all.find(
    (each) =>
      each.end?.timeUs === (name === CALLS_SUCCEED ? timeUs : undefined) && lines[0]!.includes(describeCall(each)),
  );
  if (call === undefined) return undefined;
  const { boot, startEvent, startUs, end, hasTimedOut = false } = call;
  const error = errors.find((each) => each.call === call)?.text ?? "";
  return {
    host: boot.host,
    text: describeCall(call).replace(/ of \S+ at [^()]*$/, ""),
    start: { event: startEvent, timeUs: startUs },
    ...(end && {
      end: { event: end.event, timeUs: end.timeUs, error, isTimeout: hasTimedOut || end.how === "timed-out" },
    }),
  };
}
