/** Formats the lines of a campaign's summary about runs that were not executed. */
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { REPEATED_ERRORS_MIN } from "../../campaign/failures/repeated-error.ts";
import { CRASH_LOOP_PROPERTY } from "../../run/stuck/crash-loops.ts";
import { SCENARIO_PROPERTY } from "../../run/verdict/run-error.ts";
import { counted, grouped } from "./style.ts";

const SHARDS_SHOWN_MAX = 10;
const STOPPED_BY = {
  time: "stopped by --time-limit",
  failures: "stopped by --bail or --max-failures",
  novelty: "stopped by --until",
  interrupted: "interrupted",
  shards: "merged without all shards",
};

/**
 * Returns the lines that say which requested runs were not executed, and why. Returns none if the campaign ran to its
 * end.
 */
export function notRunLines({ stopped, scenarios, totals, verdict, seeds, setAside }: CampaignReport): string[] {
  // Runs that --until skipped need no mention, unless the user requested them explicitly, which makes the verdict
  // unknown.
  if (stopped === undefined || (stopped === "novelty" && verdict !== "unknown")) return [];
  const abandoned = scenarios.filter(({ hasRepeatedError }) => hasRepeatedError);
  const repeated = `after ${REPEATED_ERRORS_MIN} ${repeatedErrorsOf(abandoned)}`;
  if (totals.notRun === 0) {
    const isUnmet = stopped !== "novelty" && seeds.startsWith("until ") && abandoned.length < scenarios.length;
    return [
      ...(abandoned.length === 0 ? [] : [`stopped ${repeated}: ${abandoned.map(({ name }) => name).join(", ")}`]),
      ...(isUnmet ? [`${STOPPED_BY[stopped]} before --until was met`] : []),
    ];
  }
  const planned = totals.notRun + scenarios.reduce((sum, { runs, corpusRuns }) => sum + runs + corpusRuns, 0);
  const cut = scenarios.filter(({ notRun }) => notRun > 0);
  const parts = cut.map(({ name, notRun, runs, corpusRuns }) =>
    runs + corpusRuns === 0 ? `all of ${name}` : `${name} ${grouped(notRun)} of ${grouped(notRun + runs + corpusRuns)}`,
  );
  const broken = cut.filter(({ hasRepeatedError }) => hasRepeatedError).length;
  const why =
    broken === cut.length ? `stopped ${repeated}` : STOPPED_BY[stopped] + (broken > 0 ? `, or ${repeated}` : "");
  return [
    `${why}: ${grouped(totals.notRun)} of ${counted(planned, "run")} ${setAside ? "have no result" : "were not run"} (${parts.join(", ")})`,
    ...(setAside ? [`set aside for a second attempt: ${setAside.join("; ")}`] : []),
  ];
}

/** Names the runs because of which these scenarios were abandoned. */
function repeatedErrorsOf(abandoned: CampaignReport["scenarios"]): string {
  if (abandoned.some(({ wasRefused }) => wasRefused)) return "runs that a server refused";
  if (abandoned.some(({ failures }) => failures[0]?.property === CRASH_LOOP_PROPERTY))
    return "runs in which a program could not start";
  const isFruitless = abandoned.some(
    ({ operations: { ok }, failures }) => ok === 0 && failures[0]?.property !== SCENARIO_PROPERTY,
  );
  return isFruitless ? "runs without a successful operation" : "identical scenario errors";
}

/**
 * Returns the lines about shards missing from a merge, and about runs that the choice of seeds excluded, with the flag
 * that would include them.
 */
export function skippedLines(
  report: Pick<CampaignReport, "aimedSkipped" | "endedByDefaultSeeds" | "missingShards">,
): string[] {
  const { aimedSkipped: names = [], endedByDefaultSeeds: seeds, missingShards: shards = [] } = report;
  const of = names.length > 2 ? counted(names.length, "scenario") : names.join(" and ");
  const some = `${shards.slice(0, SHARDS_SHOWN_MAX).join(", ")}${shards.length > SHARDS_SHOWN_MAX ? ", …" : ""}`;
  return [
    ...(shards.length === 0 ? [] : [`merged without ${counted(shards.length, "shard")}: ${some}`]),
    ...(names.length === 0 ? [] : [`a range of seeds has no aimed runs (${of}); --seeds N includes them`]),
    ...(seeds === undefined
      ? []
      : [`the default of ${seeds} seeds ended the campaign before --time-limit; --seeds unlimited runs until then`]),
  ];
}
