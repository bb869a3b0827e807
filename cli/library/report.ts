/** Writes the HTML report of a run or a campaign: `writeReport` of the package, and the work of `seedbed report`. */
import * as path from "node:path";
import { z } from "zod";
import { StoredCampaign } from "../../campaign/stored-campaign.ts";
import { StoredFailure } from "../../campaign/stored-failure.ts";
import { asUsageError, reproPlaces } from "../../run/demand-input.ts";
import { episodeNumber } from "../../run/episodes.ts";
import type { RunInput, RunOutcome, RunVerdict } from "../../run/result.ts";
import { UsageError } from "../../runtime/errors.ts";
import { shellPath } from "../../runtime/shell.ts";
import { explainRun, failingIn } from "../../explain/explain-run.ts";
import { describing, recordedOptions } from "../open-repro.ts";
import { nearestHolding } from "../report/comparison.ts";
import { episodesPage } from "../report/html/campaign-data.ts";
import { explanationPart, stepsPart } from "../report/html/explanation-data.ts";
import type { PageExplanation } from "../report/html/page-data.ts";
import { runPage } from "../report/html/run-data.ts";
import { writePages } from "../report/html/stored-pages.ts";
import { formatPage } from "../report/html/write-page.ts";
import { toolCommand } from "../tool-command.ts";
import type { TracedRun } from "../traced-run.ts";
import { writeOut } from "../write-out.ts";
import {
  demandOptions,
  demandPath,
  openReproFile,
  PATH_OPTION,
  REPRO_OPTIONS,
  type ReproOptions,
  workersOf,
} from "./options.ts";

/** The report of a campaign is made from its stored files, and refuses `out`, `aroundEvent` and `scenarioFile`. */
export type ReportOptions = ReproOptions & {
  /** The file to write. Default: report.html next to the repro. */
  readonly out?: string | undefined;
  /** Include the explanation of a failure, if it takes at most 30 seconds. Default: true. */
  readonly hasExplanation?: boolean | undefined;
  /** The page of a long run shows only part of the trace. This event is always included. */
  readonly aroundEvent?: number | undefined;
};

export type ReportResult = {
  /** The page that was written. */
  readonly file: string;
  /** The verdict of the run or the campaign. */
  readonly verdict: RunVerdict;
  /** The scenario and seed of the run; absent for a campaign. */
  readonly scenario?: string;
  readonly seed?: string;
};

const OPTIONS = {
  ...REPRO_OPTIONS,
  out: PATH_OPTION,
  hasExplanation: z.boolean().optional(),
  aroundEvent: z.int().min(0).optional(),
};

/** An explanation runs a few hundred schedules. */
const EXPLAIN_MS_MAX = 30_000;

export async function writeReport(target: string, options: ReportOptions = {}): Promise<ReportResult> {
  demandPath("writeReport", target);
  demandOptions("writeReport", options, OPTIONS);
  options.signal?.throwIfAborted();
  if (StoredCampaign.isIn(target)) return writeCampaignReport(target, options);
  const file = options.out ?? new StoredFailure(path.dirname(target)).path("page");
  return writeRunReport(await traceRepro(target, options), file, options);
}

/** Writes the page of a run that has been executed with a trace. */
export async function writeRunReport(traced: TracedRun, file: string, options: ReportOptions): Promise<ReportResult> {
  const { outcome, replay, run } = traced;
  const { scenario, seed, verdict } = outcome.result;
  const { episodes } = outcome.result;
  if (episodes !== undefined && (episodes.findings.length > 0 || outcome.trace.length === 0)) {
    writeOut(file, await formatPage({ page: episodesPage(outcome.result, episodes, replay) }));
    return { scenario, seed, verdict, file };
  }
  options.onProgress?.("report: looking for a similar run that holds");
  const comparison = verdict === "failed" ? await nearestHolding(outcome, run) : null;
  const explanation = options.hasExplanation === false ? null : await explanationOf(traced, options);
  options.signal?.throwIfAborted();
  options.onProgress?.("report: writing the page");
  writeOut(file, await formatPage(runPage(outcome, { replay, comparison, explanation, around: options.aroundEvent })));
  return { scenario, seed, verdict, file };
}

async function writeCampaignReport(folder: string, options: ReportOptions): Promise<ReportResult> {
  const stray = (["out", "aroundEvent", "scenarioFile"] as const).find((name) => options[name] !== undefined);
  if (stray !== undefined)
    throw new UsageError(`writeReport: ${stray} applies to a repro, and ${folder} is a campaign.`);
  const report = new StoredCampaign(folder).report();
  return {
    verdict: report.verdict,
    file: await writePages(folder, report, (repro) => replayCommand(portablePath(repro))),
  };
}

/** Relative if it is below the working folder: the page of a campaign is often read on another machine. */
function portablePath(file: string): string {
  const relative = path.relative(process.cwd(), file);
  return relative.startsWith("..") ? file : relative;
}

function replayCommand(repro: string): string {
  return `${toolCommand()} replay ${shellPath(repro)}`;
}

async function traceRepro(target: string, options: ReproOptions): Promise<TracedRun> {
  options.onProgress?.("report: running the failure with its trace");
  const opened = await openReproFile(target, options);
  const execute = describing(opened);
  const { entry, repro, runnerEntry } = opened;
  const recorded = recordedOptions(opened);
  const isTracing = episodeNumber(repro.input.seed) === null;
  const run = (input: RunInput): Promise<RunOutcome> =>
    execute(entry.scenario, input, { ...recorded, isTracing, isTracingContents: isTracing });
  const outcome = await run(repro.input).catch((error) => {
    throw asUsageError(error, reproPlaces(target));
  });
  const { digest } = outcome.result;
  if (digest !== repro.digest)
    options.onNotice?.({ kind: "info", message: `The digest is now ${digest}; the repro recorded ${repro.digest}.` });
  const as = { scenario: entry.ref, ...recorded };
  return {
    outcome,
    run,
    as,
    execute,
    runnerEntry,
    scenario: entry.scenario,
    replay: replayCommand(target),
  };
}

/** Null when there is nothing to explain, or when it takes too long and the run is not that of a service. */
async function explanationOf(run: TracedRun, options: ReproOptions): Promise<PageExplanation | null> {
  if (failingIn(run.outcome) === null) return null;
  const timeout = AbortSignal.timeout(EXPLAIN_MS_MAX);
  const signal = options.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout]);
  const explanation = await explainRun(run, { workers: workersOf(options), signal, onProgress: options.onProgress });
  if (explanation !== null) return explanationPart(explanation);
  const steps = timeout.aborted ? stepsPart(run.outcome, run.scenario) : null;
  if (steps !== null) return steps;
  const message = `The report has no explanation, because it took longer than ${EXPLAIN_MS_MAX / 1000} s. Shrink the failure first, or use explain, which bounds its work instead.`;
  if (timeout.aborted) options.onNotice?.({ kind: "info", message });
  return null;
}
