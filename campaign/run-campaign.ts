/** The library's entry point for running a campaign. */
import { Campaign } from "./campaign.ts";
import type { CampaignOptions } from "./campaign-options.ts";
import type { CampaignReport } from "./summary/campaign-report.ts";
import { knownRuns } from "./corpus/corpus.ts";
import { conclude } from "./summary/conclude.ts";

/**
 * Runs a campaign: executes many runs in worker processes, and summarizes their results. Resolves to the report and to
 * the exit code that `seedbed campaign` would have, also if runs fail. The caller closes the store.
 *
 * @throws {UsageError} If the input of a run is invalid, or `finished` has a duplicate or a result of another campaign.
 * @example
 * ```ts
 * import { runCampaign, selectScenarios } from "seedbed";
 *
 * const scenarios = await selectScenarios({ arguments: ["kv"] });
 * const runs = scenarios.flatMap((entry) => ["1", "2", "3"].map((seed) => ({ entry, input: { seed } })));
 * const { exitCode } = await runCampaign({
 *   scenarios,
 *   runs,
 *   store: null, // Writes no files.
 *   base: null,
 *   seedsText: "1..3",
 *   workers: 2,
 * });
 * process.exitCode = exitCode;
 * ```
 */
export async function runCampaign(options: CampaignOptions): Promise<{ report: CampaignReport; exitCode: number }> {
  const corpus = knownRuns(options.scenarios).runs;
  const runs = "corpusLength" in options.runs ? options.runs : [...corpus, ...options.runs];
  return conclude(await new Campaign({ ...options, runs, corpus }).execute());
}
