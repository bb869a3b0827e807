/**
 * Handles what the simulator denied to a run's programs: native add-ons, unsupported APIs and unresolved host names. A
 * failure may be a consequence of such a denial.
 */
import { showValue } from "../../nemesis/issue.ts";
import type { Undecided } from "../../runtime/engine/undecided.ts";
import type { Exit } from "../../sim/control.ts";
import type { Refusal } from "../../sim/engine.ts";
import type { Denial, Properties } from "../../sim/properties.ts";
import type { CallRecord } from "../clients/call-records.ts";
import { CRASH_LOOP_PROPERTY } from "../stuck/crash-loops.ts";
import { PROGRESS } from "./progress.ts";
import { WORKLOAD_START_US } from "../timeline.ts";

/** The name of the property that is unknown when a program needed an add-on or API that cannot be simulated. */
export const UNSUPPORTED_PROPERTY = "unsupported";

/** The prefix of each note that is added to the reason of a failed or unknown run. */
export const NOTE = "note: ";
const SHOWN_MAX = 3;

/**
 * Returns notes for the user: one for each of the first few add-ons or APIs that were refused, and one for all host
 * names that did not resolve.
 */
export function denialNotes({ denials }: Properties, calls: readonly CallRecord[] = []): string[] {
  // Omit refused add-ons that a working program did not need: many packages try one while they load, and then do
  // without it.
  const isWorking = calls.some(({ isOk }) => isOk);
  const isTried = (denial: Denial): boolean =>
    isWorking && denial.refusal?.isOfAddOn === true && isDispensable(denial, calls);
  const relevant = [...denials.values()].filter((denial) => !isTried(denial));
  const distinct = (kind: string): string[] => [
    ...new Set(relevant.filter((denial) => denial.kind === kind).map(({ what }) => what)),
  ];
  const refused = distinct("refused");
  const names = distinct("unresolved");
  const more = (all: readonly string[]): number => all.length - SHOWN_MAX;
  const list = `${names
    .slice(0, SHOWN_MAX)
    .map((name) => showValue(name))
    .join(", ")}${more(names) > 0 ? ` and ${more(names)} more` : ""}`;
  return [
    ...(names.length === 0 ? [] : [`${list} did not resolve: use the name of a host, or the guest's option dns.`]),
    ...refused.slice(0, SHOWN_MAX),
    ...(more(refused) > 0 ? [`${more(refused)} more add-ons or APIs were refused.`] : []),
  ];
}

/**
 * Returns why the run is unknown, if a guest ended because the simulator refused an add-on or API: it did not catch
 * that error, or exited in the same event. A crash with another error stays a failure, because many packages catch the
 * refusal of an add-on, and work without it.
 */
export function endedByRefusal({ denials, uncaught, violations }: Properties): Undecided | undefined {
  const [violation] = violations;
  for (const { refusal, what, host, eventIndex, firstUs } of [...denials.values()].toReversed()) {
    if (refusal === undefined) continue;
    // Also match by text, because a package may copy the refusal's message into its own error, without a `cause`.
    const hasCrashed = uncaught.some(
      (it) => it.host === host && (refusal.isUncaught === true || it.error.includes(what)),
    );
    const hasExited =
      violation?.property === "guest-runs" && violation.host === host && violation.eventIndex === eventIndex;
    if (!hasExited && !(hasCrashed && violation === undefined)) continue;
    const ending = `the program on ${host} ended${hasExited ? `: ${String(violation.details)}` : "."}`;
    return { ...unsupported(refusal, ending), sinceUs: firstUs };
  }
  return undefined;
}

/** The calls and exits of a simulated run, from which to decide whether a refused add-on or API caused a failure. */
export type RunActivity = {
  readonly calls: readonly CallRecord[];
  readonly exits: readonly Exit[];
  /** The names of the liveness conditions that had to become true before a deadline. */
  readonly conditions: readonly string[];
  /**
   * For each property that blames certain calls: one list per call, with the add-ons and APIs that were refused during
   * it.
   */
  readonly refusalsInBlamed: { readonly [property: string]: readonly (readonly string[])[] };
};

