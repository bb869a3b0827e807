/**
 * Collects the remarks of one run of a ready workload: advice for the user, such as a timer that slows the runs down.
 * campaign/summary/remarks.ts aggregates them.
 */
import { readyOperations } from "../../run/definition/optional-parts.ts";
import type { Remark } from "../../run/result.ts";
import type { CallLog } from "./call-log.ts";

/**
 * Minimum number of events that a timer must cause to be reported as busy. Fewer cost little, even as a large share of
 * the run.
 */
const BUSY_EVENTS_MIN = 1_000;
const SOURCE_LENGTH_MAX = 90;

export function collectRemarks(calls: CallLog, failed: readonly string[]): Remark[] {
  return [untestedLiveness, busyTimer, restProblems, uncaughtError].flatMap((collect) => collect(calls, failed));
}

function untestedLiveness(calls: CallLog): Remark[] {
  const subject = calls.declined.map((f) => `${f}()`).join(", ");
  const remedy = "add a write that this state accepts, or raise the limit that it reaches";
  return subject === "" ? [] : [{ kind: "untested-liveness", subject, remedy }];
}

function busyTimer(calls: CallLog): Remark[] {
  const { control } = calls.run;
  const eventsMin = Math.max(BUSY_EVENTS_MIN, control.world.eventCount / 2);
  const timer = [...calls.activity.timerCounts.values()].find(({ count }) => count > eventsMin);
  if (timer === undefined) return [];
  const source = Function.prototype.toString.call(timer.callback).replace(/\s+/g, " ");
  const shown = source.length > SOURCE_LENGTH_MAX ? `${source.slice(0, SOURCE_LENGTH_MAX)}…` : source;
  const subject = `a timer of ${timer.delayMs} ms with the callback ${timer.callback.name || `\`${shown}\``}`;
  return [{ kind: "busy-timer", subject, remedy: "a longer interval makes the runs faster" }];
}

/**
 * Returns a remark for each problem that `atRest()` reported in a failed run. All such problems count as one kind of
 * failure, so the campaign's example would show only one of them.
 */
function restProblems(calls: CallLog, failed: readonly string[]): Remark[] {
  if (!failed.some((name) => name.endsWith("at-rest"))) return [];
  return calls.restProblems.map((subject) => ({ kind: "at-rest", subject, remedy: "replay that seed" }));
}

function uncaughtError(calls: CallLog, failed: readonly string[]): Remark[] {
  const { scenario, uncaught, workload } = calls.run;
  // If a program crashes before any operation succeeds, tolerating the crash would leave nothing to test.
  if (!failed.includes("no-uncaught-error") || workload.counts.ok === 0 || !readyOperations(scenario)) return [];
  const subject = uncaught.unsupervised;
  return subject === null
    ? []
    : [{ kind: "uncaught-error", subject, remedy: "uncaughtIsFailure: false searches past it" }];
}
