/** Reads the failures of the latest campaign, for --last-failed. */
import { UsageError } from "../runtime/errors.ts";
import { type RunLine, readLines } from "./run-line.ts";
import { latestFolder } from "./store.ts";
import { type CampaignConfig, StoredCampaign } from "./stored-campaign.ts";

/** Also works for an interrupted campaign, because each result is stored at once. */
export function lastFailed(notice: (message: string) => void): {
  readonly folder: string;
  readonly campaign: CampaignConfig;
  readonly failed: readonly RunLine[];
} {
  const folder = latestFolder(process.cwd());
  if (folder === null) throw new UsageError("--last-failed: there is no campaign in .seedbed/runs/latest.");
  const stored = new StoredCampaign(folder);
  const campaign = stored.config();
  const results = stored.path("results");
  const { lines } = readLines(
    results,
    () => notice(`${results}: the last line is torn: whether its run failed is not known.`),
    ({ verdict }) => verdict === "failed",
  );
  return { folder, campaign, failed: lines };
}
