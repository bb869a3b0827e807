/**
 * A campaign from start to end: choose the runs, open or resume the store, run, write the report, shrink the failures.
 * It prints nothing and handles no process signal: the caller passes an AbortSignal and receives events.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { RealTimeOptions } from "../run/real-time.ts";
import { EXIT, worstExit } from "../runtime/command/errors.ts";
import { Aggregate } from "./summary/aggregate.ts";
import { Campaign } from "./campaign.ts";
import type { CampaignEvent, ConductedOptions, RunningOptions } from "./campaign-options.ts";
import type { CampaignReport } from "./summary/campaign-report.ts";
import type { Cataloged, ScenarioRef } from "./catalog.ts";
import { type ChosenRuns, chooseRuns, type RunChoice } from "./runs/choose.ts";
import { chooseLastFailed } from "./runs/choose-failed.ts";
import { type CostRequest, concludeCosts } from "./costs/conclude.ts";
import { Controls } from "./failures/controls.ts";
import { Change } from "./coverage/changed/change.ts";
import { Measurement } from "./coverage/measurement.ts";
import type { Coordinator } from "./queue/coordinator.ts";
import { withQueue } from "./queue/with-queue.ts";
import { validationNotices } from "./summary/validation-notices.ts";
import type { FailureKind } from "./failures/kinds.ts";
import { type Elsewhere, Executor } from "./workers/executor.ts";
import { realTimeWorkersOf } from "./workers/real-time.ts";
import { configOf, demandKnownLines, demandSameConfig, demandSameNode } from "./store/resume.ts";
import type { RunLine } from "./store/run-line.ts";
import { withSpareRunner } from "./workers/runner-process.ts";
import { type FailureLimits, isFailureOf, shrinkFailures, type Shrinking } from "./shrink/failures.ts";
import { campaignIn, linkLatest, outputFolder, Store } from "./store/store.ts";
import { COVERAGE_FOLDER } from "./store/store-files.ts";
import { type ReportFiles, storeReport } from "./store/store-report.ts";
import type { StoredFlags } from "./store/stored-campaign.ts";
import { controlsMs, shrinkMs, shrinkReserveMs } from "./runs/time-limit.ts";
import { savedFiles, withPinnedFiles } from "./workers/pinned-files.ts";
import { conclude, type Conclusion } from "./summary/conclude.ts";
import { BaselineRuns } from "./costs/baseline-runs.ts";
import { compareWithBaseline, type Comparison } from "./costs/comparison.ts";
import type { CostReport } from "./costs/cost-report.ts";

export type CampaignRequest = {
  readonly choice: RunChoice;
  /** Run the failures of the latest campaign instead of the seeds of `choice`. */
  readonly isLastFailed?: boolean;
  /** The flags to store in campaign.json. A resumed campaign must have the same flags. */
  readonly flags: StoredFlags;
  /** The folder of a new campaign. Default: a new one under .seedbed/runs, which becomes `latest`. */
  readonly out?: string | undefined;
  /** The folder of an interrupted campaign to resume. */
  readonly resume?: string | undefined;
  /** The address of a Redis server through which remote workers receive the runs. */
  readonly queue?: string | undefined;
  readonly running: RunningOptions;
  readonly realTime?: RealTimeOptions;
  /** Globs of the files whose code coverage is measured. An empty list selects the default files. */
  readonly coverage?: readonly string[] | undefined;
  /** The git commit whose difference to the working tree is tested. An empty string selects the uncommitted changes. */
  readonly changed?: string | undefined;
  /** The limits for shrinking. If absent, failures are not shrunk. */
  readonly shrinking?: ShrinkBudget | undefined;
  readonly reportFiles?: ReportFiles;
  /** Called before the report is stored. Returns the report with the caller's additions. */
  readonly completeReport?: (report: CampaignReport) => CampaignReport;
  readonly costs?: CostRequest;
  /** Stops the runs and the shrinking. The report is still written. */
  readonly signal?: AbortSignal;
  readonly onNotice: (message: string) => void;
  readonly onEvent?: (event: CampaignEvent) => void;
  /** Called when the campaign enters a new phase. The campaign waits for the returned promise. */
  readonly onStep?: (step: CampaignStep) => void | Promise<void>;
  readonly onShrinking?: FailureLimits["onProgress"];
  readonly onShrinkRun?: FailureLimits["onRun"];
};

