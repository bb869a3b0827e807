/** Reads the failures of the latest campaign, for --last-failed. */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { isKnown } from "../failures/kinds.ts";
import { type RunLine, readLines } from "../store/run-line.ts";
import { latestFolder } from "../store/store.ts";
import { type CampaignConfig, StoredCampaign } from "../store/stored-campaign.ts";

/**
 * Returns the failed runs of the latest campaign, except known failures. This also works for an interrupted campaign,
 * because each result is stored at once.
 */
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
    (line) => line.verdict === "failed" && !isKnown(line),
  );
  // Rename the runs made for a cost baseline. The next campaign has no baseline, and may have the same seed with
  // another input.
  const failed = lines.map(
    (line): RunLine =>
      line.origin === "baseline" ? { ...line, origin: "last-failed", seed: `${line.seed}~baseline` } : line,
  );
  return { folder, campaign, failed };
}

type InputFlags = {
  readonly settings: object;
  readonly plan?: unknown;
  readonly kinds: unknown;
  readonly strategy?: string;
};

/**
 * Warns if `--last-failed` lacks a flag that the failed runs had, or has flags that cannot apply to them. For the
 * failures of a guided search, such flags cause a UsageError.
 */
export function compareFlags(
  { settings, plan, kinds, strategy }: InputFlags,
  campaign: CampaignConfig,
  failed: readonly RunLine[],
  notice: (message: string) => void,
): void {
  const given = {
    set: Object.keys(settings).length > 0,
    plan: plan !== undefined,
    nemesis: kinds !== null,
    strategy: strategy !== undefined,
  };
  const hasFlags = Object.values(given).includes(true);
  if (failed.some(({ origin }) => origin === "guided")) {
    if (!hasFlags) return;
    throw new UsageError(
      "--last-failed: failures of a guided search run with the input of their repros. Remove --set, --plan, --nemesis and --strategy.",
    );
  }
  const stored = new Set(failed.map(({ origin }) => origin));
  const without = "use the input of their repros, without --set, --plan, --nemesis or --strategy";
  if (hasFlags && stored.has("aimed")) notice(`--last-failed: aimed runs ${without}.`);
  if (hasFlags && stored.has("last-failed")) notice(`--last-failed: the runs of a baseline ${without}.`);
  for (const flag of ["set", "plan", "nemesis", "strategy"] as const) {
    const then = quoted(campaign.flags[flag] ?? []);
    if (then !== "[]" && !given[flag])
      notice(`--last-failed: the last campaign had --${flag} ${then}, and this one does not.`);
  }
}
