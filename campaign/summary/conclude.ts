/** Computes the report and the exit code of a finished campaign. */
import { assertInvariant } from "../../sim/invariant.ts";
import { namedKindsOf } from "../../run/definition/fault-policy.ts";
import { EXIT, exitOfVerdict, worstExit } from "../../runtime/command/errors.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import type { Aggregate, ScenarioReport } from "./aggregate.ts";
import { corpusReport, outdatedKnown, uncheckedEntries } from "../corpus/report.ts";
import { type EpisodesReport, episodesLeftOut, episodesPlanned } from "./episodes.ts";
import { FORMAT_VERSIONS } from "../store/formats.ts";
import type { FailureKindReport } from "../failures/kinds.ts";
import { gapsOf } from "./gaps.ts";
import { withPlanAdvice, withRankedGoals } from "./never.ts";
import { nameOf, type PlannedRun, type RunPlan } from "../runs/run-plan.ts";
import { shownRun } from "../store/run-line.ts";
import type { Task } from "../workers/executor.ts";
import type { Killed } from "../workers/pool.ts";
import { type Share, withHigherShares } from "../corpus/known-shares.ts";
import { withoutRepeatedFailures } from "./repeated-failures.ts";
import type { CampaignReport, LeftOut, StopReason } from "./campaign-report.ts";
import { forPlans } from "../runs/chosen-kinds.ts";

export type Conclusion = {
  readonly base: string | null;
  readonly seedsText: string;
  readonly workers: number;
  /** True if the user asked for specific seeds, all of which must run for the campaign to pass. */
  readonly isExact?: boolean | undefined;
  /** True if the number of seeds is unlimited. Only one run per scenario is then required. */
  readonly isEndless?: boolean | undefined;
  readonly isPlanGiven?: boolean | undefined;
  readonly earlierEpisodes?: EpisodesReport | undefined;
  readonly leftOut?: LeftOut | undefined;
  /** The runs of all corpus entries, including those of other shards. */
  readonly corpus?: readonly PlannedRun[];
  readonly timeLimitMs?: number | undefined;
  readonly plan: RunPlan;
  readonly aggregate: Aggregate;
  readonly stopReason: StopReason | null;
  readonly setAside?: readonly (Task & { readonly killed: Killed })[];
  readonly lacksShards?: boolean;
  readonly hasMonitors?: boolean;
  readonly hasDesignRules?: boolean | undefined;
  readonly validation?: unknown;
  /** True if every run had to be repeated (`--verify-determinism`). */
  readonly isVerifyingAll?: boolean | undefined;
  /** True if some run ended with an internal error of Seedbed. */
  readonly hasBug: boolean;
  readonly wallMs: number;
  readonly residentBytesPeak: number;
};

