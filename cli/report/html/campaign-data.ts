/** Builds the data of a campaign's HTML page from the campaign's report. */
import type { EpisodesReport } from "../../../campaign/summary/episodes.ts";
import type { StoredReport, StoredScenario } from "../../../campaign/store/stored-campaign.ts";
import { controlText } from "../../../campaign/failures/control-findings.ts";
import type { EpisodeReport } from "../../../run/episodes/episodes.ts";
import type { RunResult } from "../../../run/result.ts";
import { remarkLines, sectionsOf } from "../account.ts";
import { type ClientNames, withClientNames } from "../../../run/clients/client-names.ts";
import { coverageText, episodeRemarks } from "../episodes.ts";
import { corpusConcerns, corpusLine } from "../corpus.ts";
import { costLines, costTable, limitText } from "../costs.ts";
import { baselineLines, failureKinds, remarksOf, shareText } from "../kinds.ts";
import { checksOf, determinismText, leftOutLines } from "./checked-data.ts";
import type {
  CampaignPage,
  CampaignPageFinding,
  CampaignPageScenario,
  PageAccount,
  PageEpisodes,
} from "./page-data.ts";

const SEEDS_MAX = 20;

/** Looks up what a campaign's folder stores about each failure, in addition to the report. */
export type StoredFailures = {
  /**
   * Returns the link from the campaign's page to the HTML page of the run with this repro, or null if there is no such
   * page.
   */
  readonly pageOf: (repro: string | null) => string | null;
  /** Returns a summary of the shrunk form of this repro, or null if no shrunk form violates `property`. */
  readonly smallestOf: (repro: string | null, property: string) => CampaignPageFinding["smallest"];
  readonly clientsOf?: (repro: string | null) => ClientNames | undefined;
  readonly replayOf?: (repro: string) => string;
};

export function campaignPage(report: StoredReport, stored: StoredFailures): CampaignPage {
  const { verdict, base, totals, scenarios } = report;
  return {
    page: "campaign",
    verdict,
    base,
    runs: scenarios.reduce((sum, { corpusRuns }) => sum + corpusRuns, totals.runs),
    wallMs: totals.wallMs,
    eventsPerSecond: totals.eventsPerSecond,
    scenarios: scenarios.filter(({ runs, corpusRuns }) => runs + corpusRuns > 0).map(rowOf),
    findings: scenarios.flatMap((scenario) => [
      ...failuresOf(report, scenario, stored),
      ...unknownsOf(scenario, stored),
    ]),
    episodes: scenarios.flatMap(({ name, episodes }) =>
      episodes === undefined ? [] : [episodesPart(name, episodes, stored.replayOf)],
    ),
    accounts: scenarios.flatMap(({ name, account, episodes }) => accountPart(name, account, episodes)),
    vacuous: [...(report.controlFindings ?? []).map(controlText), ...(report.vacuous ?? [])],
    notes: [
      ...baselineLines(report),
      ...costLines(report),
      ...corpusLine(report),
      ...corpusConcerns(report, (words) => `seedbed ${words}`),
    ],
    determinism: determinismText(report),
    leftOut: leftOutLines(report).filter((line) => !report.vacuous?.includes(line)),
    ...(report.costs?.rows[0] && { costs: costTable(report.costs) }),
    ...(report.costs?.limit !== undefined && { costLimit: { ratio: report.costs.limit, failure: limitText(report) } }),
  };
}

/** Builds the page for a single run of a service's episodes. It shows the findings, and no trace. */
export function episodesPage({ scenario, verdict }: RunResult, report: EpisodeReport, replay: string): CampaignPage {
  const part = episodesPart(scenario, report, undefined);
  const episodes = [{ ...part, findings: part.findings.map((each) => ({ ...each, replay })) }];
  return {
    page: "campaign",
    verdict,
    base: null,
    runs: 1,
    wallMs: 0,
    eventsPerSecond: 0,
    scenarios: [],
    findings: [],
    episodes,
    accounts: accountPart(scenario, undefined, report),
    leftOut: [],
  };
}

