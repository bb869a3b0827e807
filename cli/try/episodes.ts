/** The episode phase of `seedbed try`: runs all episodes of the scenario, and prints one finding for each cause. */
import { type Finding, isSameBug } from "../../run/episodes/episodes.ts";
import * as path from "node:path";
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import { selectScenarios } from "../../campaign/catalog.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { CampaignFinding } from "../../campaign/summary/episodes.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import type { CampaignArguments } from "../campaign-arguments.ts";
import { type CampaignExtras, campaignWithShrinking } from "../commands/campaign.ts";
import { writeReport } from "../library/report.ts";
import { episodeLines } from "../report/episodes.ts";
import { progressReporter, type Reporter, type Terminal } from "../report/reporters.ts";

export const CAMPAIGN_FLAGS: Omit<CampaignArguments, "shrink" | "scenarios"> = {
  ...{ bail: false, lastFailed: false, json: false, quiet: true, verbose: false, verifyDeterminism: false },
  ...{ seed: [], set: [], monitors: true, all: false },
};

/**
 * Runs a scenario's episodes and prints their findings. A scenario without episodes passes. The caller prints the route
 * report, because runs with random faults may add to it.
 */
export async function runEpisodes(
  campaign: Omit<CampaignArguments, "shrink">,
  terminal: Terminal,
  extras: CampaignExtras,
  isAbandoned: () => boolean = () => false,
): Promise<{ readonly exitCode: number; readonly report?: ScenarioReport | undefined }> {
  const [entry] = await selectScenarios({ arguments: campaign.scenarios, isAll: false });
  if (!entry?.scenario.service?.episodes?.count) return { exitCode: EXIT.held };
  terminal.err("running episodes: races, crashes and errors of each write …\n");
  const progress = progressReporter(terminal);
  const announced: Finding[] = [];
  const reporter: Reporter = {
    onEvent: (event) => {
      for (const finding of event.type === "run" ? (event.line.episodes?.findings ?? []) : []) {
        if (terminal.isLive) terminal.status("");
        if (!announced.some((each) => isSameBug(each, finding))) terminal.err(`found: ${finding.title}\n`);
        announced.push(finding);
      }
      progress.onEvent(event);
    },
    onEnd: (report) => {
      progress.onEnd(report);
      if (!isAbandoned()) for (const line of linesOf(report, terminal)) terminal.out(`${line}\n`);
    },
  };
  const { exitCode, stored } = await campaignWithShrinking(
    { ...campaign, episodes: "only", shrink: false },
    [reporter],
    extras,
  );
  if (exitCode === EXIT.failed && stored !== undefined && announced.length > 0)
    terminal.out(`report: ${path.relative(process.cwd(), (await writeReport(stored.folder)).file)}\n`);
  return { exitCode, report: stored?.report.scenarios[0] };
}

function linesOf({ scenarios, vacuous = [] }: CampaignReport, { style, replayCommand }: Terminal): string[] {
  return scenarios.flatMap(({ name, episodes, unknowns, account }) => {
    if (episodes === undefined) return [];
    const replay = ({ repro, seed }: CampaignFinding): string => replayCommand(repro, name, seed);
    const lines = episodeLines(episodes, { style, replay });
    const reasons = vacuous.filter((reason) => !account?.objections?.includes(reason));
    return [
      ...(episodes.findings.length === 0 ? [] : [""]),
      ...lines,
      ...[...unknowns.map(({ reason }) => reason), ...reasons].map((reason) => `unknown: ${reason}`),
    ];
  });
}