/**
 * Returns why the run is unknown, if refused add-ons or APIs explain every property in `failed`. Frameworks often turn
 * such a refusal into a status 500 or an exit, instead of an uncaught error.
 */
export function stalledByRefusal(
  { denials }: Properties,
  { calls, exits, conditions, refusalsInBlamed }: RunActivity,
  failed: readonly string[],
): Undecided | undefined {
  const refused = [...denials.values()]
    .filter(({ kind, refusal }) => kind === "refused" && refusal !== undefined)
    .sort((x, y) => y.eventIndex - x.eventIndex);
  const endsEachBoot = ({ host, firstUs, lastUs }: Denial): boolean =>
    [firstUs, lastUs].every((atUs) => exits.some((exit) => exit.host === host && exit.timeUs === atUs));
  const fatal = failed.includes(CRASH_LOOP_PROPERTY) ? refused.find(endsEachBoot) : undefined;
  const needed = refused.filter((denial) => !isDispensable(denial, calls));
  const hasOpenCalls = failed.some((name) => name !== CRASH_LOOP_PROPERTY);
  const stalling = fatal ?? needed.find((denial) => hasOpenCalls && blocksCalls(denial, calls));
  const causeOf = (property: string): Denial | undefined => {
    if (!Object.hasOwn(refusalsInBlamed, property))
      return PROGRESS.includes(property) || conditions.includes(property) ? stalling : undefined;
    const causes = refusalsInBlamed[property]!.map((during) => needed.find(({ what }) => during.includes(what)));
    return causes.includes(undefined) ? undefined : causes[0];
  };
  const causes = failed.map(causeOf);
  const [first] = causes;
  if (first?.refusal === undefined || causes.includes(undefined)) return undefined;
  const consequence = first === fatal ? "ended" : "used it during calls that never completed";
  return unsupported(first.refusal, `the program on ${first.host} ${consequence}.`);
}

function callsOpenAt(calls: readonly CallRecord[], atUs: number): CallRecord[] {
  return calls.filter(({ startUs, endUs, isOk }) => startUs <= atUs && (isOk === undefined || atUs <= endUs));
}

/** True if the program has shown that it can work without the add-on or API that was refused. */
function isDispensable({ firstUs = 0, lastUs = 0, bootUs = 0 }: Denial, calls: readonly CallRecord[]): boolean {
  // Ignore a refusal that occurs only during start-up. A package repeats such a probe at each restart, whichever calls
  // are open then.
  const startLengthUs = Math.max(WORKLOAD_START_US, calls[0]?.startUs ?? 0);
  if (firstUs < startLengthUs && lastUs - bootUs < startLengthUs) return true;
  const earliest = callsOpenAt(calls, firstUs);
  return earliest.length > 0 && earliest.every(({ isOk }) => isOk);
}

/**
 * True if an add-on or API was refused during a call that did not succeed, and some client has made no progress since.
 */
function blocksCalls({ firstUs = 0, lastUs = 0 }: Denial, calls: readonly CallRecord[]): boolean {
  const affected = callsOpenAt(calls, lastUs).flatMap(({ isOk, operation }) => (isOk ? [] : operation.f));
  if (affected.length === 0) return false;
  const lastCalls = new Map(calls.map((call) => [call.operation.process, call]));
  return [...lastCalls.values()].some(({ isOk, operation: { process, f } }) => {
    // For another function, look back to the first refusal: a program that caches the rejected promise fails other
    // operations from then on.
    const sinceUs = affected.includes(f) ? lastUs : firstUs;
    const later = calls.filter(({ startUs, operation }) => startUs > sinceUs && operation.process === process);
    return !isOk && !later.some((call) => call.isOk && call.operation.f === f);
  });
}

function unsupported({ cause, advice }: Refusal, consequence: string): Undecided {
  const remedy = advice.charAt(0).toUpperCase() + advice.slice(1);
  return { property: UNSUPPORTED_PROPERTY, cause: `${cause}, and ${consequence}`, remedy };
}