export function conclude(conclusion: Conclusion): { report: CampaignReport; exitCode: number } {
  const { plan, aggregate, isEndless = false } = conclusion;
  const notRun = new Map<string, number>();
  for (const [name, planned] of plan.counts) {
    const done = aggregate.done(name) - aggregate.addedRuns(name);
    notRun.set(name, Math.max(0, (isEndless ? 1 : planned) - done));
  }
  const missing = [...notRun.values()].reduce((sum, count) => sum + count, 0);
  const scenarios = aggregate
    .scenarios(notRun, (name) => episodesPlanned(plan, name), isEndless)
    .map((each) => withAccount(withRankedGoals(each, conclusion), conclusion))
    .map((each) => withDeclared(each, plan))
    .map((each) => (conclusion.isPlanGiven ? withPlanAdvice(each) : each))
    .map((each) => ({ ...each, gaps: gapsOf(each, conclusion) }));
  const stopReason = conclusion.stopReason ?? (scenarios.some((each) => each.hasRepeatedError) ? "failures" : null);
  const totals = aggregate.totals(conclusion.wallMs, missing);
  const { determinism } = aggregate;
  const unreached = aggregate.reachability.missed();
  const isInterrupted = stopReason === "interrupted";
  const objections =
    totals.failed > 0
      ? []
      : scenarios.flatMap((each) => [...episodesLeftOut(plan, each), ...(each.account?.objections ?? [])]);
  const { corpus: skipped, orphans = [], moved = [], aimed = [], defaultSeeds } = conclusion.leftOut ?? {};
  const inOtherShards = (conclusion.corpus?.length ?? 0) - plan.corpusLength;
  // With monitors or validation turned off, a corpus entry may wrongly seem fixed, or its property removed.
  const hasAllMonitors = conclusion.hasMonitors !== false && conclusion.hasDesignRules !== false;
  const checksAll = hasAllMonitors && conclusion.validation !== "none";
  const corpus = {
    ...corpusReport(aggregate.corpusLines, skipped, hasAllMonitors ? conclusion.corpus : []),
    ...(inOtherShards > 0 && { inOtherShards }),
    ...(moved.length > 0 && { moved }),
  };
  const outdated = [...uncheckedEntries(corpus), ...(checksAll ? outdatedKnown(corpus) : [])];
  const gaps = scenarios.flatMap(({ gaps }) => gaps.flatMap(({ text, isUnknown }) => (isUnknown ? text : [])));
  // After an interruption, the objections still prevent a pass, but are not shown: their advice assumes that all runs
  // took place.
  const undone = isInterrupted ? runsNotRepeated(conclusion, totals.runs) : objections;
  const vacuous = [...gaps, ...undone, ...entriesNotRun(conclusion), ...outdated, ...orphans];
  const isEarly = defaultSeeds !== undefined && conclusion.timeLimitMs !== undefined && stopReason === null;
  const isUnsound = determinism.differed > 0 || conclusion.hasBug;
  const setAside = (conclusion.setAside ?? []).map(({ run, killed }) => `${shownRun(nameOf(run))} (${killed.reason})`);
  const isUnknown =
    isUnsound ||
    totals.unknown + setAside.length > 0 ||
    vacuous.length + objections.length > 0 ||
    lacksRequestedRuns(conclusion, missing, scenarios);
  const verdict = totals.failed > 0 ? "failed" : isUnknown ? "unknown" : "held";
  const report: CampaignReport = {
    tool: "seedbed",
    version: toolVersion(),
    format: FORMAT_VERSIONS.report,
    verdict,
    base: conclusion.base,
    seeds: conclusion.seedsText,
    workers: conclusion.workers,
    determinism: { checked: determinism.checked, differed: determinism.differed },
    sometimesMissed: [...new Set(unreached.map(({ name }) => name))],
    unreached,
    newPerRun: aggregate.newPerRun(),
    ...(vacuous.length === 0 ? {} : { vacuous }),
    ...((missing > 0 || isEndless) && stopReason !== null ? { stopped: stopReason } : {}),
    ...(isInterrupted ? { interrupted: true as const } : {}),
    ...(setAside.length > 0 && { setAside }),
    failureKinds: aggregate.failureKinds(),
    corpus,
    ...(aimed.length === 0 ? {} : { aimedSkipped: aimed }),
    ...(isEarly ? { endedByDefaultSeeds: defaultSeeds } : {}),
    scenarios,
    totals,
    residentMbPeak: Math.round(conclusion.residentBytesPeak / 1048576),
  };
  const codes: number[] = [exitOfVerdict(verdict)];
  if (isInterrupted) codes.push(EXIT.interrupted);
  if (conclusion.hasBug) codes.push(EXIT.internal);
  if (corpus.refused.length > 0) codes.push(EXIT.usage);
  if (determinism.differed > 0) codes.push(EXIT.nondeterminism);
  if (scenarios.every(({ runs, corpusRuns }) => runs + corpusRuns === 0) && !isInterrupted)
    codes.push(EXIT.nothingMatched);
  const marked = withHigherShares(withoutRepeatedFailures(report), "shareAtKeep", (kind) =>
    shareAtKeep(conclusion, kind),
  );
  const exitCode = worstExit(codes);
  const isPass = totals.failed + totals.unknown + determinism.differed === 0 && !isInterrupted;
  assertInvariant(exitCode !== EXIT.held || isPass, "a campaign passes only if no run failed, was unknown or differed");
  return { report: marked, exitCode };
}

