import type { CampaignTotals, ScenarioReport } from "./aggregate.ts";
import type { ControlFinding } from "../failures/control-findings.ts";
import type { CorpusReport } from "../corpus/report.ts";
import type { ChangeCoverage } from "../coverage/changed/change.ts";
import type { CodeCoverage } from "../coverage/summary.ts";
import type { FailureKindReport } from "../failures/kinds.ts";
import type { Unreached } from "./reachability.ts";
import type { CostReport } from "../costs/cost-report.ts";

/** The result of a campaign, as stored in report.json. */
export type CampaignReport = {
  readonly tool: "seedbed";
  readonly version: string;
  /** The version of this document's format; absent means 1. */
  readonly format?: number;
  readonly verdict: "held" | "failed" | "unknown";
  readonly base: string | null;
  readonly seeds: string;
  readonly workers: number;
  /** How many runs were executed twice, and how many of them differed. */
  readonly determinism: { readonly checked: number; readonly differed: number };
  /** Reachability properties that no run satisfied. */
  readonly sometimesMissed: readonly string[];
  /** The reachability properties that no run satisfied, each with the scenario that declares it. */
  readonly unreached: readonly Unreached[];
  /** How much new coverage the next run is expected to add (docs/reference/cli.md). */
  readonly newPerRun: number;
  /** Why the runs together tested too little, such as a plan without effect. The verdict is then unknown. */
  readonly vacuous?: readonly string[];
  /** Why some planned runs were not executed; absent if all were. */
  readonly stopped?: StopReason;
  readonly interrupted?: true;
  /** The runs that were killed once, and were not retried because the campaign was interrupted. */
  readonly setAside?: readonly string[];
  /** The shards that `merge --partial` did not have, such as "2/4"; absent if it had all. */
  readonly missingShards?: readonly string[];
  /** The failures by scenario and kind, known ones included. Absent in reports of earlier releases. */
  readonly failureKinds?: readonly FailureKindReport[];
  /** The failures that also occur without any fault, or that need the strict disk model. Absent if none was found. */
  readonly controlFindings?: readonly ControlFinding[];
  /** The results of the corpus entries. Absent in reports of earlier releases. */
  readonly corpus?: CorpusReport;
  /** The scenarios whose aimed runs were skipped because the seeds were given as a range. Absent if there are none. */
  readonly aimedSkipped?: readonly string[];
  /** The default number of seeds. Present only if the campaign ran out of those seeds before its time limit. */
  readonly endedByDefaultSeeds?: number;
  /** The comparison of failures and marks with an earlier campaign. Present only with `--baseline`. */
  readonly baseline?: BaselineReport;
  /** With --baseline: how the costs have changed. */
  readonly costs?: CostReport;
  readonly scenarios: readonly ScenarioReport[];
  readonly totals: CampaignTotals;
  readonly residentMbPeak: number;
  /** The code coverage of the runs. Present only with `--coverage` (docs/campaigns/coverage.md). */
  readonly codeCoverage?: CodeCoverage;
  /** What the runs have executed of the changed lines. Present only with `--changed`. */
  readonly changed?: ChangeCoverage;
};

/**
 * Why a campaign stopped early.
 * - `time`: `--time-limit`.
 * - `failures`: `--bail`, `--max-failures` or a repeated `scenario-error`.
 * - `novelty`: `--until`.
 * - `interrupted`: a signal.
 * - `shards`: it was merged while some shards were missing.
 */
export type StopReason = "time" | "failures" | "novelty" | "interrupted" | "shards";

/** The runs that a campaign's options left out, although the user may have expected them. The report mentions them. */
export type LeftOut = {
  readonly corpus?: CorpusReport["skipped"];
  /** A message for each corpus file that belongs to no scenario. */
  readonly orphans?: readonly string[];
  readonly moved?: CorpusReport["moved"];
  readonly aimed?: readonly string[];
  /**
   * The names of the settings that `--set` fixed. Absent for individually listed seeds, which need not cover any
   * values.
   */
  readonly fixed?: readonly string[] | undefined;
  /** The number of seeds per scenario. Present only if the user did not choose it. */
  readonly defaultSeeds?: number | undefined;
};

/** A kind of failure that occurred in the baseline campaign, but not in this campaign. */
export type AbsentKind = {
  readonly scenario: string;
  readonly kind: string;
  /** The number of the baseline's runs that had this kind of failure. */
  readonly count: number;
  /**
   * "gone": chance is unlikely to explain the absence of this kind of failure. "not seen": the absence may be chance.
   * "not run": this campaign does not have its scenario.
   */
  readonly status: "gone" | "not seen" | "not run";
  /**
   * The number of passing runs needed to call this kind of failure gone. Absent if no number suffices, because only the
   * corpus had it or the flags differ.
   */
  readonly runsNeeded?: number;
};

export type BaselineReport = {
  readonly folder: string;
  /** The flags that affect the runs, and that differ between this campaign and the baseline. */
  readonly otherFlags: readonly string[];
  /**
   * True if the baseline is from an earlier release, which stored only signatures. They distinguish fewer causes than
   * kinds do.
   */
  readonly isBySignature: boolean;
  readonly absentKinds: readonly AbsentKind[];
  /**
   * The marks that the baseline reached `count` times and this campaign never did, where chance is unlikely to explain
   * that.
   */
  readonly lostMarks: readonly { readonly scenario: string; readonly mark: string; readonly count: number }[];
};
