/** Explains a recorded failure. Implements the public function `explainRepro` and the command `seedbed explain`. */
import * as path from "node:path";
import { z } from "zod";
import type { ControlFinding } from "../../campaign/failures/control-findings.ts";
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import type { Explanation } from "../../explain/reruns/explain.ts";
import { asUsageError, reproPlaces } from "../../run/definition/demand-input.ts";
import { type Finding, findingLines, runsEpisodes } from "../../run/episodes/episodes.ts";
import { withoutOvertime } from "../../run/overtime/extension.ts";
import { LATE_KIND } from "../../run/overtime/overtime.ts";
import type { RunVerdict } from "../../run/result.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";
import { annotated, type ExplainableRun, explainRun, failingIn, recordWhole } from "../../explain/explain-run.ts";
import { describing, differencesOfNode, recordedOptions } from "../open-repro.ts";
import { debugLine, explanationLines } from "../report/explanation.ts";
import { draftOf } from "../../explain/story/story.ts";
import { failedIn } from "../../explain/story/focus/violation.ts";
import type { Recording } from "../../explain/reruns/recording.ts";
import { writeStory } from "../story-file.ts";
import { toolCommand } from "../tool-command.ts";
import { demandOptions, demandPath, openReproFile, REPRO_OPTIONS, type ReproOptions, workersOf } from "./options.ts";

export type ExplainOptions = ReproOptions & {
  /** Lists every step up to the violation, instead of a selection. Default: false. */
  readonly hasAllSteps?: boolean | undefined;
};

/**
 * Options that only the `explain` command uses. `writesStory` also writes all steps of the run to a file, next to the
 * repro file `repro`.
 */
export type CommandOptions = ExplainOptions & {
  readonly writesStory?: boolean;
  readonly repro?: string;
  /** Receives a preliminary explanation, made without reruns, if the analysis takes long or is interrupted. */
  readonly onDraft?: ((lines: readonly string[]) => void) | undefined;
  /** Returns true if the user has waited long without a draft. Otherwise a draft follows only an interrupt. */
  readonly isDraftDue?: () => boolean;
  /** Called once an interrupt would leave something to print or to store. */
  readonly onResumable?: () => void;
};

/** Source lines cost more than the run itself, so a draft has them for only this many of the last events. */
const DRAFT_SITES = 2000;

export type ExplainResult =
  | {
      readonly kind: "explained";
      /** The explanation as data, with the results of its reruns, as `seedbed explain --json` prints it. */
      readonly explanation: Explanation;
      /** The text that `seedbed explain` prints. */
      readonly lines: readonly string[];
    }
  | {
      /** "unexplained" means that the run does not fail now, or has no faults and operations to vary. */
      readonly kind: "unexplained";
      readonly verdict: RunVerdict;
      /** A sentence that says why there is no explanation. */
      readonly reason: string;
    };

const REASONS: { readonly [verdict in RunVerdict]: string } = {
  failed: "it has no plan and no operations to explain",
  held: "the run passes, so there is no failure to explain",
  unknown: "its verdict is unknown",
};

export async function explainRepro(target: string, options: ExplainOptions = {}): Promise<ExplainResult> {
  demandPath("explainRepro", target);
  demandOptions("explainRepro", options, { ...REPRO_OPTIONS, hasAllSteps: z.boolean().optional() });
  return explainAs(shellPath(target), target, options);
}

/** Explains the repro file `target`. Suggested commands in the output refer to the repro as `name`. */
export async function explainAs(name: string, target: string, options: CommandOptions): Promise<ExplainResult> {
  options.signal?.throwIfAborted();
  const run = await runOfRepro(target, options);
  const at = options.scenarioFile === undefined ? "" : ` ${shellFlag("--scenario", options.scenarioFile)}`;
  const replay = `${toolCommand()} replay ${name}${at}`;
  return explainOutcome({ ...run, controls: controlsOf(target) }, replay, { ...options, repro: target });
}

/** Passes a draft of the explanation of a run or a repro file to `options.onDraft`. Does nothing if the run passes. */
export async function draftExplanation(given: string | ExplainableRun, options: CommandOptions): Promise<void> {
  const { onDraft, onNotice: _, ...silent } = options;
  if (onDraft === undefined) return;
  const run = typeof given === "string" ? await runOfRepro(given, silent) : given;
  if (failingIn(run.outcome) !== null) onDraft(draftLines(await recordWhole(run, DRAFT_SITES), run));
}

