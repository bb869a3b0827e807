/**
 * Writes the HTML report of a run or a campaign. Implements the public function `writeReport` and the command `seedbed
 * report`.
 */
import * as path from "node:path";
import { z } from "zod";
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import { readRepro } from "../../campaign/failures/repro.ts";
import { asUsageError, reproPlaces } from "../../run/definition/demand-input.ts";
import { runsEpisodes } from "../../run/episodes/episodes.ts";
import type { RunInput, RunOutcome, RunVerdict } from "../../run/result.ts";
import { firstWrong } from "../../run/verdict/first-wrong.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { isFate } from "../../sim/fates.ts";
import { type ExplainOptions, explainRun, failingIn } from "../../explain/explain-run.ts";
import { describing, recordedOptions, differencesOfNode } from "../open-repro.ts";
import { type Comparison, nearestHolding, nearestOf, type Variant } from "../report/comparison.ts";
import { episodesPage } from "../report/html/campaign-data.ts";
import { explanationPart, stepsPart } from "../report/html/explanation-data.ts";
import type { PageExplanation, PageLinks } from "../report/html/page-data.ts";
import { runPage } from "../report/html/run-data.ts";
import { type Explainer, explainedMarker, linksFrom, pageFileOf, writePages } from "../report/html/stored-pages.ts";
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

/**
 * Options of `writeReport`. For a campaign, whose pages are written into its folder, `out`, `aroundEvent` and
 * `scenarioFile` are rejected.
 */
export type ReportOptions = ReproOptions & {
  /** The file to write. Default: report.html next to the repro, or shrunk.html for a shrunk.json. */
  readonly out?: string | undefined;
  /**
   * Include the explanation of a failure, if it takes at most 30 seconds. If false, the report of a campaign executes
   * no run. Default: true.
   */
  readonly hasExplanation?: boolean | undefined;
  /** The number of an event that the report must include. The report of a long run shows only part of the trace. */
  readonly aroundEvent?: number | undefined;
};

export type ReportResult = {
  /** The path of the HTML file that was written. */
  readonly file: string;
  /** The verdict of the run or the campaign. */
  readonly verdict: RunVerdict;
  /** The scenario and seed of the run; absent for a campaign. */
  readonly scenario?: string;
  readonly seed?: string;
};

/** A run with its trace. `isPlain` is true for a failing run whose trace omits the contents of messages. */
type Traced = TracedRun & { readonly isPlain?: boolean; readonly isShrunk?: boolean };
type Parts = {
  readonly shown: RunOutcome;
  readonly comparison: Comparison | null;
  readonly explanation: PageExplanation | null;
};

const OPTIONS = {
  ...REPRO_OPTIONS,
  out: PATH_OPTION,
  hasExplanation: z.boolean().optional(),
  aroundEvent: z.int().min(0).optional(),
};

/** Time limit for the explanation in a report. Explaining a failure takes a few hundred reruns. */
const EXPLAIN_MS_MAX = 30_000;
/** After this time, the report of a campaign does not start explaining any further kinds of failure. */
const KINDS_MS_MAX = 60_000;

export async function writeReport(target: string, options: ReportOptions = {}): Promise<ReportResult> {
  demandPath("writeReport", target);
  demandOptions("writeReport", options, OPTIONS);
  options.signal?.throwIfAborted();
  if (StoredCampaign.isIn(target)) return writeCampaignReport(target, options);
  const file = options.out ?? pageFileOf(target);
  const links = options.out === undefined ? linksFrom(file, false) : {};
  return writeRunReport(await traceRepro(target, options), file, options, links);
}

/** Writes the HTML report of a run that has already been executed with a trace. */
export async function writeRunReport(
  traced: Traced,
  file: string,
  options: ReportOptions,
  links: PageLinks = {},
): Promise<ReportResult> {
  const { outcome, replay, isShrunk } = traced;
  const { scenario, seed, verdict } = outcome.result;
  const { episodes } = outcome.result;
  if (episodes !== undefined && (episodes.findings.length > 0 || outcome.trace.length === 0)) {
    writeOut(file, await formatPage({ page: episodesPage(outcome.result, episodes, replay) }));
    return { scenario, seed, verdict, file };
  }
  const { shown, ...parts } = await (traced.isPlain ? fromExplanation : fromOwnRuns)(traced, options);
  options.signal?.throwIfAborted();
  options.onProgress?.("report: writing the page");
  const lacksProof = shown.verdicts.some(
    ({ verdict }) => verdict.kind === "invalid" && verdict.evidence.proof.length === 0,
  );
  const wrongEntry = lacksProof ? firstWrong(traced.scenario, shown)?.entry : undefined;
  const around = options.aroundEvent;
  const page = await formatPage(runPage(shown, { replay, ...parts, isShrunk, links, around, wrongEntry }));
  const isForCampaign = links.campaign !== undefined && options.hasExplanation !== false;
  writeOut(file, isForCampaign ? page + explainedMarker(outcome.result.digest) : page);
  return { scenario, seed, verdict, file };
}

async function fromOwnRuns(traced: TracedRun, options: ReportOptions): Promise<Parts> {
  const { outcome, run } = traced;
  options.onProgress?.("report: looking for a similar run that holds");
  const comparison = outcome.result.verdict === "failed" ? await nearestHolding(outcome, run) : null;
  const explanation = options.hasExplanation === false ? null : await explanationOf(traced, options);
  return { shown: outcome, comparison, explanation };
}

