/**
 * Completes a campaign's report with the parts that the command line adds: replay commands, and the comparison with a
 * baseline.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { CostRequest } from "../campaign/costs/conclude.ts";
import { readBaseline, withBaseline } from "../campaign/summary/baseline.ts";
import type { CampaignReport } from "../campaign/summary/campaign-report.ts";
import type { StoredFlags } from "../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../campaign/store/stored-failure.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { makeTerminal } from "./terminal.ts";

export type BaselineFlags = {
  readonly baseline?: string | undefined;
  readonly costLimit?: string | number | undefined;
  readonly saveBaseline?: string | undefined;
};

/**
 * Parses the baseline flags. Reads the baseline immediately, so that a wrong path throws UsageError before any run
 * starts.
 */
export function costRequestOf({ baseline, costLimit, saveBaseline: saveTo }: BaselineFlags): CostRequest {
  if (costLimit !== undefined && baseline === undefined)
    throw new UsageError("--cost-limit needs --baseline. To make a baseline, use --save-baseline FILE.");
  const isFolder = (name: string): boolean => fs.existsSync(name) && fs.statSync(name).isDirectory();
  if (saveTo !== undefined && (isFolder(path.resolve(saveTo)) || !isFolder(path.dirname(saveTo))))
    throw new UsageError(`--save-baseline must be a file in a folder that exists, not ${quoted(saveTo)}.`);
  return { baseline: baseline === undefined ? undefined : baselineIn(baseline), limit: costLimitOf(costLimit), saveTo };
}

export function costLimitOf(given: BaselineFlags["costLimit"]): number | undefined {
  if (given === undefined) return undefined;
  if (/^\d{1,9}(\.\d+)?$/.test(`${given}`) && Number(given) >= 1) return Number(given);
  throw new UsageError(`--cost-limit must be a ratio of at least 1, such as 1.25, not ${quoted(given)}.`);
}

export function reportCompleter(
  flags: StoredFlags,
  { baseline }: CostRequest,
): (report: CampaignReport) => CampaignReport {
  const { replayCommand } = makeTerminal({});
  return (report) => {
    const failureKinds = (report.failureKinds ?? []).map((each) =>
      each.repro === null
        ? each
        : { ...each, replay: replayCommand(smallestFile(each.repro), each.scenario, each.seed) },
    );
    const whole = { ...report, failureKinds };
    return baseline === undefined ? whole : withBaseline(whole, flags, baseline);
  };
}

function baselineIn(folder: string): ReturnType<typeof readBaseline> {
  try {
    return readBaseline(folder);
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`--baseline: ${error.message}`) : error;
  }
}

/** Returns the path of the shrunk repro next to `repro` if that exists, and otherwise `repro` itself. */
export function smallestFile(repro: string | null): string | null {
  const failure = repro === null ? null : new StoredFailure(path.dirname(repro));
  return failure?.has("shrunk") === true ? failure.path("shrunk") : repro;
}
