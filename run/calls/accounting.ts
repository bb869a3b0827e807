/** What the log of calls proves: the properties of a run without faults, and the calls that a pass must name. */
import type { Verdict } from "../../checkers/verdict.ts";
import { behavioursOf } from "../../sim/behaviours.ts";
import { invalidVerdict, validVerdict } from "../checks.ts";
import type { Tested } from "../result.ts";
import type { Run } from "../run.ts";
import type { Eventually } from "../scenario.ts";
import { milliseconds } from "../stuck/stuck.ts";
import type { Course } from "../verdict/denials.ts";
import type { LoggedCall } from "./call-log.ts";
import { WRITES_ANSWER } from "./last-writes.ts";

export const CALLS_SUCCEED = "calls-succeed";
const CALLS_RETURN = "calls-return";

/** A system that keeps completing old calls is working off a backlog, and gets up to this many deadlines. */
const BACKLOG_DEADLINES = 10;
const CALLS_SHOWN = 3;
const ARGUMENT_LENGTH_MAX = 30;

function isAccounted({ calls, context }: Run): boolean {
  const isStrict = calls.boots.some(({ rules }) => rules.isStrict);
  return isStrict && calls.isCalm && behavioursOf(context.settings).accountsForCalls;
}

/** In a run without faults, each call that is open now must return. */
export function callsReturn(run: Run): Eventually {
  const { calls, limits } = run;
  const awaited = calls
    .open()
    .filter(({ boot: { rules }, startUs }) => rules.isStrict && startUs + rules.timeoutUs <= calls.calmUntilUs);
  const left = (): LoggedCall[] => awaited.filter((call) => call.boot.open.has(call));
  const withinUs = Math.max(limits.livenessUsMax, ...calls.boots.map(({ rules }) => rules.timeoutUs));
  return {
    name: CALLS_RETURN,
    withinUs,
    withinUsMax: BACKLOG_DEADLINES * withinUs,
    applies: () => isAccounted(run),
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

/** In a run without faults, no call may throw once every participant has had a success. */
export function callsSucceed(run: Run): Verdict[] {
  const { calls, hasMonitors } = run;
  if (!hasMonitors || !isAccounted(run)) return [];
  const throws = [...calls.throws].filter(([, { call }]) => call.boot.rules.isStrict);
  if (throws[0] === undefined) return [validVerdict(CALLS_SUCCEED, calls.endedCount)];
  const [[, { call, timeUs, lines, overlapping, times }], ...others] = [throws[0], ...throws.slice(1)];
  const all = [
    `${describeCall(call)} threw without any fault: ${lines[0]}`,
    ...lines.slice(1),
    ...(overlapping.length === 0 ? [] : [`It overlapped ${describeCalls(overlapping)}.`]),
    ...others.slice(0, CALLS_SHOWN).map(([, each]) => `${describeCall(each.call)} threw too: ${each.lines[0]}`),
    `${times === 1 ? "" : `It threw ${times} times. `}If this error is correct, list a part of its text in expectedErrors.`,
  ];
  const mismatch = { about: [call.boot.host], kinds: throws.map(([kind]) => kind) };
  const verdict = invalidVerdict(CALLS_SUCCEED, calls.endedCount, all, [], mismatch);
  return [verdict.kind === "invalid" ? { ...verdict, evidence: { ...verdict.evidence, timeUs } } : verdict];
}

/** For each property of the log, the refusals during each call that it blames if it has failed. */
export function refusalsInBlamedCalls({ calls }: Run): Course["refusalsInBlamed"] {
  const during = (blamed: readonly LoggedCall[]): string[][] => blamed.map((call) => calls.refusalsDuring(call));
  return {
    [CALLS_SUCCEED]: [...calls.throws.values()].map(({ refusals }) => refusals),
    [CALLS_RETURN]: during(calls.overdue()),
    [WRITES_ANSWER]: during(calls.open().filter(({ f }) => calls.unanswered.includes(f))),
  };
}

/** For the account: the calls that were still open at the end, by function. `error` describes the oldest. */
export function openCallsOf({ calls }: Run): Pick<Tested, "openCalls" | "openCallsWithFaults"> {
  const overdue = calls.overdue();
  const rows = [...new Set(overdue.map(({ f }) => f))].map((f) => {
    const own = overdue.filter((call) => call.f === f);
    return { f, error: describeCall(own[0]!), times: own.length };
  });
  if (rows.length === 0) return {};
  const isCalm = calls.isCalm && overdue[0]!.startUs < calls.calmUntilUs;
  return isCalm ? { openCalls: rows } : { openCallsWithFaults: rows };
}

/** Empty if there is none. It may be called in the midst of an event. */
export function describeOpenCalls({ calls, workload }: Run): string {
  const text =
    calls.boots.length > 0 ? describeCalls(calls.open()) : workload.waiting(true).slice(0, CALLS_SHOWN).join(", ");
  return text.replace(/\s+/g, " ");
}

/** "take(3) of c1 at 12.5 ms, … and 4 more" */
function describeCalls(calls: readonly LoggedCall[]): string {
  const more = calls.length > CALLS_SHOWN ? ` and ${calls.length - CALLS_SHOWN} more` : "";
  return calls.slice(0, CALLS_SHOWN).map(describeCall).join(", ") + more;
}

/** It shows no object, because to read one could run code of the program. */
function describeCall({ f, args, boot, startUs }: LoggedCall): string {
  const shown = args.map((each) => {
    const text = Object(each) === each ? "…" : typeof each === "string" ? JSON.stringify(each) : String(each);
    return text.length > ARGUMENT_LENGTH_MAX ? `${text.slice(0, ARGUMENT_LENGTH_MAX - 1)}…` : text;
  });
  return `${f}(${shown.join(", ")}) of ${boot.host} at ${milliseconds(startUs)}`;
}
