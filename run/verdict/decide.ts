/**
 * Decides the verdict of a run. Each property is valid, invalid or unknown. The run has failed if any property is
 * invalid, is unknown if any is unknown, and otherwise has held. A run that tested too little is unknown too.
 */
import { isDeparture, thin, type Verdict, withDefaults } from "../../checkers/verdict.ts";
import { noWriteReason, writesOf } from "../../checkers/writes.ts";
import { reportSharedFunctions } from "../../runtime/engine/event-hooks.ts";
import type { Undecided } from "../../runtime/engine/undecided.ts";
import { shortfallsOf } from "../clients/catch-up.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../checks.ts";
import { type Checkable, checkHistory } from "./check-history.ts";
import { claims, type NamedVerdict, UNCAUGHT_PROPERTY } from "./claims.ts";
import { type RunActivity, denialNotes, endedByRefusal, NOTE, stalledByRefusal } from "./denials.ts";
import { withErrors } from "./errors.ts";
import { measure } from "./measure.ts";
import { isGiven } from "../definition/optional-parts.ts";
import { LEAK_PROPERTY } from "../leaks.ts";
import type { RunEnd } from "../scenario.ts";
import { assertInvariant } from "../../sim/invariant.ts";
import type { Properties } from "../../sim/properties.ts";
import type { FaultWindow, PropertyResult, RunVerdict, Thrown } from "../result.ts";
import type { Stuck } from "../stuck/stuck.ts";
import { catching, type RunError } from "./run-error.ts";
import { type RunValidation, SPECIFICATION_PROPERTY } from "../specification/validation.ts";

/** The name of the property that is unknown if no fault of a given plan was injected. */
export const PLAN_PROPERTY = "plan-struck";

export type Decision = {
  readonly verdict: RunVerdict;
  readonly properties: readonly PropertyResult[];
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  readonly counts: { readonly [name: string]: number };
  readonly sometimes: { readonly [name: string]: boolean };
};

/** Everything that a run's verdict depends on. Both simulated and live runs provide it. */
type Evidence = Checkable & {
  /** The assertions and uncaught errors of the system's programs. */
  readonly properties: Properties;
  /** True if the run has continued after an uncaught error. */
  readonly hasOutlivedError?: boolean;
  /** The verdict of the operations that had to succeed after healing, or null if the run did not get that far. */
  readonly liveness: Verdict | null;
  /** The verdict of each condition that had a deadline. */
  readonly eventually: readonly Verdict[];
  /** The verdicts on a live run's recovery after healing: the nodes' health, liveness and the final reads. */
  readonly recovery?: readonly Verdict[];
  /** The limits, such as `eventsMax`, that the run has exceeded. Each makes it fail. */
  readonly bounds: readonly { readonly name: string; readonly reason: string }[];
  readonly windows: readonly FaultWindow[];
  readonly validation: RunValidation | null;
  readonly isSpecificationAlone: boolean;
  /** The error that ended the run, or null. After such an error the history is incomplete, so no check runs. */
  readonly runError: RunError | null;
  /** Why the given plan injected no fault, or null. */
  readonly idlePlan: string | null;
  /** Unknown verdicts from extensions whose feature the run did not test. They count only if no property has failed. */
  readonly untested?: readonly Verdict[];
  /** If true, this run needs a successful write to pass. A campaign instead requires one in any of its runs. */
  readonly mustWrite?: boolean;
  /** If nothing fails, only this property is reported. Null reports all properties. */
  readonly soleProperty: string | null;
  /** The errors that clients threw. They may explain why too few operations completed. */
  readonly thrown: readonly Thrown[];
  /** Further notes that may explain a failed or unknown run. */
  readonly notes?: readonly string[];
  /** The findings about programs that cannot restart, and about loops that never wait. */
  readonly stuck?: readonly Stuck[];
  /** The calls and exits of the run, for deciding whether a refused API caused a failure. Absent in a live run. */
  readonly activity?: RunActivity;
  /** The reason why the run can get no verdict, if any. The run is then unknown, unless it had failed before. */
  readonly undecided?: Undecided | undefined;
};