/**
 * Builds the parts of the report from the reruns that the explanation makes anyway, because additional runs of guest
 * programs are expensive.
 */
async function fromExplanation(traced: TracedRun, options: ReportOptions): Promise<Parts> {
  const { plan, choices } = traced.outcome.result.input;
  const variants: Variant[] = [];
  let shown = traced.outcome;
  const explanation = await explanationOf(traced, options, (holding, without) => {
    if (without === undefined) shown = holding;
    else if (without === "messages") variants.push({ faults: [], fates: choices.filter(isFate), holding });
    else variants.push({ faults: without.map((index) => plan!.faults[index]!), fates: [], holding });
  });
  return { shown, comparison: nearestOf(traced.outcome, variants), explanation };
}

async function writeCampaignReport(folder: string, options: ReportOptions): Promise<ReportResult> {
  const stray = (["out", "aroundEvent", "scenarioFile"] as const).find((name) => options[name] !== undefined);
  if (stray !== undefined)
    throw new UsageError(`writeReport: ${stray} applies to a repro, and ${folder} is a campaign.`);
  const report = new StoredCampaign(folder).report();
  return {
    verdict: report.verdict,
    file: await writePages(folder, report, (repro) => replayCommand(portablePath(repro)), explainer(options)),
  };
}

/**
 * Returns the function that writes the page of a kind of failure. A failure that cannot be repeated gets no page and a
 * notice, because the campaign's page must be written even if the scenario has been fixed, moved or broken since.
 */
function explainer(options: ReportOptions): Explainer {
  const startMs = performance.now();
  const explain: Explainer = async (repro) => {
    if (performance.now() - startMs > KINDS_MS_MAX) throw new Error("Time ran out. Run report again to continue.");
    const traced = await traceRepro(portablePath(repro), { ...options, onNotice: undefined });
    if (traced.outcome.result.digest !== readRepro(repro).digest)
      throw new Error("It no longer gives the run that the campaign found.");
    await writeRunReport(traced, pageFileOf(repro), options, linksFrom(pageFileOf(repro), true));
  };
  return async (repro) => {
    if (options.hasExplanation === false) return;
    await explain(repro).catch((error: Error) => {
      options.signal?.throwIfAborted();
      options.onNotice?.({ kind: "info", message: `${portablePath(repro)} is not explained. ${error.message}` });
    });
  };
}

/**
 * Returns a relative path if the file is inside the working directory, because a campaign's report is often read on
 * another machine.
 */
function portablePath(file: string): string {
  const relative = path.relative(process.cwd(), file);
  return relative.startsWith("..") ? file : relative;
}

function replayCommand(repro: string): string {
  return `${toolCommand()} replay ${shellPath(repro)}`;
}

async function traceRepro(target: string, options: ReportOptions): Promise<Traced> {
  options.onProgress?.("report: running the failure with its trace");
  const opened = await openReproFile(target, options);
  const execute = describing(opened);
  const { entry, repro, runnerEntry } = opened;
  const recorded = recordedOptions(opened);
  const isTracing = !runsEpisodes(entry.scenario, repro.input.seed);
  const run = (input: RunInput): Promise<RunOutcome> =>
    execute(entry.scenario, input, { ...recorded, isTracing, isTracingContents: isTracing });
  const refuse = (error: unknown): never => {
    throw asUsageError(error, reproPlaces(target));
  };
  const mayBePlain = isTracing && repro.programs !== undefined && options.hasExplanation !== false;
  const plain = mayBePlain && (await execute(entry.scenario, repro.input, { ...recorded, isTracing }).catch(refuse));
  const isPlain = plain !== false && failingIn(plain) !== null;
  const outcome = isPlain ? plain : await run(repro.input).catch(refuse);
  const { digest } = outcome.result;
  if (digest !== repro.digest)
    options.onNotice?.({
      kind: "info",
      message: `The digest is now ${digest}; the repro recorded ${[repro.digest, ...differencesOfNode(repro)].join(". ")}.`,
    });
  const as = { scenario: entry.ref, ...recorded };
  return {
    outcome,
    isPlain,
    isShrunk: repro.shrunk !== undefined,
    run,
    as,
    execute,
    runnerEntry,
    scenario: entry.scenario,
    replay: replayCommand(target),
  };
}

/**
 * Returns the explanation for the report, or null if there is nothing to explain. If explaining takes too long, returns
 * just the steps for a service's run, and null for any other run.
 */
async function explanationOf(
  run: TracedRun,
  options: ReproOptions,
  onTraced: ExplainOptions["onTraced"] = () => {},
): Promise<PageExplanation | null> {
  if (failingIn(run.outcome) === null) return null;
  const timeout = AbortSignal.timeout(EXPLAIN_MS_MAX);
  const signal = options.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout]);
  const explanation = await explainRun(run, {
    workers: workersOf(options),
    signal,
    onProgress: options.onProgress,
    onTraced,
  });
  if (explanation !== null) return explanationPart(explanation);
  const steps = timeout.aborted ? stepsPart(run.outcome, run.scenario) : null;
  if (steps !== null) return steps;
  const message = `The report has no explanation, because it took longer than ${EXPLAIN_MS_MAX / 1000} s. Shrink the failure first, or use explain, which bounds its work instead.`;
  if (timeout.aborted) options.onNotice?.({ kind: "info", message });
  return null;
}
