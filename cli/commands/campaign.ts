/** `seedbed campaign`: many seeds, many processes. */
import * as path from "node:path";
import { runCampaign } from "../../campaign/campaign.ts";
import type { CampaignEvent } from "../../campaign/campaign-options.ts";
import type { CampaignReport } from "../../campaign/campaign-report.ts";
import { chooseLastFailed, chooseRuns } from "../../campaign/choose.ts";
import { FailureKinds, type ShrunkFailure } from "../../campaign/shrink/failures.ts";
import { campaignIn, linkLatest } from "../../campaign/store.ts";
import { makeReporters, type Reporter, type Terminal } from "../report/reporters.ts";
import { EXIT } from "../../runtime/errors.ts";
import {
  type CampaignArguments,
  choiceOf,
  demandFitting,
  demandResumable,
  optionsOf,
  reporterNames,
} from "../campaign-arguments.ts";
import { withQueue } from "../queue.ts";
import { openStore, writeEmptyReport, writeReport } from "../campaign-store.ts";
import { writeGithub } from "../github-report.ts";
import { shrinkAfterwards, shrinkLimits } from "../shrink-failures.ts";
import { shellFlag, shellPath } from "../../runtime/shell.ts";
import { makeTerminal } from "../terminal.ts";

export async function campaignCommand(args: CampaignArguments): Promise<number> {
  return (await campaignWithShrinking(args)).exitCode;
}

export type CampaignEnd = { readonly exitCode: number; readonly shrunk: readonly ShrunkFailure[] };

/** The whole command, with what it made smaller; `tellers` speak instead of the reporters that the flags name. */
export async function campaignWithShrinking(
  args: CampaignArguments,
  tellers?: readonly Reporter[],
): Promise<CampaignEnd> {
  const terminal = makeTerminal(args);
  // Every flag is read before a folder is made or anything is printed: a mistyped one must leave no trace.
  const options = optionsOf(args);
  const shrinking = shrinkLimits(args);
  const names = reporterNames(args);
  const reporters = tellers ?? makeReporters(names, terminal);
  demandFitting(args);
  const dashboard = args.dashboard === true ? await (await import("../dashboard.ts")).Dashboard.load(terminal) : null;
  const resumed = args.resume === undefined ? null : campaignIn(args.resume);
  if (resumed !== null) demandResumable(args, resumed);
  const notice = (message: string): void => terminal.err(`${message}\n`);
  const choice = choiceOf(args);
  const prepared = await (args.lastFailed
    ? chooseLastFailed(choice, notice)
    : chooseRuns(choice, resumed?.base ?? null, notice));
  if (prepared.runs.length === 0) {
    notice("Nothing matched: no scenario, or no seed, is left to run.");
    return { exitCode: EXIT.nothingMatched, shrunk: [] };
  }
  // Nothing is made on disk before the queue has answered.
  return withQueue(args.queue, prepared, { ...options, notice }, async (elsewhere) => {
    const { store, lines } = openStore(args, choice, prepared, notice);
    if (prepared.runs.size === 0) {
      writeEmptyReport(store, prepared);
      notice("Nothing matched: no run is in this shard. Its folder is there for merge.");
      return { exitCode: EXIT.nothingMatched, shrunk: [] };
    }
    if (prepared.base !== null && !args.json && !args.quiet)
      terminal.err(`base ${prepared.base}: ${shellFlag("--base", prepared.base)} repeats these seeds\n`);
    let isLinked = args.out !== undefined || args.resume !== undefined;
    const link = (): void => {
      if (isLinked) return;
      isLinked = true;
      if (!linkLatest(store.folder)) notice(`${path.join(path.dirname(store.folder), "latest")} cannot be moved here.`);
    };
    const startMs = performance.now();
    const failures = new FailureKinds();
    const interrupt = new AbortController();
    const onSignal = (): void => interrupt.abort();
    process.once("SIGINT", onSignal);
    process.once("SIGTERM", onSignal);
    const print = (event: CampaignEvent): void => {
      for (const reporter of reporters) reporter.onEvent(event);
    };
    const show = dashboard?.cover(store.folder, onSignal, print) ?? print;
    try {
      const { report, exitCode } = await runCampaign({
        ...options,
        scenarios: prepared.selected,
        runs: prepared.runs,
        finished: failures.adding(lines),
        base: prepared.base,
        seedsText: prepared.text,
        isPlanGiven: args.plan !== undefined,
        isExact: prepared.isExact,
        isEndless: prepared.isEndless,
        store,
        signal: interrupt.signal,
        ...(elsewhere === undefined ? {} : { elsewhere }),
        onEvent: (event) => {
          // With the first result there is something that `latest` can show.
          if (event.type === "run") link();
          if (event.type === "run") failures.add(event.line);
          show(event);
        },
      }).finally(() => dashboard?.close());
      await elsewhere?.close();
      writeReport(store, report);
      for (const reporter of reporters) reporter.onEnd(report);
      if (!args.json && !args.quiet)
        terminal.err(`results are in ${path.relative(process.cwd(), store.folder) || "."}\n`);
      const leftMs = (options.timeLimitMs ?? Number.POSITIVE_INFINITY) - (performance.now() - startMs);
      const { signal } = interrupt;
      const shrunk = await shrinkAfterwards(failures, prepared.selected, shrinking, {
        terminal,
        workers: args.workers,
        signal,
        leftMs,
      });
      if (names.includes("github"))
        writeGithub(report, { entries: prepared.selected, shrunk, terminal, isBesideJson: names.includes("json") });
      // The page names the smallest run of each kind of failure.
      if (names.includes("html")) await writeHtml(store.folder, report, terminal);
      return { exitCode, shrunk };
    } finally {
      process.off("SIGINT", onSignal);
      process.off("SIGTERM", onSignal);
      store.close();
    }
  });
}

async function writeHtml(folder: string, report: CampaignReport, { err, command }: Terminal): Promise<void> {
  const { writePages } = await import("../report/html/stored-pages.ts");
  const file = await writePages(folder, report, (repro) => command(`replay ${shellPath(repro)}`));
  err(`report: ${path.relative(process.cwd(), file)}\n`);
}
