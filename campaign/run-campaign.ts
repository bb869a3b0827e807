/** The library's entry point for running a campaign. */
import { Campaign } from "./campaign.ts";
import type { CampaignOptions } from "./campaign-options.ts";
import type { CampaignReport } from "./summary/campaign-report.ts";
import { knownRuns } from "./corpus/corpus.ts";
import { conclude } from "./summary/conclude.ts";

/**
 * Executes the runs in worker processes. Resolves to the report and to the exit code that the command would have. The
 * caller closes the store.
 */
export async function runCampaign(options: CampaignOptions): Promise<{ report: CampaignReport; exitCode: number }> {
  const corpus = knownRuns(options.scenarios).runs;
  const runs = "corpusLength" in options.runs ? options.runs : [...corpus, ...options.runs];
  return conclude(await new Campaign({ ...options, runs, corpus }).execute());
}