/** The limits for shrinking. `budgetMs` is shared by all failures, and `attemptsMax` applies to each failure. */
export type ShrinkBudget = Pick<
  FailureLimits,
  "budgetMs" | "firstStepsMs" | "isProcessorTime" | "attemptsMax" | "earlier"
>;

export type CampaignStep =
  /** The store is open, and the first run is about to start. */
  | {
      readonly type: "started";
      readonly folder: string;
      readonly isSimulated: boolean;
      readonly isInTrials: () => boolean;
    }
  /** The runs have ended, and the report is in the store. */
  | { readonly type: "reported"; readonly folder: string; readonly report: CampaignReport }
  | { readonly type: "shrinking" };

export type CampaignResult = Shrinking & {
  readonly exitCode: number;
  /** The campaign's folder, report and scenarios. Absent if there was nothing to run. */
  readonly stored?: {
    readonly folder: string;
    readonly report: CampaignReport;
    readonly scenarios: readonly ScenarioRef[];
  };
};

const NOTHING_MATCHED: CampaignResult = { exitCode: EXIT.nothingMatched, shrunk: [], unshrunk: new Map() };

/**
 * Runs a whole campaign, including its report and shrinking. Throws UsageError for an invalid request, before anything
 * is written.
 */
export function conductCampaign(request: CampaignRequest): Promise<CampaignResult> {
  const isOrdinary = request.queue === undefined && request.coverage === undefined && request.changed === undefined;
  return isOrdinary ? withSpareRunner(() => conduct(request)) : conduct(request);
}

async function conduct(request: CampaignRequest): Promise<CampaignResult> {
  const { resume, onNotice } = request;
  const change = request.changed === undefined ? undefined : new Change(request.changed);
  const choice = { ...request.choice, change };
  const chosen = await (request.isLastFailed === true
    ? chooseLastFailed(choice, onNotice)
    : chooseRuns(choice, resume === undefined ? null : campaignIn(resume).base, onNotice));
  if (chosen.runs.length === 0) {
    onNotice("Nothing matched: there is no scenario or seed to run.");
    return NOTHING_MATCHED;
  }
  const realTimeWorkers = realTimeWorkersOf(request, chosen.selected);
  const refs = chosen.selected.map(({ ref }) => ref);
  const measurement = request.coverage === undefined ? undefined : await Measurement.prepare(request.coverage, refs);
  // The queue is opened first, so that a wrong address leaves no folder behind.
  return withQueue(request.queue, chosen, { ...request.running, notice: onNotice }, async (coordinator) => {
    const opened = openStore(request, chosen);
    try {
      const files = refs.flatMap(({ file }) => file ?? []);
      const work = (): Promise<CampaignResult> =>
        runAndShrink(request, chosen, opened, { coordinator, measurement, change, realTimeWorkers });
      if (chosen.runs.size > 0) return await withPinnedFiles(files, () => change?.withProbes(onNotice, work) ?? work());
      storeReport(opened.store, emptyReport(chosen), request.reportFiles);
      onNotice("Nothing matched: this shard has no runs. Its folder was written, because merge needs it.");
      return NOTHING_MATCHED;
    } finally {
      opened.store.close();
    }
  });
}

type OpenStore = { readonly store: Store; readonly lines: Iterable<RunLine> };