function draftLines(recording: Recording, { scenario, outcome }: ExplainableRun): readonly string[] {
  return explanationLines({ story: annotated(draftOf(recording, scenario), recording, [], scenario, false) }, outcome);
}

async function runOfRepro(target: string, options: CommandOptions): Promise<ExplainableRun> {
  options.onProgress?.("explaining: running the failure");
  const opened = await openReproFile(target, options);
  const { scenario, ref } = opened.entry;
  // Only the first violation is explained, so stop there even if the recorded run continued past a monitor's violation.
  const { goesOnAfterMonitors: _, ...how } = recordedOptions(opened);
  const isTracing = !runsEpisodes(scenario, opened.repro.input.seed);
  const execute = describing(opened);
  const variant = opened.repro.kinds?.some((kind) => kind.endsWith(LATE_KIND)) ? scenario : withoutOvertime(scenario);
  const outcome = await execute(variant, opened.repro.input, { ...how, isTracing }).catch((error) => {
    throw asUsageError(error, reproPlaces(target));
  });
  if (outcome.result.digest !== opened.repro.digest)
    for (const message of differencesOfNode(opened.repro)) options.onNotice?.({ kind: "differs", message });
  return { outcome, scenario, as: { scenario: ref, ...how }, execute, runnerEntry: opened.runnerEntry };
}

/**
 * Returns what the control runs (such as reruns without faults) of the repro's campaign found. A campaign stores each
 * repro in a subfolder of `failures`. An unfinished campaign has no report, and so no findings.
 */
function controlsOf(repro: string): readonly ControlFinding[] {
  const campaign = new StoredCampaign(path.resolve(repro, "../../.."));
  return (campaign.has("config") && campaign.has("report") && campaign.report().controlFindings) || [];
}

/** Explains a run that has already been executed. `replay` is the command line that executes the run again. */
export async function explainOutcome(
  run: ExplainableRun,
  replay: string,
  options: CommandOptions,
): Promise<ExplainResult> {
  const { signal = new AbortController().signal, hasAllSteps } = options;
  const { outcome, scenario } = run;
  const { verdict } = outcome.result;
  const { findings = [] } = outcome.result.episodes ?? {};
  if (verdict === "failed" && findings.length > 0)
    return explanationOfFindings(findings, scenario.service?.realTime === undefined ? replay : null);
  if (failingIn(outcome) === null)
    return { kind: "unexplained", verdict, reason: `${scenario.name}: ${REASONS[verdict]}.` };
  const { evidence } = failedIn(outcome);
  const pointers: string[] = [];
  let { onDraft } = options;
  let recorded: Recording | undefined;
  const draft = (recording: Recording): void => {
    onDraft?.([...draftLines(recording, run), ...pointers]);
    onDraft = undefined;
  };
  const onProgress = (text: string): void => {
    if (recorded !== undefined && options.isDraftDue?.()) draft(recorded);
    options.onProgress?.(text);
  };
  const onRecorded = (recording: Recording): void => {
    recorded = recording;
    options.onResumable?.();
    const show = replay.replace(`${toolCommand()} replay`, () => `${toolCommand()} show`);
    if (options.writesStory) pointers.push(...writeStory(recording, options.repro, show));
    if (options.isDraftDue?.()) draft(recording);
  };
  const explanation = await explainRun(run, {
    workers: workersOf(options),
    signal,
    onProgress,
    hasAllSteps,
    onRecorded,
  });
  if (explanation === null && recorded !== undefined) draft(recorded);
  if (explanation === null) throw signal.reason;
  const lines = [...explanationLines(explanation, outcome), ...pointers, debugLine(explanation, replay, evidence)];
  return { kind: "explained", explanation, lines };
}

/**
 * Presents the findings of a service's episodes as an explanation. An episode has a fixed schedule, so no reruns are
 * needed. `replay` is the replay command, or null for real processes.
 */
function explanationOfFindings(findings: readonly Finding[], replay: string | null): ExplainResult {
  const lines = findings.flatMap((finding, i) => [...(i === 0 ? [] : [""]), ...findingLines(finding)]);
  const story = lines.map((text) => ({ part: "note" as const, text, step: null }));
  const measured = { whole: { failed: 1, of: 1 }, faults: [], redundant: null, curve: [], decision: null, wrong: null };
  const explanation = { ...measured, story };
  return {
    kind: "explained",
    explanation,
    lines: replay === null ? lines : [...lines, debugLine(explanation, replay)],
  };
}
