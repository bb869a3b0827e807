/** Plans a campaign's runs of service episodes, and adds up their results. */
import {
  type EpisodeReport,
  episodeRunsOf,
  episodeSeed,
  type Finding,
  gapRecordsOf,
  gapText,
  isSameBug,
  merged,
} from "../../run/episodes/episodes.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Cataloged } from "../catalog.ts";
import type { RunLine } from "../store/run-line.ts";
import type { PlannedRun, RunPlan } from "../runs/run-plan.ts";
import { compareSeeds } from "../runs/seed-order.ts";

/** The values of `--episodes`. With `only`, no run has random faults. With `skip`, no episodes run. */
export const EPISODE_CHOICES = ["only", "skip"] as const;
export type EpisodeChoice = (typeof EPISODE_CHOICES)[number];

/**
 * A bug found by episodes, with the seed and repro of the first run that showed it. `runs` counts all runs that did.
 */
export type CampaignFinding = Finding & { readonly seed: string; readonly repro: string | null; readonly runs: number };

/** The combined results of a scenario's runs of episodes. Findings with the same cause are merged. */
export type EpisodesReport = Omit<EpisodeReport, "findings"> & {
  readonly runs: number;
  readonly wallMs: number;
  readonly findings: readonly CampaignFinding[];
};

/**
 * Returns the runs of episodes for the selected scenarios. Throws UsageError if episodes were explicitly requested, and
 * there are none.
 */
export function episodeRuns(
  selected: readonly Cataloged[],
  choice: EpisodeChoice | undefined,
  isExhaustive = false,
): PlannedRun[] {
  if (choice === "skip") return [];
  if ((choice === "only" || isExhaustive) && selected.every(({ scenario }) => scenario.service?.episodes === undefined))
    throw new UsageError(`${isExhaustive ? "--exhaustive" : "--episodes only"}: no selected scenario has episodes.`);
  return selected.flatMap((entry) =>
    Array.from({ length: episodeRunsOf(entry.scenario, isExhaustive)?.count ?? 0 }, (_, i) => ({
      entry,
      input: { seed: episodeSeed(i + 1, isExhaustive) },
      origin: "episodes" as const,
    })),
  );
}

/** How many runs of episodes of this scenario a plan has. */
export function episodesPlanned(plan: RunPlan, scenario: string): number {
  // In a scenario without episodes, seeds with the names of episode runs are ordinary seeds.
  const entry = plan.entries?.find(({ ref }) => ref.name === scenario);
  if (entry !== undefined && entry.scenario.service?.episodes === undefined) return 0;
  const isExhaustive = plan.indexOf({ scenario, seed: episodeSeed(1, true) }) >= 0;
  let count = 0;
  while (plan.indexOf({ scenario, seed: episodeSeed(count + 1, isExhaustive) }) >= 0) count++;
  return count;
}

/** Returns a message if some of a scenario's planned runs of episodes were not executed, which prevents a pass. */
export function episodesLeftOut(
  plan: RunPlan,
  { name, episodes }: { readonly name: string; readonly episodes?: EpisodesReport },
): string[] {
  const missing = episodesPlanned(plan, name) - (episodes?.runs ?? 0);
  return missing > 0 ? [`the campaign ended before ${missing} of the runs of episodes of ${name}`] : [];
}

/**
 * Combines the results of a scenario's runs of episodes, given in any order. `planned` is how many the campaign
 * planned.
 */
export function episodesOf(lines: readonly RunLine[], planned: number): EpisodesReport {
  const sorted = lines.toSorted((x, y) => Number(x.isCorpus) - Number(y.isCorpus) || compareSeeds(x.seed, y.seed));
  const own = sorted.filter(({ isCorpus }) => !isCorpus);
  const all = <T>(pick: (report: EpisodeReport) => readonly T[]): T[] =>
    own.flatMap(({ episodes }) => (episodes ? pick(episodes) : []));
  const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);
  const findings = new Map<string, CampaignFinding>();
  for (const { episodes, seed, repro } of sorted)
    for (const finding of episodes?.findings ?? []) {
      const first = [...findings.values()].find((each) => isSameBug(each, finding)) ?? {
        ...finding,
        seed,
        repro,
        runs: 0,
      };
      const runs = sorted.filter((line) => line.episodes?.findings.some((each) => isSameBug(first, each))).length;
      findings.set(first.accept, { ...((first.pair ?? finding.pair) ? merged(first, finding) : first), runs });
    }
  const missing = Math.max(0, planned - own.length);
  const undecided =
    missing + own.filter(({ properties }) => properties.some(({ verdict }) => verdict === "unknown")).length;
  const reason = `${undecided} of ${own.length + missing} runs of episodes did not finish`;
  const unfinished = undecided === 0 ? [] : [{ subject: "", kind: "other", reason }];
  const gaps = new Map([...unfinished, ...all(gapRecordsOf)].map((gap) => [JSON.stringify(gap), gap]));
  const routes = new Set(all((report) => report.routes));
  const effective = new Set(all((report) => report.effective ?? report.routes));
  return {
    runs: own.length,
    wallMs: Math.round(sum(own.map(({ wallMs }) => wallMs))),
    routes: [...routes],
    missed: [...new Set(all(({ missed = [] }) => missed))].filter((route) => !routes.has(route)),
    effective: [...effective],
    ineffective: all(({ ineffective = [] }) => ineffective).filter(({ route }) => !effective.has(route)),
    untested: all(({ untested = [] }) => untested),
    leftOut: [...new Set(all(({ leftOut = [] }) => leftOut))],
    episodes: sum(all(({ episodes }) => [episodes])),
    schedules: sum(all(({ schedules }) => [schedules])),
    gaps: [...gaps.values()].map(gapText),
    gapRecords: [...gaps.values()],
    writing: [...new Set(all(({ writing = [] }) => writing))],
    failing: [...new Set(all(({ failing = [] }) => failing))],
    findings: [...findings.values()],
    notes: [...new Set(all(({ notes }) => notes))],
  };
}
