/** Merges the shards of a campaign. Implements the public function `mergeShards` and the command `seedbed merge`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { z } from "zod";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { ScenarioRef } from "../../campaign/catalog.ts";
import { concludeCosts } from "../../campaign/costs/conclude.ts";
import { chooseRuns, type ChosenRuns } from "../../campaign/runs/choose.ts";
import { checksOf, demandWhole, mergeInto, type Part, partsOf, remarksOf } from "../../campaign/store/merge.ts";
import { configOf, demandSameConfig } from "../../campaign/store/resume.ts";
import { outputFolder, Store } from "../../campaign/store/store.ts";
import { COVERAGE_FOLDER } from "../../campaign/store/store-files.ts";
import { storeReport } from "../../campaign/store/store-report.ts";
import type { CampaignConfig, StoredFlags } from "../../campaign/store/stored-campaign.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { workerCount } from "../arguments.ts";
import { storedChoice } from "../campaign-arguments.ts";
import { costRequestOf, reportCompleter } from "../complete-report.ts";
import { REPORT_FILES } from "../report-files.ts";
import { demandOptions, demandPath, NOTICE_OPTION, type Notice, PATH_OPTION } from "./options.ts";
import { conclude } from "../../campaign/summary/conclude.ts";
import { BaselineRuns } from "../../campaign/costs/baseline-runs.ts";
import { compareWithBaseline } from "../../campaign/costs/comparison.ts";
import { Executor } from "../../campaign/workers/executor.ts";
import type { ConductedOptions } from "../../campaign/campaign-options.ts";

export type MergeOptions = {
  /** The folder to create. Default: a new one under .seedbed/runs. */
  readonly out?: string | undefined;
  /** Accept missing and interrupted shards. The report then counts their runs as not run. Default: false. */
  readonly isPartial?: boolean | undefined;
  /** A baseline file, or the folder of an earlier campaign. The report then compares kinds of failure and costs. */
  readonly baseline?: string | undefined;
  /**
   * Fails the campaign if a cost, such as messages or latency, has risen above the baseline by more than this ratio,
   * such as 1.25.
   */
  readonly costLimit?: number | undefined;
  /** The file to which the merged campaign's own baseline is written. */
  readonly saveBaseline?: string | undefined;
  /** Receives the warnings and notes that `seedbed merge` would print to stderr. */
  readonly onNotice?: ((notice: Notice) => void) | undefined;
};

export type MergeResult = {
  /** The absolute path of the folder with the merged results. */
  readonly folder: string;
  readonly report: CampaignReport;
  /** The code that the campaign would have exited with: a value of `EXIT`. */
  readonly exitCode: number;
  /** The scenarios of the campaign. */
  readonly scenarios: readonly ScenarioRef[];
};

const OPTIONS = {
  out: PATH_OPTION,
  baseline: PATH_OPTION,
  isPartial: z.boolean().optional(),
  onNotice: NOTICE_OPTION,
  costLimit: z.number().optional(),
  saveBaseline: PATH_OPTION,
};

export async function mergeShards(folders: readonly string[], options: MergeOptions = {}): Promise<MergeResult> {
  if (!Array.isArray(folders) || folders.length === 0)
    throw new UsageError(`mergeShards: expected a list of at least one folder, found ${quoted(folders)}.`);
  for (const folder of folders) demandPath("mergeShards", folder);
  demandOptions("mergeShards", options, OPTIONS);
  const { out, isPartial = false, onNotice } = options;
  const parts = partsOf(folders);
  const [{ campaign }] = parts;
  const request = costRequestOf(options);
  const choice = storedChoice(campaign);
  const notice = (message: string): void => onNotice?.({ kind: "info", message });
  const whole = await chooseRuns(choice, campaign.base, notice);
  const config = configOf(withoutShard(campaign), whole);
  for (const part of parts) demandPartOf(config, part, parts[0].folder);
  const merging = { parts, whole, isPartial, isPlanGiven: campaign.flags["plan"] !== undefined };
  demandWhole(merging);
  if (parts.some(({ folder }) => fs.existsSync(path.join(folder, COVERAGE_FOLDER))))
    onNotice?.({
      kind: "info",
      message: "Code coverage is not merged: each shard keeps its own (docs/campaigns/coverage.md).",
    });
  const store = Store.create(outputFolder(out), config, "Choose another --out.");
  try {
    const { flags } = campaign;
    const running = runningOptionsOf(campaign, whole, store);
    const runs = new BaselineRuns(mergeInto(store, merging), running, new Executor(running));
    const costs = await compareWithBaseline(runs, { ...request, selected: whole.selected, choice, flags });
    const merged = conclude(runs.conclusion);
    const { report, exitCode } = concludeCosts(
      { ...merged, report: reportCompleter(flags, request)({ ...merged.report, ...remarksOf(parts) }) },
      costs,
      { ...request, store, flags, samples: runs.conclusion.aggregate.samples, onNotice: notice },
    );
    storeReport(store, report, REPORT_FILES);
    return { folder: store.folder, report, exitCode, scenarios: whole.selected.map(({ ref }) => ref) };
  } finally {
    store.close();
  }
}

/**
 * Returns the options for the runs that the comparison with a baseline executes. They match the options that the shards
 * used.
 */
function runningOptionsOf({ flags, runMsMax }: CampaignConfig, whole: ChosenRuns, store: Store): ConductedOptions {
  return {
    ...whole,
    ...checksOf(flags),
    ...(runMsMax !== undefined && { runMsMax }),
    scenarios: whole.selected,
    seedsText: whole.text,
    workers: workerCount(undefined),
    store,
  };
}

function withoutShard({ flags }: CampaignConfig): StoredFlags {
  const { shard: _shard, ...others } = flags;
  return others;
}

/**
 * Throws UsageError unless the shard has the configuration of the whole campaign. The seed prefix (`base`) is compared
 * too, because it determines the runs.
 */
function demandPartOf(whole: CampaignConfig, { folder, campaign }: Part, first: string): void {
  const withBase = (one: CampaignConfig): CampaignConfig => ({
    ...one,
    flags: { ...withoutShard(one), base: one.base },
  });
  demandSameConfig(withBase(campaign), withBase(whole), folder, `It does not belong to the campaign in ${first}.`);
}
