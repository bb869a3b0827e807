/**
 * Prints the final output of `campaign` and `merge`, after the failures are shrunk. The summary with the verdict comes
 * last.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { CampaignReport } from "../campaign/summary/campaign-report.ts";
import { loadScenario, type ScenarioRef } from "../campaign/catalog.ts";
import type { FailureKindReport } from "../campaign/failures/kinds.ts";
import { numberedRepros } from "../campaign/failures/numbered-failures.ts";
import type { Shrinking } from "../campaign/shrink/failures.ts";
import { latestFolder } from "../campaign/store/store.ts";
import { COVERAGE_FOLDER } from "../campaign/store/store-files.ts";
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import { smallestFile } from "./complete-report.ts";
import { writeGithub } from "./github-report.ts";
import type { Notice } from "./library/options.ts";
import { blockLines, examplesOf } from "./report/failure-blocks.ts";
import type { Reporter, ReporterName, Terminal } from "./report/reporters.ts";
import { shortPath } from "./terminal.ts";
import { isSeed } from "../campaign/runs/run-name.ts";

export type CampaignEnd = {
  readonly folder: string;
  readonly report: CampaignReport;
  readonly scenarios: readonly ScenarioRef[];
  /** The results of shrinking the failures. Null after a merge, because each shard shrank its own failures. */
  readonly shrinking: Shrinking | null;
  /**
   * Names of the properties that were tested and valid in at least one run. Empty after a merge, because stored results
   * do not list them.
   */
  readonly checked: ReadonlySet<string>;
  readonly isPlanGiven: boolean;
  /**
   * True if the summary must print the results folder, because the user did not choose it and it is not recorded as the
   * latest campaign.
   */
  readonly isUnlisted?: boolean;
};

type Output = {
  readonly names: readonly ReporterName[];
  readonly reporters: readonly Reporter[];
  readonly terminal: Terminal;
};

export async function printEnd(end: CampaignEnd, { names, reporters, terminal }: Output): Promise<void> {
  const { folder, report, scenarios, isPlanGiven } = end;
  const { style, command, isVerbose } = terminal;
  const hasSummary = reporters.some(({ onSummary }) => onSummary !== undefined);
  const examples = hasSummary || names.includes("github") ? await examplesOf(report, scenarios, end.shrinking) : [];
  if (names.includes("github"))
    writeGithub(report, { scenarios, examples, terminal, isBesideJson: names.includes("json") });
  if (names.includes("html")) {
    const { writeReport } = await import("./library/report.ts");
    const onNotice = ({ message }: Notice): void => terminal.err(`${message}\n`);
    const { file } = await writeReport(folder, { hasExplanation: report.interrupted !== true, onNotice });
    terminal.err(`report: ${shortPath(file)}\n`);
  }
  if (!hasSummary) return;

  // Failures are referred to by number only in the latest campaign. Output of a campaign with --out is often read on
  // another machine, so it uses paths.
  const isNumbered = latestFolder(process.cwd()) === fs.realpathSync(folder);
  const repros = isNumbered ? numberedRepros(report) : [];
  const nameOf = (repro: string): string =>
    repros.includes(repro) ? `${repros.indexOf(repro) + 1}` : shellPath(shortPath(smallestFile(repro)!));
  const replayCommand: Terminal["replayCommand"] = (repro, ...run) =>
    repro === null ? terminal.replayCommand(null, ...run) : command(`replay ${nameOf(repro)}`);
  const nextOf = ({ repro, scenario, ...run }: FailureKindReport): string[] => [
    ...(repro !== null && isSeed(run)
      ? []
      : [`replay: ${style.bold(replayCommand(repro, scenario, run.seed, run.origin))}`]),
    ...(repro === null ? [] : [`explain: ${style.bold(command(`explain ${nameOf(repro)}`))}`]),
  ];
  const blocks = blockLines(report, examples, { style, isNumbered, nextOf });
  const hasHeld = report.totals.runs > report.totals.failed + report.totals.unknown;
  const checked = end.checked.size === 0 && hasHeld ? await declaredChecks(scenarios) : [...end.checked];
  const options = { isVerbose, command, replayCommand, blocks, checked, isPlanGiven, places: placesOf(end, terminal) };
  for (const reporter of reporters) reporter.onSummary?.(report, options);
}

async function declaredChecks(refs: readonly ScenarioRef[]): Promise<string[]> {
  const scenarios = await Promise.all(refs.map(loadScenario));
  return [...new Set(scenarios.flatMap(({ checks }) => checks.map(({ name }) => name)))];
}

function placesOf({ folder, report, isUnlisted }: CampaignEnd, { isVerbose }: Terminal): string[] {
  const shown = shortPath(folder) || ".";
  return [
    ...(report.codeCoverage === undefined ? [] : [`code coverage: ${path.join(shown, COVERAGE_FOLDER, "index.html")}`]),
    // A campaign that tests a change cannot be resumed.
    ...(report.interrupted === true && report.changed === undefined
      ? [`to continue, repeat the command with ${shellFlag("--resume", shown)}`]
      : isVerbose || isUnlisted
        ? [`results are in ${shown}`]
        : []),
  ];
}
