/** `seedbed merge`: the shards of a campaign as one store, one report and one exit code. */
import * as path from "node:path";
import { conclude } from "../../campaign/campaign-report.ts";
import { chooseRuns } from "../../campaign/choose.ts";
import { demandWhole, mergeInto, type Part, partsOf } from "../../campaign/merge.ts";
import { configOf, demandSameConfig } from "../../campaign/resume.ts";
import { Store, type StoredCampaign } from "../../campaign/store.ts";
import { makeReporters } from "../report/reporters.ts";
import { folderOf, storedChoice } from "../campaign-arguments.ts";
import { writeReport } from "../campaign-store.ts";
import { isOnGithub, writeGithub } from "../github-report.ts";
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
  const parts = partsOf(args.folders);
  const [{ campaign }] = parts;
  const whole = await chooseRuns(storedChoice(campaign), campaign.base, (message) => terminal.err(`${message}\n`));
  const config = configOf(wholeFlags(campaign), whole);
  for (const part of parts) demandPartOf(config, part, parts[0].folder);
  const merging = { parts, whole, isPartial: args.partial, isPlanGiven: campaign.flags["plan"] !== undefined };
  demandWhole(merging);
  const store = Store.create(folderOf(args), config, "Choose another --out.");
  try {
    const { report, exitCode } = conclude(mergeInto(store, merging));
    writeReport(store, report);
    for (const reporter of makeReporters([args.json ? "json" : "progress"], terminal)) reporter.onEnd(report);
    if (isOnGithub() && !args.json)
      writeGithub(report, { entries: whole.selected, shrunk: [], terminal, isBesideJson: false });
    if (!args.json && !args.quiet)
      terminal.err(`results are in ${path.relative(process.cwd(), store.folder) || "."}\n`);
    return exitCode;
  } finally {
    store.close();
  }
}

function wholeFlags({ flags }: StoredCampaign): StoredCampaign["flags"] {
  const { shard: _shard, ...others } = flags;
  return others;
}

/** The base decides on runs like a flag. */
function demandPartOf(whole: StoredCampaign, { folder, campaign }: Part, first: string): void {
  const withBase = (one: StoredCampaign): StoredCampaign => ({ ...one, flags: { ...wholeFlags(one), base: one.base } });
  demandSameConfig(withBase(campaign), withBase(whole), folder, `It is no part of the campaign in ${first}.`);
}
