/** Compares a campaign with an earlier one: which kinds of failure are new or gone, and which marks were lost. */
import * as fs from "node:fs";
import { type BaselineFile, RUN_FLAGS, readBaselineFile } from "../costs/baseline-file.ts";
import type { AbsentKind, CampaignReport } from "./campaign-report.ts";
import type { FailureKindReport } from "../failures/kinds.ts";
import { type EarlierReport, type Share, shareIn, withHigherShares } from "../corpus/known-shares.ts";
import { StoredCampaign, type StoredFlags } from "../store/stored-campaign.ts";

export type Baseline = {
  /** The path given to `--baseline`: a campaign's folder, or a baseline file. */
  readonly folder: string;
  readonly flags: StoredFlags;
  readonly report: EarlierReport;
  /** The content of the baseline file, with the saved costs. Absent for a campaign folder of an earlier release. */
  readonly file?: BaselineFile;
  /**
   * Returns how many runs of the baseline reached a mark. The report has only the total number of times it was reached.
   */
  readonly runsWith?: (scenario: string, mark: string) => number;
};

/**
 * Significance level: the accepted probability of reporting a kind of failure as gone although its rate is unchanged.
 */
const ERROR_MAX = 0.05;

/** Reads a baseline from a finished campaign's folder or from a baseline file. Throws UsageError for any other path. */
export function readBaseline(folder: string): Baseline {
  if (fs.existsSync(folder) ? fs.statSync(folder).isFile() : folder.endsWith(".json")) {
    const file = readBaselineFile(folder);
    // Leave `marks` empty, because the marks of a baseline file are compared as costs instead.
    const scenarios = file.scenarios.map((each) => ({ ...each, marks: {}, failures: [] }));
    return { folder, flags: file.flags, report: { ...file, scenarios }, file };
  }
  const stored = new StoredCampaign(folder);
  const baseline = { folder, flags: stored.config().flags, report: stored.report(), runsWith: markRunsOf(stored) };
  return stored.has("baseline") ? { ...baseline, file: readBaselineFile(stored.path("baseline")) } : baseline;
}

function markRunsOf(stored: StoredCampaign): NonNullable<Baseline["runsWith"]> {
  const counts = new Map<string, number>();
  for (const { line } of stored.has("results") ? stored.results() : [])
    for (const key of Object.keys(line.marks).map((mark) => `${line.scenario} ${mark}`))
      counts.set(key, (counts.get(key) ?? 0) + 1);
  return (scenario, mark) => counts.get(`${scenario} ${mark}`) ?? 0;
}

/**
 * Returns how many runs without a failure show that it is gone, if it occurred `count` times in `runs` baseline runs.
 * At an unchanged rate, each failure falls into the baseline with a probability equal to its share of all runs. With
 * this many new runs, it is unlikely that all of them did.
 */
export function runsNeeded({ count, runs }: { readonly count: number; readonly runs: number }): number {
  return Math.ceil(runs * (Math.exp(-Math.log(ERROR_MAX) / count) - 1));
}

export function withBaseline(report: CampaignReport, flags: StoredFlags, baseline: Baseline): CampaignReport {
  const otherFlags = RUN_FLAGS.filter((name) => JSON.stringify(flags[name]) !== JSON.stringify(baseline.flags[name]));
  const stored = withCurrentNames(baseline.report, report);
  const earlier = earlierKinds(stored, report);
  const earlierShare = ({ scenario, kind }: Named): Share | undefined =>
    otherFlags.length > 0 ? undefined : shareIn(stored, scenario, kind);
  const now = withHigherShares(report, "shareInBaseline", earlierShare).failureKinds ?? [];
  const has = (kinds: readonly Named[], { scenario, kind }: Named): boolean =>
    kinds.some((each) => each.scenario === scenario && each.kind === kind);
  const absentKinds = earlier
    .filter((each, i) => !has(now, each) && !has(earlier.slice(0, i), each))
    .map(({ scenario, kind, count, corpusCount }): AbsentKind => {
      const { runs } = baseline.report.scenarios.find(({ name }) => name === scenario)!;
      const own = report.scenarios.find(({ name }) => name === scenario);
      if (own === undefined) return { scenario, kind, count, status: "not run" };
      if (otherFlags.length > 0 || count === corpusCount) return { scenario, kind, count, status: "not seen" };
      const needed = runsNeeded({ count: count - corpusCount, runs });
      // Count only passing seeds as evidence. A run that failed otherwise, or has no verdict, may not have reached this
      // failure. The baseline's own seeds do not count either, because they were chosen for not failing.
      return {
        scenario,
        kind,
        count,
        status: own.held - own.corpusRuns - (own.baselineRuns ?? 0) >= needed ? "gone" : "not seen",
        runsNeeded: needed,
      };
    });
  const lostMarks = baseline.report.scenarios.flatMap(({ name, marks, runs }) => {
    const own = report.scenarios.find((each) => each.name === name && each.runs > 0);
    const lost = Object.entries(marks).filter(([mark, times]) => {
      const count = baseline.runsWith?.(name, mark) || Math.min(times, runs);
      return own !== undefined && !Object.hasOwn(own.marks, mark) && own.held >= runsNeeded({ count, runs });
    });
    return lost.map(([mark, count]) => ({ scenario: name, mark, count }));
  });
  return {
    ...report,
    failureKinds: now.map((each) => ({ ...each, status: has(earlier, each) ? "persisting" : "new" })),
    baseline: {
      folder: baseline.folder,
      isBySignature: baseline.report.failureKinds === undefined,
      otherFlags,
      absentKinds,
      lostMarks,
    },
  };
}

type Named = Pick<FailureKindReport, "scenario" | "kind">;
type Counted = Pick<FailureKindReport, "scenario" | "kind" | "count" | "corpusCount">;

function withCurrentNames(stored: EarlierReport, { failureKinds: now = [] }: CampaignReport): EarlierReport {
  const failureKinds = stored.failureKinds?.flatMap((row) => {
    const same = now.filter(
      (each) => each.scenario === row.scenario && [each.kind, ...(each.formerKinds ?? [])].includes(row.kind),
    );
    return same.length === 0 ? row : [...new Set(same.map(({ kind }) => kind))].map((kind) => ({ ...row, kind }));
  });
  return { ...stored, ...(failureKinds && { failureKinds }) };
}

/**
 * Returns the baseline's kinds of failure. A report of an earlier release has only signatures, so each is mapped to the
 * kinds of the current runs with that signature.
 */
function earlierKinds({ failureKinds, scenarios }: EarlierReport, now: CampaignReport): readonly Counted[] {
  if (failureKinds !== undefined) return failureKinds;
  return scenarios.flatMap(({ name, failures }) => {
    const known = (now.failureKinds ?? []).flatMap((each) =>
      each.scenario === name ? { ...each, kinds: [each.kind] } : [],
    );
    const today = [...(now.scenarios.find((each) => each.name === name)?.failures ?? []), ...known];
    return [...new Set(failures.map(({ signature, property }) => signature ?? property))].flatMap((signature) => {
      const same = failures.filter((each) => (each.signature ?? each.property) === signature);
      const counts = { scenario: name, count: same.length, corpusCount: same.filter((each) => each.isCorpus).length };
      const kinds = today.flatMap((each) => (each.signature === signature ? (each.kinds ?? []) : []));
      return (kinds.length === 0 ? [signature] : [...new Set(kinds)]).map((kind) => ({ ...counts, kind }));
    });
  });
}
