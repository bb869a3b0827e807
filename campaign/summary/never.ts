/** Reports things that happened in no run of a scenario, such as a monitor that never checked anything. */
import { reportedGoals } from "../../run/goals/reached.ts";
import type { Scenario } from "../../run/scenario.ts";
import { coveredSettings } from "../../run/settings.ts";
import type { Gap, ScenarioReport } from "./aggregate.ts";
import type { Conclusion } from "./conclude.ts";
import type { NeverReport } from "./tested.ts";

const FAULTS_NAMED_MAX = 5;

/** Returns a remark for each setting with `isCovered` that has values which no run drew. */
export function undrawnValues(report: ScenarioReport, { leftOut }: Conclusion, scenario?: Scenario): Gap[] {
  const drawn = report.tested?.values;
  const fixed = leftOut?.fixed;
  if (scenario === undefined || drawn === undefined || fixed === undefined || report.failed > 0) return [];
  return coveredSettings(scenario).flatMap(({ name, values }) => {
    const missing = values.filter((value) => drawn[`${name}=${value}`] === undefined);
    if (missing.length === 0 || fixed.includes(name)) return [];
    return { text: `no run of ${report.name} had the setting ${name}=${missing.join(" or ")}`, isUnknown: false };
  });
}

/**
 * Reports the faults of `--plan` that no run injected. If a user's scenario draws its own plan, a fault may be missed
 * by chance, so it is reported only if its trigger never occurred.
 */
export function missedFaults(
  { name, failed, plans: { missed = [] } }: ScenarioReport,
  { isPlanGiven, plan }: Conclusion,
  scenario?: Scenario,
): Gap[] {
  // Report nothing if a run has failed, because a failure may end the run before the fault is due.
  if (failed > 0) return [];
  const isOwn = scenario?.plan !== undefined && plan.entries?.some(({ ref }) => ref.name === name && ref.file !== null);
  const faults = missed.filter(({ code }) => isPlanGiven || (isOwn && code === "point-never-reached"));
  return faults.slice(0, FAULTS_NAMED_MAX).map(({ index, kind, reason }) => ({
    text: `faults[${index}] (${kind}) of the plan was injected in no run of ${name}: ${reason}`,
    isUnknown: true,
  }));
}

export function idleMonitors({ name, failed, never = {} }: ScenarioReport): Gap[] {
  if (never.monitors === undefined || failed > 0) return [];
  const text = `${listed("monitor", never.monitors)} checked nothing in any run of ${name}: ${silence(never)}`;
  return [{ text, isUnknown: true }];
}

/**
 * Sorts the goals that no run reached by their importance. A limitation of Seedbed is not in the table, and follows the
 * goals of the guarantee. A built-in scenario keeps only the goals that more counted seeds can reach, since only its
 * author could follow the other advice. That stays if a monitor checked nothing.
 */
export function withRankedGoals(report: ScenarioReport, { plan, isExact }: Conclusion): ScenarioReport {
  const entry = plan.entries?.find(({ scenario }) => scenario.name === report.name);
  if (entry === undefined || report.never === undefined) return report;
  const {
    never: { leftOut = [], ...others },
    ...rest
  } = { ...report, never: report.never };
  const hasAdvice = entry.ref.file !== null || others.monitors !== undefined;
  const goals = reportedGoals(entry.scenario);
  const open = goals.filter(({ what, settings }) => leftOut.includes(what) && (hasAdvice || (settings && !isExact)));
  const guarantees = open.flatMap(({ what, importance }) => (importance === "guarantee" ? what : []));
  const limits = hasAdvice ? leftOut.filter((text) => !goals.some(({ what }) => what === text)) : [];
  const ranked = [...new Set([...guarantees, ...limits, ...open.map(({ what }) => what)])];
  const never = {
    ...(hasAdvice && others),
    ...(ranked.length > 0 && { leftOut: ranked }),
    ...(guarantees.length > 0 && { guaranteeGaps: guarantees.length }),
  };
  return Object.keys(never).length === 0 ? rest : { ...report, never };
}

/**
 * Adapts a report's advice to `--plan`. A given plan fixes every run's faults and keeps features off, so more seeds
 * help only without it.
 */
export function withPlanAdvice(report: ScenarioReport): ScenarioReport {
  if (report.never === undefined) return report;
  const leftOut = report.never.leftOut?.map((what) => what.replace("(more seeds", "(without --plan: more seeds"));
  return { ...report, never: { ...report.never, ...(leftOut && { leftOut }), isPlanGiven: true } };
}

/**
 * Returns remarks about silent channels, connections that never broke and clients that no fault hit. They name no
 * scenario, so that the summary can print each once.
 */
export function neverSentences({ failed, never = {} }: Pick<ScenarioReport, "failed" | "never">): string[] {
  if (failed > 0) return [];
  const toBreak = `"reset" in ${never.isPlanGiven ? "the plan" : "faults.kinds"} tests reconnection`;
  const toHit = never.isPlanGiven
    ? "give one a fault in the plan"
    : "faults.clientKinds, or a workload's faults.participants";
  return [
    ...(never.channels && !never.monitors ? [silence(never)] : []),
    ...(never.connectionBroke ? [`no connection broke (${toBreak})`] : []),
    ...(never.clientWasHit ? [`no client was hit (${toHit})`] : []),
  ];
}

function silence({ channels, notes = [] }: NeverReport): string {
  const cause = channels && `nothing was published on ${listed("channel", channels)}`;
  return [cause ?? 'if that is expected, add "monitors: NAME" to acceptedGaps', ...notes].join("\n  note: ");
}

function listed(noun: string, names: readonly string[]): string {
  return `the ${noun}${names.length === 1 ? "" : "s"} ${names.map((name) => JSON.stringify(name)).join(", ")}`;
}
