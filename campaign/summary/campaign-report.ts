/** What a campaign came to: its document and its exit code. */
import { assertInvariant } from "../../sim/invariant.ts";
import { EXIT, exitOfVerdict, worstExit } from "../../runtime/errors.ts";
import { toolVersion } from "../../runtime/version.ts";
import type { Aggregate, CampaignTotals, ScenarioReport } from "./aggregate.ts";
import type { BaselineReport } from "./baseline.ts";
import type { CostReport } from "../costs/conclude.ts";
import type { ControlFinding } from "../failures/control-findings.ts";
import { type CorpusReport, corpusReport, outdatedKnown, uncheckedEntries } from "../corpus/report.ts";
import type { CodeCoverage } from "../coverage/summary.ts";
import { type EpisodesReport, episodesLeftOut, episodesPlanned } from "./episodes.ts";
import { FORMAT_VERSIONS } from "../store/formats.ts";
import type { FailureKindReport } from "../failures/kinds.ts";
import type { Unreached } from "./reachability.ts";
import { gapsOf } from "./gaps.ts";
import { nameOf, type PlannedRun, type RunPlan } from "../runs/run-plan.ts";
import { shownRun } from "../store/run-line.ts";
import type { Task } from "../workers/crew.ts";
import type { Killed } from "../workers/pool.ts";
import { type Share, withHigherShares } from "../corpus/known-shares.ts";

/** The result of a campaign, as stored in report.json. */
export type CampaignReport = {
  readonly tool: "seedbed";
  readonly version: string;
  /** The version of this document's format; absent means 1. */
  readonly format?: number;
  readonly verdict: "held" | "failed" | "unknown";
  readonly base: string | null;
  readonly seeds: string;
  readonly workers: number;
  /** How many runs were executed twice, and how many of them differed. */
  readonly determinism: { readonly checked: number; readonly differed: number };
  /** Reachability properties that no run satisfied. */
  readonly sometimesMissed: readonly string[];
  /** The same properties, with the scenarios that declare them. */
  readonly unreached: readonly Unreached[];
  /** How much new coverage the next run is expected to add (docs/reference/cli.md). */
  readonly newPerRun: number;
  /** Why the runs together tested too little, such as a plan without effect. The verdict is then unknown. */
  readonly vacuous?: readonly string[];
  /** Why some planned runs were not executed; absent if all were. */
  readonly stopped?: StopReason;
  readonly interrupted?: true;
  /** The runs that were killed once, and whose second attempt the interruption prevented. */
  readonly setAside?: readonly string[];
  /** The shards that `merge --partial` did not have, such as "2/4"; absent if it had all. */
  readonly missingShards?: readonly string[];
  /** The failures by scenario and kind, known ones included. Absent in reports of earlier releases. */
  readonly failureKinds?: readonly FailureKindReport[];
  /** The failures that need no fault, or that need the strict disk model; absent if none was found. */
  readonly controlFindings?: readonly ControlFinding[];
  /** Absent in reports of earlier releases. */
  readonly corpus?: CorpusReport;
  /** The scenarios whose aimed runs a range of seeds left out; absent if there are none. */
  readonly aimedSkipped?: readonly string[];
  /** The default number of seeds, if it ended the campaign before its time limit. */
  readonly endedByDefaultSeeds?: number;
  /** With --baseline. */
  readonly baseline?: BaselineReport;
  /** With --baseline: how the costs have changed. */
  readonly costs?: CostReport;
  readonly scenarios: readonly ScenarioReport[];
  readonly totals: CampaignTotals;
  readonly residentMbPeak: number;
  /** With --coverage (docs/campaigns/coverage.md). */
  readonly codeCoverage?: CodeCoverage;
};

/**
 * `time`: --time-limit; `failures`: --bail, --max-failures or a repeated `scenario-error`; `novelty`: --until; `interrupted`: a signal; `shards`:
 * merged while some were missing.
 */
export type StopReason = "time" | "failures" | "novelty" | "interrupted" | "shards";

/** What a choice of runs leaves out that the user may have expected. */
export type LeftOut = {
  readonly corpus?: CorpusReport["skipped"];
  /** A sentence for each file of the corpus that belongs to no scenario. */
  readonly orphans?: readonly string[];
  readonly moved?: CorpusReport["moved"];
  readonly aimed?: readonly string[];
  /** The settings that `--set` has fixed. Absent for listed seeds, which are not meant to cover any values. */
  readonly fixed?: readonly string[] | undefined;
  /** The number of seeds, if it is the default. */
  readonly defaultSeeds?: number | undefined;
};

