/** `seedbed merge`: combines the shards of a campaign into one results folder, one report and one exit code. */
import * as path from "node:path";
import { campaignIn, writeWhole, withStoreError } from "../../campaign/store/store.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { reporterNames } from "../campaign-arguments.ts";
import { printEnd } from "../campaign-end.ts";
import { type BaselineFlags, costLimitOf } from "../complete-report.ts";
import { mergeShards } from "../library/merge.ts";
import { noticePrinter } from "../print-notice.ts";
import { postgresEngineIn } from "../../campaign/summary/remarks.ts";
import { type CampaignFlags, campaignTerminal } from "../repeat-run.ts";
import { makeReporters } from "../report/reporters.ts";
import { makeTerminal } from "../terminal.ts";

export type MergeArguments = BaselineFlags & {
  readonly folders: readonly string[];
  readonly out?: string | undefined;
  readonly reporter?: string | undefined;
  readonly partial: boolean;
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
};

export async function mergeCommand(args: MergeArguments): Promise<number> {
  const plain = makeTerminal(args);
  if (args.json && args.reporter !== undefined)
    throw new UsageError("--json prints one document and nothing else: it cannot be given with --reporter.");
  const names = reporterNames(args);
  const { out, baseline, saveBaseline } = args;
  const costLimit = costLimitOf(args.costLimit);
  const options = { out, baseline, costLimit, saveBaseline, isPartial: args.partial, onNotice: noticePrinter(plain) };
  const { folder, report, exitCode, scenarios } = await mergeShards(args.folders, options);
  const terminal = campaignTerminal(plain, flagsIn(folder), (name) =>
    postgresEngineIn(report.scenarios.find((each) => each.name === name)?.remarks),
  );
  const reporters = makeReporters(names, terminal);
  for (const reporter of reporters) reporter.onEnd(report);
  const isPlanGiven = campaignIn(folder).flags["plan"] !== undefined;
  await printEnd(
    { folder, report, scenarios, shrinking: null, checked: new Set(), isPlanGiven, isUnlisted: args.out === undefined },
    { names, reporters, terminal },
  );
  return exitCode;
}

/**
 * Returns the merged campaign's flags, for use in printed commands. Shards store their fault plan but not its path, so
 * this writes a copy of the plan to `folder`.
 */
function flagsIn(folder: string): CampaignFlags {
  const { plan, validation, ...flags } = campaignIn(folder).flags;
  const file = path.relative(process.cwd(), path.join(folder, "given-plan.json"));
  if (plan !== undefined) withStoreError(file, () => writeWhole(file, `${JSON.stringify(plan, null, 2)}\n`));
  const validate = validation === "none" ? false : validation === "all" ? "all" : undefined;
  return { ...(flags as CampaignFlags), plan: plan === undefined ? undefined : file, validate };
}
