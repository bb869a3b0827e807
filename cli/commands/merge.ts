/** `seedbed merge`: the shards of a campaign as one store, one report and one exit code. */
import * as path from "node:path";
import { isOnGithub, writeGithub } from "../github-report.ts";
import { mergeShards } from "../library/merge.ts";
import { noticePrinter } from "../print-notice.ts";
import { makeReporters } from "../report/reporters.ts";
import { makeTerminal } from "../terminal.ts";

export type MergeArguments = {
  readonly folders: readonly string[];
  readonly out?: string | undefined;
  readonly partial: boolean;
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
};

export async function mergeCommand(args: MergeArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const options = { out: args.out, isPartial: args.partial, onNotice: noticePrinter(terminal) };
  const { folder, report, exitCode, scenarios } = await mergeShards(args.folders, options);
  for (const reporter of makeReporters([args.json ? "json" : "progress"], terminal)) reporter.onEnd(report);
  if (isOnGithub() && !args.json) writeGithub(report, { scenarios, shrunk: [], terminal, isBesideJson: false });
  if (!args.json && !args.quiet) terminal.err(`results are in ${path.relative(process.cwd(), folder) || "."}\n`);
  return exitCode;
}