function openStore({ choice, flags, running, out, resume, onNotice }: CampaignRequest, chosen: ChosenRuns): OpenStore {
  if (choice.base !== undefined && chosen.base === null) onNotice("--base has no effect: the seeds are given exactly.");
  const config = { ...configOf(flags, chosen), runMsMax: running.runMsMax };
  if (resume === undefined) return { store: Store.create(outputFolder(out), config), lines: [] };
  if (fs.existsSync(path.join(resume, COVERAGE_FOLDER)))
    onNotice(`${path.join(resume, COVERAGE_FOLDER)} is not updated: it covers only the runs before the interruption.`);
  return Store.resume(resume, onNotice, (stored) => {
    demandSameConfig(stored, config, resume);
    const demandKnown = demandKnownLines(chosen.runs, resume);
    return (placed) => {
      demandKnown(placed);
      demandSameNode(placed.line, resume);
    };
  });
}

function emptyReport({ selected, runs, base, text }: ChosenRuns): CampaignReport {
  const aggregate = new Aggregate(selected.map(({ scenario }) => scenario.name));
  const idle = { workers: 0, wallMs: 0, residentBytesPeak: 0, hasBug: false, stopReason: null };
  return conclude({ ...idle, base, seedsText: text, plan: runs, aggregate }).report;
}

type RunResources = {
  readonly coordinator: Coordinator | undefined;
  readonly measurement: Measurement | undefined;
  readonly change: Change | undefined;
  readonly realTimeWorkers: Elsewhere | undefined;
};

async function runAndShrink(
  request: CampaignRequest,
  chosen: ChosenRuns,
  { store, lines }: OpenStore,
  { coordinator, measurement, change, realTimeWorkers }: RunResources,
): Promise<CampaignResult> {
  const { running, signal, onStep } = request;
  const { folder } = store;
  const refs = chosen.selected.map(({ ref }) => ref);
  const executor = new Executor({ runMsMax: running.runMsMax, signal });
  await onStep?.({
    type: "started",
    folder,
    isSimulated: realTimeWorkers === undefined,
    isInTrials: executor.isInTrials,
  });
  const startMs = performance.now();
  // Failures of real processes are not shrunk, because their repros already contain only the failing episodes.
  const shrinkBudgetMs = realTimeWorkers ? 0 : (request.shrinking?.budgetMs ?? 0);
  const controlsUntilMs = startMs + controlsMs(running.timeLimitMs);
  const controls = new Controls(chosen.selected, (event) => request.onEvent?.(event), executor, controlsUntilMs);
  let needsLink = request.out === undefined && request.resume === undefined;
  const options: ConductedOptions = {
    ...(chosen.corpusRunsMax === undefined ? {} : { corpusRunsMax: chosen.corpusRunsMax }),
    ...running,
    reserveMs: shrinkReserveMs(running.timeLimitMs, shrinkBudgetMs),
    corpus: chosen.corpus,
    leftOut: chosen.leftOut,
    scenarios: chosen.selected,
    runs: chosen.runs,
    finished: lines,
    base: chosen.base,
    seedsText: chosen.text,
    isPlanGiven: request.choice.plan !== undefined,
    isWatched: request.choice.lastFailures !== undefined,
    isExact: chosen.isExact,
    isEndless: chosen.isEndless,
    store,
    measurement,
    change,
    ...(signal === undefined ? {} : { signal }),
    ...(coordinator === undefined ? {} : { elsewhere: coordinator }),
    ...(realTimeWorkers && { elsewhere: realTimeWorkers }),
    onEvent: (event) => {
      if (event.type === "run") {
        // Point the `latest` link at this campaign only once it has a result to show.
        if (needsLink && !linkLatest(folder))
          request.onNotice(`${path.join(path.dirname(folder), "latest")} cannot be updated.`);
        needsLink = false;
      }
      controls.onEvent(event);
    },
  };
  const comparison = { ...request, ...request.costs, selected: chosen.selected };
  const { conclusion, costs } = await runAll(options, comparison, executor).finally(() => controls.settled());
  const { samples, kinds } = conclusion.aggregate;
  const ended = conclude(conclusion);
  noteOmissions(request, chosen, ended.report);
  await coordinator?.close();
  const codeCoverage = await measurement?.write(path.join(folder, COVERAGE_FOLDER), request.onNotice);
  const found = controls.findings.length === 0 ? {} : { controlFindings: controls.findings };
  const failureKinds = ended.report.failureKinds?.map((row) => controls.withFaultFreeExample(row)) ?? [];
  const changed = change && { changed: change.coverage(refs) };
  const whole = { ...ended.report, failureKinds, ...found, ...(codeCoverage && { codeCoverage }), ...changed };
  const completed = {
    report: request.completeReport?.(whole) ?? whole,
    exitCode: codeCoverage === null ? worstExit([ended.exitCode, EXIT.nothingMatched]) : ended.exitCode,
  };
  const { report, exitCode } = concludeCosts(completed, costs, { ...comparison, store, samples });
  storeReport(store, report, request.reportFiles);
  await onStep?.({ type: "reported", folder, report });
  const budgetMs = shrinkMs(running.timeLimitMs, shrinkBudgetMs, performance.now() - startMs);
  const shrinking = await shrinkAfterwards(request, kinds.open(), chosen.selected, { executor, budgetMs });
  return { exitCode, ...shrinking, stored: { folder, report, scenarios: refs } };
}