export function decideVerdict(evidence: Evidence): Decision {
  const { history, watch, context } = evidence;

  // Collect the verdict of each property, and the statistics. A function of the scenario that throws fails the run.
  const runErrors: RunError[] = evidence.runError === null ? [] : [evidence.runError];
  const named: NamedVerdict[] = evidence.isSpecificationAlone ? [] : collectVerdicts(evidence, runErrors);
  if (evidence.validation !== null && evidence.runError === null)
    named.push({ name: SPECIFICATION_PROPERTY, verdict: evidence.validation.verdict(), monitor: true });
  const measured = measure(history, evidence.windows, context.clients.length);
  const own = evidence.runError === null ? catching(runErrors, () => watch.counts?.() ?? {}) : {};
  const counts = { ...measured, ...own };
  const reached = evidence.runError === null ? catching(runErrors, () => watch.sometimes?.(endOf(evidence))) : {};
  const sometimes = { ...Object.fromEntries(evidence.properties.sometimes), ...reached };
  // List errors and stuck programs first, because they usually cause the other failures.
  named.unshift(...runErrors.map(verdictOfError), ...stuckVerdicts(evidence, "invalid"));
  named.sort((x, y) => departureUs(x) - departureUs(y));

  // Report unknown instead of a failure if the simulator was unable to run the system faithfully.
  const { soleProperty } = evidence;
  const failed = named.flatMap(({ name, verdict }) => (verdict.kind === "invalid" ? name : []));
  const hasFailed = failed.length > 0;
  const refusal = runErrors.length === 0 ? refusalBehind(evidence, failed) : undefined;
  const undecided = evidence.undecided ?? refusal ?? reportSharedFunctions(evidence.properties, hasFailed);
  if (undecided !== undefined) {
    const { property: name, cause, remedy } = undecided;
    const earlier = named.filter(({ verdict }) => violationUs(verdict, evidence) < (undecided.sinceUs ?? 0));
    if (earlier.length > 0) return { ...combineVerdicts(earlier), counts, sometimes };
    const verdict = unknownVerdict(name, history.length, `${cause}\n${remedy}`);
    return { ...combineVerdicts([{ name, verdict, monitor: false }]), counts, sometimes };
  }

  // A run without a failure passes only if it has tested enough, unless only one property was requested.
  if (soleProperty !== null && !hasFailed)
    return { ...combineVerdicts([soleVerdict(named, soleProperty)]), counts, sometimes };
  const little = evidence.isSpecificationAlone ? null : tooLittle(evidence, named, counts["completed"]!);
  if (!hasFailed) {
    // List the verdicts on stuck programs and too little testing first, because they explain why the checks are
    // unknown.
    named.unshift(
      ...stuckVerdicts(evidence, "unknown"),
      ...(little === null ? [] : [little]),
      ...vacuityVerdicts(evidence, named),
    );
  }
  const stuckNotes = (evidence.stuck ?? []).flatMap((each) => [...each.notes, ...(each.refusals ?? [])]);
  const notes = [
    ...denialNotes(evidence.properties, hasFailed ? evidence.activity?.calls : []),
    ...stuckNotes,
    ...(evidence.notes ?? []),
  ];
  return { ...withNotes(combineVerdicts(named), notes), counts, sometimes };
}

/** The sort key that puts broken design rules (checkers/design-rule.ts) last, in the order of their times. */
function departureUs({ verdict }: NamedVerdict): number {
  return verdict.kind === "invalid" && isDeparture(verdict) ? (verdict.evidence.timeUs ?? Number.MAX_VALUE) : -1;
}

/**
 * Returns the virtual time by which a safety property had been violated. Returns Infinity if the verdict is no safety
 * violation, or if the time is unknown.
 */
function violationUs(verdict: Verdict, { history }: Evidence): number {
  if (verdict.kind !== "invalid" || verdict.evidence.sort === "liveness") return Infinity;
  const { timeUs, entry = -1, proof } = verdict.evidence;
  const last = Math.max(entry, ...proof.map((each) => (each.isPending ? each.call : each.return)));
  return timeUs ?? history.find(({ index }) => index === last)?.timeUs ?? Infinity;
}

/** Returns why the run is unknown, if its failures come from an API or an add-on that cannot be simulated. */
function refusalBehind({ properties, activity }: Evidence, failed: readonly string[]): Undecided | undefined {
  return endedByRefusal(properties) ?? (activity && stalledByRefusal(properties, activity, failed));
}