export type Conclusion = {
  readonly base: string | null;
  readonly seedsText: string;
  readonly workers: number;
  /** The seeds were asked for one by one. */
  readonly isExact?: boolean | undefined;
  /** Of each scenario one run was promised, and no more. */
  readonly isEndless?: boolean | undefined;
  readonly isPlanGiven?: boolean | undefined;
  readonly earlierEpisodes?: EpisodesReport | undefined;
  readonly leftOut?: LeftOut | undefined;
  /** The entries of the corpus in all shards. */
  readonly corpus?: readonly PlannedRun[];
  readonly timeLimitMs?: number | undefined;
  readonly plan: RunPlan;
  readonly aggregate: Aggregate;
  readonly stopReason: StopReason | null;
  readonly setAside?: readonly (Task & { readonly killed: Killed })[];
  readonly lacksShards?: boolean;
  readonly hasMonitors?: boolean;
  readonly hasDesignRules?: boolean;
  readonly validation?: unknown;
  /** The tool itself failed in a run. */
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
    .scenarios(notRun, (name) => episodesPlanned(plan, name))
    .map((each) => withAccount(withoutAdvice(each, plan), conclusion))
    .map((each) => ({ ...each, gaps: gapsOf(each, conclusion) }));
  const stopReason = conclusion.stopReason ?? (scenarios.some((each) => each.hasRepeatedError) ? "failures" : null);
  const totals = aggregate.totals(conclusion.wallMs, missing);
  const { determinism } = aggregate;
  const unreached = aggregate.reachability.missed();
  const isInterrupted = stopReason === "interrupted";
  const objections =
    totals.failed > 0 || isInterrupted
      ? []
      : scenarios.flatMap((each) => [...episodesLeftOut(plan, each), ...(each.account?.objections ?? [])]);
  const { corpus: skipped, orphans = [], moved = [], aimed = [], defaultSeeds } = conclusion.leftOut ?? {};
  const inOtherShards = (conclusion.corpus?.length ?? 0) - plan.corpusLength;
  // Without its monitors or its specification, an entry may only look fixed, or its property gone.
  const hasAllMonitors = conclusion.hasMonitors !== false && conclusion.hasDesignRules !== false;
  const checksAll = hasAllMonitors && conclusion.validation !== "none";
  const corpus = {
    ...corpusReport(aggregate.corpusLines, skipped, hasAllMonitors ? conclusion.corpus : []),
    ...(inOtherShards > 0 && { inOtherShards }),
    ...(moved.length > 0 && { moved }),
  };
  const outdated = [...uncheckedEntries(corpus), ...(checksAll ? outdatedKnown(corpus) : [])];
  const gaps = scenarios.flatMap(({ gaps }) => gaps.flatMap(({ text, isUnknown }) => (isUnknown ? text : [])));
  const vacuous = [...gaps, ...objections, ...entriesNotRun(conclusion), ...outdated, ...orphans];
  const isEarly = defaultSeeds !== undefined && conclusion.timeLimitMs !== undefined && stopReason === null;
  const isUnsound = determinism.differed > 0 || conclusion.hasBug;
  const setAside = (conclusion.setAside ?? []).map(({ run, killed }) => `${shownRun(nameOf(run))} (${killed.reason})`);
  const isUnknown =
    isUnsound ||
    totals.unknown + setAside.length > 0 ||
    vacuous.length > 0 ||
    isPromiseOpen(conclusion, missing, scenarios);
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
  const marked = withHigherShares(report, "shareAtKeep", (kind) => shareAtKeep(conclusion, kind));
  const exitCode = worstExit(codes);
  const isPass = totals.failed + totals.unknown + determinism.differed === 0 && !isInterrupted;
  assertInvariant(exitCode !== EXIT.held || isPass, "a campaign passes only if no run failed, was unknown or differed");
  return { report: marked, exitCode };
}

/** The highest one, if several entries have the kind. */
function shareAtKeep({ corpus = [] }: Conclusion, row: FailureKindReport): Share | undefined {
  // The share of one former name among several is not comparable.
  const names = [row.kind, ...(row.formerKinds?.length === 1 ? row.formerKinds : [])];
  const shares = corpus.flatMap(({ kept }) =>
    kept?.scenario === row.scenario ? names.flatMap((name) => kept.kept?.shares?.[name] ?? []) : [],
  );
  return shares.sort((x, y) => y.count / y.runs - x.count / x.runs)[0];
}

function entriesNotRun({ plan, aggregate, stopReason, lacksShards }: Conclusion): string[] {
  const count = plan.corpusLength - aggregate.corpusLines.length;
  if (count <= 0 || !(lacksShards || stopReason === "time")) return [];
  const why = lacksShards ? "a shard is missing" : "the time limit came first";
  return [`${count === 1 ? "1 entry" : `${count} entries`} of the corpus did not run: ${why}`];
}

/** What never happened is advice to the author of a scenario, and a user cannot follow it for a built-in one. */
function withoutAdvice(report: ScenarioReport, { entries }: RunPlan): ScenarioReport {
  const { never, ...rest } = report;
  const isBuiltIn = entries?.some(({ ref }) => ref.name === report.name && ref.file === null) === true;
  return isBuiltIn && never?.monitors === undefined ? rest : report;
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

/**
 * Whether something that was asked for by name was never looked at: a seed, a repro of the corpus, a whole scenario.
 */
function isPromiseOpen({ plan, isExact }: Conclusion, missing: number, scenarios: readonly ScenarioReport[]): boolean {
  if (missing > 0 && isExact === true) return true;
  if (scenarios.reduce((sum, { corpusRuns }) => sum + corpusRuns, 0) < plan.corpusLength) return true;
  return scenarios.some(({ runs, notRun }) => runs === 0 && notRun > 0);
}
