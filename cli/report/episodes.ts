/** The episodes of a campaign or a run: their findings, and what they covered. */
import type { ChalkInstance } from "chalk";
import type { CampaignFinding } from "../../campaign/episodes.ts";
import { type EpisodeReport, type Finding, findingLines } from "../../run/episodes.ts";
import { counted } from "./style.ts";

export type EpisodeWish = {
  readonly style: ChalkInstance;
  readonly isVerbose: boolean;
  /** The command that replays a finding of a campaign. */
  readonly replay?: (finding: CampaignFinding) => string;
};

export function episodeLines(report: EpisodeReport, wish: EpisodeWish): string[] {
  return [...report.findings.flatMap((each) => [...oneFinding(each, wish), ""]), ...coverageLines(report, wish)];
}

export function coverageText({ routes, schedules, episodes, gaps }: EpisodeReport): string {
  const covered = `${counted(schedules, "schedule")} of ${counted(routes.length, "write route")}`;
  return `covered ${gaps.length === 0 ? `all ${covered}` : `${covered}, which is not all`}, in ${counted(episodes, "episode")}`;
}

function oneFinding(finding: Finding | CampaignFinding, { style, replay }: EpisodeWish): string[] {
  const [title, ...lines] = findingLines(finding);
  const command = replay !== undefined && "seed" in finding ? [`  replay: ${replay(finding)}`] : [];
  return [style.red.bold(title), ...lines, ...command];
}

function coverageLines(report: EpisodeReport, { style, isVerbose }: EpisodeWish): string[] {
  const { findings, gaps, notes } = report;
  const found = findings.length === 0 ? "no finding" : counted(findings.length, "finding");
  const noted = isVerbose
    ? notes.map((note) => `  note: ${note}`)
    : [
        `  ${counted(notes.length, "note")} on differences that fail no check: --verbose shows ${notes.length === 1 ? "it" : "them"}`,
      ];
  return [
    `episodes: ${found}; ${coverageText(report)}`,
    ...gaps.map((gap) => style.yellow(`  not covered: ${gap}`)),
    ...(notes.length === 0 ? [] : noted),
  ];
}
