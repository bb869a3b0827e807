/** What the command line adds to the report of a campaign: replay commands, and the comparison with a baseline. */
import * as path from "node:path";
import { readBaseline, withBaseline } from "../campaign/summary/baseline.ts";
import type { CampaignReport } from "../campaign/summary/campaign-report.ts";
import type { StoredFlags } from "../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../campaign/store/stored-failure.ts";
import { UsageError } from "../runtime/errors.ts";
import { makeTerminal } from "./terminal.ts";

/** Reads the baseline now, so that a wrong folder is refused before any run. Throws UsageError. */
export function reportCompleter(
  flags: StoredFlags,
  baselineFolder: string | undefined,
): (report: CampaignReport) => CampaignReport {
  const baseline = baselineFolder === undefined ? undefined : baselineIn(baselineFolder);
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

/** The shrunk repro if there is one, as after a campaign or in a merged shard. */
export function smallestFile(repro: string | null): string | null {
  const failure = repro === null ? null : new StoredFailure(path.dirname(repro));
  return failure?.has("shrunk") === true ? failure.path("shrunk") : repro;
}