/** Executes the campaign's own runs, and then any runs needed to compare costs with the baseline. */
async function runAll(
  options: ConductedOptions,
  comparison: Comparison,
  executor: Executor,
): Promise<{ readonly conclusion: Conclusion; readonly costs: CostReport | undefined }> {
  const runs = new BaselineRuns(await new Campaign(options, executor).execute(), options, executor);
  const costs = await compareWithBaseline(runs, comparison);
  return { conclusion: runs.conclusion, costs };
}

function noteOmissions({ running, onNotice }: CampaignRequest, { selected }: ChosenRuns, report: CampaignReport): void {
  for (const notice of validationNotices({ ...running, scenarios: selected }, report)) onNotice(notice);
  const saved = savedFiles().join(", ");
  if (saved !== "") onNotice(`Saved during the campaign: ${saved}. Run it again to test the change.`);
}

/** Shrinks one example run of each kind of failure, and records why any example was not shrunk. */
async function shrinkAfterwards(
  { shrinking, running, signal, onStep, onShrinking, onShrinkRun, onNotice }: CampaignRequest,
  failures: readonly FailureKind[],
  scenarios: readonly Cataloged[],
  { executor, budgetMs }: Pick<FailureLimits, "executor" | "budgetMs">,
): Promise<Shrinking> {
  const wanted = failures.filter((kind) => isFailureOf(kind, running.failuresOf));
  const kinds = wanted.length > 0 ? wanted.slice(0, 1) : failures;
  const results: Shrinking = { shrunk: [], unshrunk: new Map() };
  const withReason = (reason: string): Shrinking => {
    for (const { first } of failures) if (!results.unshrunk.has(first.repro)) results.unshrunk.set(first.repro, reason);
    return results;
  };
  if (kinds.length === 0) return results;
  if (signal?.aborted === true) return withReason("interrupted");
  if (budgetMs <= 0) return withReason(shrinking?.budgetMs ? "real processes" : "--no-shrink");
  await onStep?.({ type: "shrinking" });
  try {
    const limits = {
      ...shrinking,
      budgetMs,
      ...(running.timeLimitMs !== undefined && { firstStepsMs: budgetMs, isProcessorTime: false }),
      workers: running.workers,
      executor,
      onNotice,
      onProgress: onShrinking,
      onRun: onShrinkRun,
    };
    await shrinkFailures(kinds, scenarios, limits, results);
    return withReason(`only ${running.failuresOf} was sought`);
  } catch (error) {
    // An error here must not change the verdict of the campaign.
    onNotice(`Shrinking ended early: ${error instanceof Error ? error.message : String(error)}`);
    return withReason("an error ended the shrinking");
  }
}