function stuckVerdicts({ stuck = [] }: Evidence, kind: Verdict["kind"]): NamedVerdict[] {
  return stuck.flatMap(({ verdict }) => (verdict?.kind === kind ? endVerdict(verdict, false) : []));
}

/**
 * Adds the notes to the reason of the first property that decides the verdict. Its evidence is not changed, because a
 * campaign groups failures by their evidence.
 */
function withNotes<T extends Pick<Decision, "verdict" | "properties">>(judged: T, notes: readonly string[]): T {
  const deciding = judged.properties.find(
    ({ verdict }) => verdict === (judged.verdict === "failed" ? "invalid" : "unknown"),
  );
  if (deciding === undefined) return judged;
  const added = notes.filter((note) => !deciding.reason.includes(note)).map((note) => NOTE + note);
  const noted = { ...deciding, reason: [deciding.reason, ...added].join("\n") };
  return { ...judged, properties: judged.properties.map((each) => (each === deciding ? noted : each)) };
}

function endOf({ history, windows }: Evidence): RunEnd {
  return { history: [...history], faultWindows: windows };
}

function combineVerdicts(named: readonly NamedVerdict[]): Omit<Decision, "counts" | "sometimes"> {
  assertInvariant(named.length > 0, "no run is judged without a property");
  return {
    verdict: worst(named),
    properties: named.map(({ name, verdict, monitor }) => ({
      name,
      verdict: verdict.kind,
      reason: reasonOf(verdict),
      monitor,
      ...(verdict.kind === "invalid" && verdict.evidence.place !== undefined && { place: verdict.evidence.place }),
    })),
    verdicts: named.map(({ name, verdict }) => ({ name, verdict: withDefaults(verdict, { sort: "safety" }) })),
  };
}

/**
 * Returns the verdict of the property `name`, or a valid verdict if it is absent: assertions and uncaught errors are
 * listed only if they fail.
 */
function soleVerdict(named: readonly NamedVerdict[], name: string): NamedVerdict {
  return named.find((each) => each.name === name) ?? { name, verdict: validVerdict(name, 0), monitor: true };
}

function verdictOfError({ property, lines, place }: RunError): NamedVerdict {
  const evidence = { property, lines, proof: [], ...(place !== undefined && { place }) };
  const verdict = withErrors({ kind: "invalid", checker: property, operations: 0, evidence }, lines.slice(0, 1));
  return { name: property, verdict, monitor: false };
}

/** Returns an unknown verdict for each way in which a pass would prove nothing, such as having no property at all. */
function vacuityVerdicts(evidence: Evidence, named: readonly NamedVerdict[]): NamedVerdict[] {
  const { idlePlan, history, scenario, mustWrite, thrown } = evidence;
  const unwritten = mustWrite === true ? noWriteReason(writesOf(history, scenario.floors?.writes)) : null;
  const unknown = (name: string, reason: string): NamedVerdict => ({
    name,
    verdict: unknownVerdict(name, history.length, reason),
    monitor: false,
  });
  return [
    ...(named.length === 0
      ? [unknown("something-judged", "nothing was checked: the scenario has no checks, and no monitor was enabled")]
      : []),
    ...(unwritten === null ? [] : [unknown("write-succeeded", unwritten + firstThrown(thrown))]),
    ...(idlePlan === null ? [] : [unknown(PLAN_PROPERTY, idlePlan)]),
    ...(evidence.untested ?? []).map((verdict) => ({ name: verdict.checker, verdict, monitor: false })),
  ];
}

/**
 * Returns an unknown verdict if the run has completed fewer operations than the scenario's floor. Without a workload,
 * the records that monitors checked and the conditions that came true count as operations.
 */
function tooLittle(evidence: Evidence, named: readonly NamedVerdict[], completed: number): NamedVerdict | null {
  const { scenario } = evidence;
  // The check for leaks does not count, because a system that does nothing passes it.
  const eventually = evidence.eventually.filter(({ checker }) => checker !== LEAK_PROPERTY);
  if (isGiven(scenario.operations)) return tooFewOperations(evidence, completed);
  const monitors = named.filter(({ monitor }) => monitor);
  const judged = monitors.reduce((sum, { verdict }) => sum + verdict.operations, completed + eventually.length);
  const floor = scenario.floors?.operationsMin ?? 1;
  if (named.length === 0 || judged >= floor) return null;
  const name = "enough-operations";
  const reason = `the scenario has no operations, and its monitors checked ${judged === 0 ? "nothing" : `only ${judged}`}; a pass requires at least ${floor}`;
  return { name, verdict: thin(unknownVerdict(name, judged, reason)), monitor: false };
}

