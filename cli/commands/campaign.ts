/** `seedbed campaign`: maps flags and signals to `conductCampaign`, and prints its events. */
import * as path from "node:path";
import type { CampaignEvent, RunningOptions } from "../../campaign/campaign-options.ts";
import { type CampaignResult, type CampaignStep, conductCampaign } from "../../campaign/conduct.ts";
import type { ShrunkFailure } from "../../campaign/shrink/failures.ts";
import { campaignIn } from "../../campaign/store.ts";
import { COVERAGE_FOLDER } from "../../campaign/store-files.ts";
import type { RealTimeOptions } from "../../run/real-time.ts";
import type { PropertyResult } from "../../run/result.ts";
import { shellFlag } from "../../runtime/shell.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import {
  type CampaignArguments,
  choiceOf,
  coverageOf,
  demandFitting,
  demandResumable,
  flagsOf,
  optionsOf,
  reporterNames,
} from "../campaign-arguments.ts";
import { reportCompleter } from "../complete-report.ts";
import { writeGithub } from "../github-report.ts";
import { makeReporters, type Reporter, type Terminal } from "../report/reporters.ts";
import { phasePrinter, progressPrinter } from "../report/progress.ts";
import { shrinkingText, shrunkFailureText } from "../report/shrunk.ts";
import { counted } from "../report/style.ts";
import { campaignTerminal } from "../repeat-run.ts";
import { REPORT_FILES } from "../report-files.ts";
import { shrinkBudgetOf } from "../shrink-flags.ts";
import { makeTerminal } from "../terminal.ts";

export async function campaignCommand(args: CampaignArguments): Promise<number> {
  return (await campaignWithShrinking(args)).exitCode;
}

export type CampaignExtras = Pick<RunningOptions, "failuresOf" | "earlierEpisodes"> & {
  readonly prepared?: RealTimeOptions["prepared"];
  /** Sees every run, also those of shrinking. Returns true to interrupt the campaign. */
  readonly endsAt?: (properties: readonly PropertyResult[]) => boolean;
  /** Prints neither the seed prefix nor, after a pass, the folder of the results. */
  readonly isBrief?: boolean;
};

/** The command, with its whole result. `ownReporters` replace the reporters that the flags name. */
export async function campaignWithShrinking(
  args: CampaignArguments,
  ownReporters?: readonly Reporter[],
  { endsAt, isBrief = false, prepared, ...more }: CampaignExtras = {},
): Promise<CampaignResult> {
  const terminal = campaignTerminal(makeTerminal(args), args);
  // Every flag is read before a folder is made or anything is printed: a mistyped one must leave no trace.
  const running = { ...optionsOf(args), ...more };
  const shrinking = shrinkBudgetOf(args);
  const names = reporterNames(args);
  const reporters = ownReporters ?? makeReporters(names, terminal);
  demandFitting(args);
  const dashboard = args.dashboard === true ? await (await import("../dashboard.ts")).Dashboard.load(terminal) : null;
  if (args.resume !== undefined) demandResumable(args, campaignIn(args.resume));
  const choice = choiceOf(args);
  const flags = flagsOf(args, choice);
  const completeReport = reportCompleter(flags, args.baseline);

  const interrupt = new AbortController();
  let releaseSignals = (): void => {};
  let print = (event: CampaignEvent): void => {
    for (const reporter of reporters) reporter.onEvent(event);
  };
  const onRun = ({ properties }: { readonly properties: readonly PropertyResult[] }): void => {
    if (endsAt?.(properties) === true) interrupt.abort();
  };
  const progress = progressPrinter(terminal);
  // `try` silences the campaign, but not the phases of real processes.
  const phases = phasePrinter({
    ...terminal,
    isQuiet: dashboard !== null || (terminal.isQuiet && prepared === undefined),
  });
  let done = "";
  const onStep = async (step: CampaignStep): Promise<void> => {
    progress.clear();
    if (step.type === "started") {
      // Until now there was nothing to keep, and a signal ended the process.
      releaseSignals = abortOnSignals(interrupt);
      if (!isBrief) printStep(step, args, terminal);
      print = dashboard?.cover(step.folder, () => interrupt.abort(), print) ?? print;
      return;
    }
    if (step.type === "reported") {
      phases.stop();
      await dashboard?.close();
      for (const reporter of reporters) reporter.onEnd(step.report);
      if (isBrief && step.report.verdict === "held") return;
    }
    printStep(step, args, terminal);
  };
  try {
    const result = await conductCampaign({
      choice,
      isLastFailed: args.lastFailed,
      flags,
      completeReport,
      out: args.out,
      resume: args.resume,
      queue: args.queue,
      running,
      realTime: { isIsolated: args.isolation, prepared, onProgress: (text) => phases.show(done + text) },
      coverage: coverageOf(args),
      shrinking,
      reportFiles: REPORT_FILES,
      signal: interrupt.signal,
      onNotice: (message) => terminal.err(`${message}\n`),
      onEvent: (event) => {
        phases.clear();
        print(event);
        if (event.type === "run") done = `${event.done} of ${event.total} runs done; `;
        if (event.type === "run") onRun(event.line);
      },
      onShrinkRun: onRun,
      onStep,
      onShrinking: (kind, state) => progress.show(shrinkingText(state, kind)),
      onShrunk: (failure) => {
        progress.clear();
        printShrunk(failure, terminal);
      },
    });
    const { stored, shrunk } = result;
    if (stored === undefined) return result;
    if (names.includes("github"))
      writeGithub(stored.report, {
        scenarios: stored.scenarios,
        shrunk,
        terminal,
        isBesideJson: names.includes("json"),
      });
    if (names.includes("html")) await writeHtml(stored.folder, terminal);
    return result;
  } finally {
    phases.stop();
    await dashboard?.close();
    releaseSignals();
  }
}

export async function writeHtml(folder: string, terminal: Terminal): Promise<void> {
  const { file } = await (await import("../library/report.ts")).writeReport(folder);
  terminal.err(`report: ${path.relative(process.cwd(), file)}\n`);
}

function printStep(step: CampaignStep, { json, quiet }: CampaignArguments, { err }: Terminal): void {
  if (quiet) return;
  if (step.type === "shrinking") {
    const found = counted(step.kinds, "kind of failure", "kinds of failure");
    err(`${found}; shrinking one run of each (--no-shrink skips this) …\n`);
  }
  if (step.type === "shrunk" && step.left > 0)
    err(`not shrunk: ${counted(step.left, "kind of failure", "kinds of failure")}; seedbed shrink has no time limit\n`);
  if (json) return;
  if (step.type === "started" && step.base !== null)
    err(`seed prefix ${step.base}: ${shellFlag("--base", step.base)} repeats these seeds\n`);
  if (step.type === "reported") err(`results are in ${path.relative(process.cwd(), step.folder) || "."}\n`);
  if (step.type === "reported" && step.report.codeCoverage !== undefined)
    err(`code coverage: ${path.relative(process.cwd(), path.join(step.folder, COVERAGE_FOLDER, "index.html"))}\n`);
}

function printShrunk(failure: ShrunkFailure, { err, isQuiet, replayCommand }: Terminal): void {
  const { scenario, seed } = failure.first;
  if (!isQuiet) err(`${shrunkFailureText(failure, replayCommand(failure.file, scenario, seed))}\n`);
}
