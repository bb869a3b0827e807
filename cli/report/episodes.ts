/** Formats the episodes of a service's campaign or run as text: their findings, and what they covered. */
import type { ChalkInstance } from "chalk";
import type { CampaignFinding } from "../../campaign/summary/episodes.ts";
import { type EpisodeReport, type Finding, findingLines, type Gap, gapRecordsOf } from "../../run/episodes/episodes.ts";
import { remarkLines } from "./account.ts";
import { counted } from "./style.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";

export type EpisodeTextOptions = {
  readonly style: ChalkInstance;
  /** Returns the command that replays a finding of a campaign's episodes. */
  readonly replay?: (finding: CampaignFinding) => string;
};

export function episodeLines(report: EpisodeReport, options: EpisodeTextOptions): string[] {
  const { findings } = report;
  const found = findings.length === 0 ? "no finding" : counted(findings.length, "finding");
  return [
    ...findings.flatMap((each) => [...oneFinding(each, options), ""]),
    `episodes: ${found}; ${coverageText(report)}`,
  ];
}

export function coverageText(report: EpisodeReport): string {
  const { routes, schedules, episodes } = report;
  const covered = `${counted(schedules, "schedule")} of ${counted(routes.length, "write route")}`;
  return `covered ${gapsOf(report).length === 0 ? `all ${covered}` : `${covered}, which is not all`}, in ${counted(episodes, "episode")}`;
}

function oneFinding(finding: Finding | CampaignFinding, { style, replay }: EpisodeTextOptions): string[] {
  const [title, ...lines] = findingLines(finding);
  const command = replay !== undefined && "seed" in finding ? [`  replay: ${replay(finding)}`] : [];
  return [style.red.bold(title), ...lines, ...command];
}

/**
 * Returns the remarks on what the episodes of a single run left untested. A campaign has these remarks in its route
 * report.
 */
export function episodeRemarks(report: EpisodeReport): string[] {
  return remarkLines({ gaps: [], gapRecords: gapsOf(report), leftOut: report.leftOut ?? [], warnings: report.notes });
}

function gapsOf(report: EpisodeReport): Gap[] {
  const { untested = [], ineffective = [] } = report;
  const routes = [...untested, ...ineffective].map(({ route, kind = "routes", reason }) => ({
    subject: route,
    kind,
    reason,
  }));
  return [...gapRecordsOf(report), ...routes];
}

/** True if the campaign tested real processes, which is the only case with episodes but no simulator events. */
export function isRealTime({ totals, scenarios }: CampaignReport): boolean {
  return totals.events === 0 && scenarios.some(({ episodes }) => episodes !== undefined);
}