function tooFewOperations({ scenario, history, thrown }: Evidence, total: number): NamedVerdict | null {
  const name = "enough-operations";
  const whole = { prefix: "", completed: total, floor: scenario.floors?.operationsMin ?? 1 };
  const { prefix, completed, floor } = shortfallsOf(scenario.floors, history)[0] ?? whole;
  if (completed >= floor) return null;
  const reason = `only ${completed} ${prefix && `${prefix}* `}operation${completed === 1 ? "" : "s"} completed; a pass requires at least ${floor}${firstThrown(thrown)}`;
  return { name, verdict: thin(unknownVerdict(name, completed, reason)), monitor: false };
}

function firstThrown([first]: readonly Thrown[]): string {
  if (first === undefined) return "";
  return `; invoke threw ${first.times === 1 ? "once" : `${first.times} times`} ${first.error}`;
}

/** Runs the checks on the history, and adds the verdicts of the monitors, the assertions and the deadlines. */
function collectVerdicts(evidence: Evidence, runErrors: RunError[]): NamedVerdict[] {
  const { scenario, watch, runError } = evidence;
  const named: NamedVerdict[] = [];
  const checked = runError === null ? checkHistory(evidence) : null;
  if (checked !== null) {
    named.push(...checked.named);
    runErrors.push(...checked.runErrors);
    for (const monitor of watch.monitors ?? []) {
      const verdict = catching(runErrors, () => monitor.verdict(endOf(evidence)));
      if (verdict !== null) named.push(endVerdict(verdict, true, monitor.name));
    }
  }
  named.push(...claims(evidence.properties, scenario));
  if (evidence.liveness !== null) named.push(endVerdict(evidence.liveness, false));
  for (const verdict of evidence.recovery ?? []) named.push(endVerdict(verdict, false));
  for (const verdict of evidence.eventually) named.push(endVerdict(verdict, true));
  for (const { name, reason } of evidence.bounds) named.push(endVerdict(invalidVerdict(name, 0, [reason]), false));
  for (const name of checked?.skipped ?? [])
    named.push({ name, verdict: unknownVerdict(name, 0, "the final operations did not complete"), monitor: false });
  return evidence.hasOutlivedError === true ? withUncaughtDemoted(named) : named;
}

/**
 * Ranks the uncaught errors of a run that has continued after them behind its failed checks and monitors. Reports
 * describe and shrink the leading failure, and the kind of an uncaught error already says what was thrown, and where.
 */
function withUncaughtDemoted(named: readonly NamedVerdict[]): NamedVerdict[] {
  const hasOther = named.some(({ name, verdict }) => name !== UNCAUGHT_PROPERTY && verdict.kind === "invalid");
  return named.map((each) => (hasOther && each.name === UNCAUGHT_PROPERTY ? { ...each, monitor: false } : each));
}

/**
 * Attaches a property name to a verdict from the end of a run. A violation with no time or operation in its evidence is
 * classified as a liveness failure.
 */
function endVerdict(verdict: Verdict, monitor: boolean, name: string = verdict.checker): NamedVerdict {
  const evidence = verdict.kind === "invalid" ? verdict.evidence : undefined;
  const moment = evidence?.timeUs ?? evidence?.entry ?? evidence?.proof[0];
  return { name, verdict: moment === undefined ? withDefaults(verdict, { sort: "liveness" }) : verdict, monitor };
}

function reasonOf(verdict: Verdict): string {
  if (verdict.kind === "valid") return "";
  return verdict.kind === "unknown" ? verdict.reason : verdict.evidence.lines.join("\n");
}

function worst(named: readonly NamedVerdict[]): RunVerdict {
  if (named.some(({ verdict }) => verdict.kind === "invalid")) return "failed";
  return named.some(({ verdict }) => verdict.kind === "unknown") ? "unknown" : "held";
}