/**
 * Returns how often a known failure occurred when it was kept. If several corpus entries have its kind, returns the
 * highest rate.
 */
function shareAtKeep({ corpus = [] }: Conclusion, row: FailureKindReport): Share | undefined {
  // Use a former name only if there is just one. The rate of one among several is not comparable with their total.
  const names = [row.kind, ...(row.formerKinds?.length === 1 ? row.formerKinds : [])];
  const shares = corpus.flatMap(({ kept }) =>
    kept?.scenario === row.scenario ? names.flatMap((name) => kept.kept?.shares?.[name] ?? []) : [],
  );
  return shares.sort((x, y) => y.count / y.runs - x.count / x.runs)[0];
}

/** Returns a message if an interrupted campaign had to repeat all of its `runs`, and has repeated fewer. */
function runsNotRepeated({ isVerifyingAll, aggregate }: Conclusion, runs: number): string[] {
  if (isVerifyingAll !== true || aggregate.determinism.checked >= runs) return [];
  return ["--verify-determinism did not repeat every run, because the campaign was interrupted"];
}

function entriesNotRun({ plan, aggregate, stopReason, lacksShards }: Conclusion): string[] {
  const count = plan.corpusLength - aggregate.corpusLines.length;
  if (count <= 0 || !(lacksShards || stopReason === "time")) return [];
  const why = lacksShards ? "a shard is missing" : "the time limit came first";
  return [`${count === 1 ? "1 entry" : `${count} entries`} of the corpus did not run: ${why}`];
}

/**
 * Adds to the report the scenario's description, the fault kinds that the scenario allows, and the fault kinds that the
 * user has explicitly listed in the workload's `faults`.
 */
function withDeclared(report: ScenarioReport, { entries }: RunPlan): ScenarioReport {
  const entry = entries?.find(({ scenario }) => scenario.name === report.name);
  const { faults, title: description } = entry === undefined ? {} : forPlans(entry);
  if (faults === undefined) return report;
  const allowedKinds = [...new Set([...faults.kinds, ...(faults.clientKinds ?? [])])];
  const declared = { ...report, ...(description && { description }), allowedKinds };
  if (faults.impliedKinds === undefined) return declared;
  const requestedKinds = [...new Set([...namedKindsOf(faults, "nodes"), ...namedKindsOf(faults, "clients")])];
  return requestedKinds.length === 0 ? declared : { ...declared, requestedKinds };
}

function withAccount(report: ScenarioReport, { plan, earlierEpisodes }: Conclusion): ScenarioReport {
  const { service } = plan.entries?.find(({ scenario }) => scenario.name === report.name)?.scenario ?? {};
  if (service?.verdictOf === undefined || report.runs + report.corpusRuns === 0) return report;
  const account = service.verdictOf({
    episodes: earlierEpisodes ?? report.episodes,
    plansAllEpisodes:
      earlierEpisodes !== undefined || episodesPlanned(plan, report.name) === (service.episodes?.count ?? 0),
    hasRandomRuns: report.runs > (report.episodes?.runs ?? 0),
  });
  return account.routes.length === 0 && !account.objections?.length ? report : { ...report, account };
}

/** Returns true if something explicitly requested did not run: a specific seed, a corpus entry, or a whole scenario. */
function lacksRequestedRuns(
  { plan, isExact }: Conclusion,
  missing: number,
  scenarios: readonly ScenarioReport[],
): boolean {
  if (missing > 0 && isExact === true) return true;
  if (scenarios.reduce((sum, { corpusRuns }) => sum + corpusRuns, 0) < plan.corpusLength) return true;
  return scenarios.some(({ runs, baselineRuns = 0, notRun }) => runs === baselineRuns && notRun > 0);
}
