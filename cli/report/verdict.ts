/** Formats the last line of a campaign: its verdict, the reason if the verdict is unknown, and the run counts. */
import type { ChalkInstance } from "chalk";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { ENTRY_PROPERTY } from "../../campaign/corpus/report.ts";
import type { MissCode } from "../../nemesis/index.ts";
import { UNSUPPORTED_PROPERTY } from "../../run/verdict/denials.ts";
import { shellFlag } from "../../runtime/text/shell.ts";
import { limitText } from "./costs.ts";
import { isRealTime } from "./episodes.ts";
import { MISS_REASONS } from "./statistics.ts";
import { counted } from "./style.ts";

/** For each property that can make a run's verdict unknown, a phrase that completes "N runs …". */
const CAUSES: { readonly [property: string]: string } = {
  bounded: "reached a limit of time, memory or events",
  "enough-operations": "completed too few operations",
  "internal-error": "met a bug in Seedbed",
  [UNSUPPORTED_PROPERTY]: "used something that Seedbed does not simulate",
  [ENTRY_PROPERTY]: "of the corpus could not start",
};

/**
 * Formats a campaign's run counts, duration and seeds. Like the progress line, it includes the runs of corpus entries.
 */
export function countsLine(report: CampaignReport): string {
  const { totals, scenarios, seeds, base } = report;
  const { failed, unknown, wallMs } = totals;
  const runs = scenarios.reduce((sum, { corpusRuns }) => sum + corpusRuns, totals.runs);
  const known = scenarios.reduce((sum, each) => sum + (each.known ?? 0), 0);
  const of =
    base === null || isRealTime(report) ? `seeds ${seeds}` : `${shellFlag("--base", base)} repeats these seeds`;
  const counts = [
    `${counted(runs, "run")}, ${failed} failed`,
    ...(known === 0 ? [] : [counted(known, "known failure")]),
    // Omit "0 unknown" after known failures, where it would be misread as "no other failures".
    ...(known > 0 && unknown === 0 ? [] : [`${unknown} unknown`]),
  ];
  return `${counts.join(", ")} in ${(wallMs / 1000).toFixed(1)} s (${of})`;
}

/** Returns the reasons why the campaign as a whole tested too little, followed by the verdict line. */
export function verdictLines(report: CampaignReport, style: ChalkInstance, isUnconfirmed: boolean = false): string[] {
  const { verdict, determinism, interrupted } = report;
  const vacuous = (report.vacuous ?? []).map(withoutCodes);
  const reasons = vacuous.map((reason) => style.yellow(`unknown: ${reason}`));
  const head = interrupted === true ? "interrupted: " : isUnconfirmed && verdict === "held" ? "unconfirmed: " : "";
  const counts = [limitText(report) ?? [], countsLine(report)].flat().join("; ");
  // The cancelled runs might have failed, so do not report an interrupted campaign as "held".
  if (interrupted === true && verdict === "held") return [...reasons, `${head}no failure so far: ${counts}`];
  if (verdict !== "unknown")
    return [...reasons, `${head}${(verdict === "held" ? style.green : style.red).bold(verdict)}: ${counts}`];
  if (determinism.differed > 0) {
    const reason = `${counted(determinism.differed, "run")} differed when repeated`;
    return [...reasons, `${head}${style.red.bold("nondeterminism")}: ${reason}; ${counts}`];
  }
  const line = (reason: string): string => `${head}${style.yellow.bold("unknown")}: ${reason}; ${counts}`;
  const last = vacuous.at(-1);
  if (report.totals.unknown > 0 || last === undefined) return [...reasons, line(causeOf(report))];
  // A reason with advice keeps its own line above the verdict, because the advice may end with a command to copy.
  const [brief, advice] = last.split(last.includes("\n") ? /: |\n/ : /\. (?=[A-Z])/);
  return [...(advice === undefined ? reasons.slice(0, -1) : reasons), line(brief!)];
}

/** Replaces the report's codes for why a fault was not injected, such as "no-target", by their descriptions. */
function withoutCodes(reason: string): string {
  return reason.replace(/(?<=[( ]\d+) ([a-z-]+)(?=[,)])/g, (whole, code: string) =>
    Object.hasOwn(MISS_REASONS, code) ? `: ${MISS_REASONS[code as MissCode]}` : whole,
  );
}

function causeOf({ scenarios, totals, setAside }: CampaignReport): string {
  const causes = new Set(scenarios.flatMap(({ unknowns }) => unknowns.map(({ property }) => CAUSES[property])));
  if (setAside !== undefined) return `${counted(setAside.length, "killed run")} could not be repeated`;
  if (totals.unknown === 0) return "the campaign ended before it had run all that a pass needs";
  return `${counted(totals.unknown, "run")} ${(causes.size === 1 && [...causes][0]) || "could not be checked"}, as shown above`;
}
