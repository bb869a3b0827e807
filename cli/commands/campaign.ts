/** `seedbed campaign`: maps flags and signals to `conductCampaign`, and prints its events. */
import type { CampaignEvent, RunningOptions } from "../../campaign/campaign-options.ts";
import { type CampaignResult, type CampaignStep, conductCampaign, type ShrinkBudget } from "../../campaign/conduct.ts";
import type { RunChoice } from "../../campaign/runs/choose.ts";
import type { RunLine } from "../../campaign/store/run-line.ts";
import { campaignIn } from "../../campaign/store/store.ts";
import type { RealTimeOptions } from "../../run/real-time.ts";
import type { PropertyResult } from "../../run/result.ts";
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
import { costRequestOf, reportCompleter } from "../complete-report.ts";
import { printEnd } from "../campaign-end.ts";
import { suspendSignalListeners } from "../interruptible.ts";
import { ownScenariosHint } from "../own-scenarios.ts";
import { makeReporters, type Reporter, type Terminal } from "../report/reporters.ts";
import { progressPrinter } from "../report/progress.ts";
import { shrinkingText } from "../report/shrunk.ts";
import { postgresEngineIn } from "../../campaign/summary/remarks.ts";
import { campaignTerminal } from "../repeat-run.ts";
import { REPORT_FILES } from "../report-files.ts";
import { shrinkBudgetOf } from "../shrink-flags.ts";
import { makeTerminal } from "../terminal.ts";

export async function campaignCommand(args: CampaignArguments): Promise<number> {
  const isBare = args.scenarios.length === 0 && !args.lastFailed && args.resume === undefined;
  const terminal = makeTerminal(args);
  for (const line of isBare ? ownScenariosHint(terminal.command) : []) terminal.err(`${line}\n`);
  return (await campaignWithShrinking(args, undefined, { isStandalone: true })).exitCode;
}

/**
 * Additional options of a campaign that runs as one round of `--watch`. If `signal` is aborted, the campaign stops
 * without printing a summary.
 */
type Round = Pick<RunChoice, "lastFailures"> & {
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
  readonly earlier: ShrinkBudget["earlier"];
  readonly onLine: (line: RunLine) => void;
};

export type CampaignExtras = Pick<RunningOptions, "failuresOf" | "earlierEpisodes"> & {
  readonly round?: Round;
  /**
   * True if the caller has nothing to clean up. A signal then also ends the process while the user's code runs in this
   * thread, as it does before the campaign starts. A listener would never be called if that code loops forever.
   */
  readonly isStandalone?: boolean;
  readonly prepared?: RealTimeOptions["prepared"];
  /**
   * Called with the property results of every run, including the runs made while shrinking. Returns true to interrupt
   * the campaign.
   */
  readonly endsAt?: (properties: readonly PropertyResult[]) => boolean;
  /** Called before the campaign's summary is printed, so that the caller can print additional output. */
  readonly beforeSummary?: (result: CampaignResult) => Promise<void>;
};

/**
 * Runs the `campaign` command, including shrinking, and returns its full result. `ownReporters` replace the reporters
 * that the flags select.
 */
export async function campaignWithShrinking(
  args: CampaignArguments,
  ownReporters?: readonly Reporter[],
  { endsAt, beforeSummary, prepared, round, isStandalone, ...more }: CampaignExtras = {},
): Promise<CampaignResult> {
  const engines = new Map<string, string>();
  const terminal = campaignTerminal(round?.terminal ?? makeTerminal(args), args, (name) => engines.get(name));
  // Parse all flags before creating a folder or printing anything, so that a mistyped flag has no side effects.
  const running = { ...optionsOf(args), ...more };
  const shrinking = shrinkBudgetOf(args);
  const names = reporterNames(args);
  const reporters = ownReporters ?? makeReporters(names, terminal, running.timeLimitMs);
  demandFitting(args);
  const dashboard = args.dashboard === true ? await (await import("../dashboard.ts")).Dashboard.load(terminal) : null;
  if (args.resume !== undefined) demandResumable(args, campaignIn(args.resume));
  const choice = choiceOf(args);
  const flags = flagsOf(args, choice);
  const costs = costRequestOf(args);

  const interrupt = new AbortController();
  // A signal may end the process until the campaign has started, because there are no results to save.
  let releaseSignals = isStandalone === true ? suspendSignalListeners() : (): void => {};
  let print = (event: CampaignEvent): void => {
    for (const reporter of reporters) reporter.onEvent(event);
  };
  const onRun = ({ properties }: { readonly properties: readonly PropertyResult[] }): void => {
    if (endsAt?.(properties) === true) interrupt.abort();
  };
  const progress = progressPrinter(terminal);
  // `seedbed try` runs its campaign quietly, but still shows the progress of the real processes that it has prepared.
  const phases = progressPrinter({
    ...terminal,
    isQuiet: dashboard !== null || (terminal.isQuiet && prepared === undefined),
  });
  let done = "";
  const checked = new Set<string>();
  const onStep = async (step: CampaignStep): Promise<void> => {
    if (step.type === "started") {
      releaseSignals();
      releaseSignals = abortOnSignals(interrupt);
      if (dashboard === null) for (const reporter of reporters) reporter.onEvent(step);
      print = dashboard?.showRunning(step.folder, () => interrupt.abort(), print) ?? print;
    } else if (step.type === "reported") {
      phases.stop();
      await dashboard?.close();
      for (const reporter of reporters) reporter.onEnd(step.report);
    } else progress.show("shrinking");
  };
  try {
    const result = await conductCampaign({
      choice: { ...choice, lastFailures: round?.lastFailures },
      isLastFailed: args.lastFailed,
      flags,
      completeReport: reportCompleter(flags, costs),
      costs,
      out: args.out,
      resume: args.resume,
      queue: args.queue,
      running,
      realTime: { isIsolated: args.isolation, prepared, onProgress: (text) => phases.show(done + text) },
      coverage: coverageOf(args),
      changed: args.changed,
      shrinking: shrinking && { ...shrinking, earlier: round?.earlier },
      reportFiles: REPORT_FILES,
      signal: round?.signal ?? interrupt.signal,
      onNotice: (message) => {
        if (terminal.isLive) terminal.status("");
        terminal.err(`${message}\n`);
      },
      onEvent: (event) => {
        phases.clear();
        if (event.type === "run") {
          const engine = event.line.isCorpus ? undefined : postgresEngineIn(event.line.remarks);
          if (engine !== undefined) engines.set(event.line.scenario, engine);
          round?.onLine(event.line);
        }
        print(event);
        if (event.type !== "run") return;
        done = `${event.done} of ${event.total} runs done; `;
        // Skip runs of corpus entries: they name the property that they were recorded with, which may no longer exist.
        for (const { name, verdict } of event.line.isCorpus ? [] : (event.properties ?? []))
          if (verdict === "valid" && event.line.tested?.properties[name] !== 0) checked.add(name);
        onRun(event.line);
      },
      onShrinkRun: onRun,
      onStep,
      onShrinking: (kind, state) => progress.show(shrinkingText(state, kind)),
    }).finally(progress.stop);
    if (result.stored === undefined || round?.signal.aborted) return result;
    await beforeSummary?.(result);
    const isPlanGiven = args.plan !== undefined;
    await printEnd({ ...result.stored, shrinking: result, checked, isPlanGiven }, { names, reporters, terminal });
    return result;
  } finally {
    phases.stop();
    await dashboard?.close();
    releaseSignals();
  }
}