/**
 * Returns the route report for the page. A single run, or a campaign of an earlier release, has no route report, only
 * the remarks of its episodes.
 */
function accountPart(scenario: string, account: StoredScenario["account"], episodes?: EpisodeReport): PageAccount[] {
  if (account !== undefined) return [{ scenario, sections: sectionsOf(account), remarks: remarkLines(account) }];
  const remarks = episodes === undefined ? [] : episodeRemarks(episodes);
  return remarks.length === 0 ? [] : [{ scenario, sections: [], remarks }];
}

function episodesPart(
  scenario: string,
  report: EpisodeReport | EpisodesReport,
  replayOf: StoredFailures["replayOf"],
): PageEpisodes {
  const findings = report.findings.map((each) => {
    const repro = "repro" in each ? each.repro : null;
    return { ...each, replay: repro === null ? null : (replayOf?.(repro) ?? null) };
  });
  return { scenario, coverage: coverageText(report), findings };
}

function rowOf(scenario: StoredScenario): CampaignPageScenario {
  const { name, runs, corpusRuns, held, failed, unknown, operations, events, faults, marks } = scenario;
  const { wallMsMedian, completedMedian, invokedInFaultWindowPerCent, infoPerCent, effectiveFaultsMedian } =
    scenario.floors;
  return {
    name,
    description: scenario.description,
    checks: checksOf(scenario),
    allowedKinds: scenario.allowedKinds,
    runs: runs + corpusRuns,
    held,
    failed,
    ...(scenario.known === undefined ? {} : { known: scenario.known }),
    unknown,
    operations,
    events,
    wallMsMedian,
    faults,
    marks,
    floors: { completedMedian, invokedInFaultWindowPerCent, infoPerCent, effectiveFaultsMedian },
  };
}

/** Returns one finding for each kind of failure, except the kinds that the episodes' findings already describe. */
function failuresOf(report: StoredReport, scenario: StoredScenario, stored: StoredFailures): CampaignPageFinding[] {
  const kinds = failureKinds({ ...report, scenarios: [scenario] }).filter(
    ({ property }) => !scenario.episodes?.findings.some(({ check }) => check === property),
  );
  return kinds.map((each) => {
    const { kind, property, reason, count, share, known, repro } = each;
    const runs = [each, ...each.failures.filter((other) => other.seed !== each.seed || other.repro !== repro)];
    const smallest = runs.map((run) => stored.smallestOf(run.repro, property)).find((found) => found !== null) ?? null;
    const names = stored.clientsOf?.(repro);
    // Quote the shrunk run, as the terminal does. It may have fewer clients, so its process numbers map to other client
    // names.
    const shrunkNames = { get: (process: number) => names?.get(process % (smallest?.clients ?? Infinity)) };
    return {
      scenario: scenario.name,
      property,
      kind,
      verdict: known === undefined ? "failed" : "known",
      reason: withClientNames(smallest?.reason ?? reason, shrunkNames),
      runs: count,
      remarks: [`${shareText(share)} of all`, ...remarksOf(each)],
      seeds: runs.slice(0, SEEDS_MAX).map((run) => ({ seed: run.seed, page: stored.pageOf(run.repro) })),
      replay: each.replay ?? (repro === null ? null : (stored.replayOf?.(repro) ?? null)),
      smallest,
    };
  });
}

function unknownsOf({ name, unknowns }: StoredScenario, { pageOf }: StoredFailures): CampaignPageFinding[] {
  return unknowns.map(({ property, reason, runs, seed, repro }) => ({
    scenario: name,
    property,
    verdict: "unknown",
    reason,
    runs,
    seeds: [{ seed, page: pageOf(repro) }],
    smallest: null,
  }));
}
