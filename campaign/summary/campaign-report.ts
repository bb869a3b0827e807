import type { CampaignTotals, ScenarioReport } from "./aggregate.ts";
import type { ControlFinding } from "../failures/control-findings.ts";
import type { CorpusReport } from "../corpus/report.ts";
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
  /** The same properties, with the scenarios that declare them. */
  readonly unreached: readonly Unreached[];
  /** How much new coverage the next run is expected to add (docs/reference/cli.md). */
  readonly newPerRun: number;
  /** Why the runs together tested too little, such as a plan without effect. The verdict is then unknown. */
  readonly vacuous?: readonly string[];
  /** Why some planned runs were not executed; absent if all were. */
  readonly stopped?: StopReason;
  readonly interrupted?: true;
  /** The runs that were killed once, and whose second attempt the interruption prevented. */
  readonly setAside?: readonly string[];
  /** The shards that `merge --partial` did not have, such as "2/4"; absent if it had all. */
  readonly missingShards?: readonly string[];
  /** The failures by scenario and kind, known ones included. Absent in reports of earlier releases. */
  readonly failureKinds?: readonly FailureKindReport[];
  /** The failures that need no fault, or that need the strict disk model; absent if none was found. */
  readonly controlFindings?: readonly ControlFinding[];
  /** Absent in reports of earlier releases. */
  readonly corpus?: CorpusReport;
  /** The scenarios whose aimed runs a range of seeds left out; absent if there are none. */
  readonly aimedSkipped?: readonly string[];
  /** The default number of seeds, if it ended the campaign before its time limit. */
  readonly endedByDefaultSeeds?: number;
  /** With --baseline. */
  readonly baseline?: BaselineReport;
  /** With --baseline: how the costs have changed. */
  readonly costs?: CostReport;
  readonly scenarios: readonly ScenarioReport[];
  readonly totals: CampaignTotals;
  readonly residentMbPeak: number;
  /** With --coverage (docs/campaigns/coverage.md). */
  readonly codeCoverage?: CodeCoverage;
};

/**
 * `time`: --time-limit; `failures`: --bail, --max-failures or a repeated `scenario-error`; `novelty`: --until; `interrupted`: a signal; `shards`:
 * merged while some were missing.
 */
export type StopReason = "time" | "failures" | "novelty" | "interrupted" | "shards";

/** What a choice of runs leaves out that the user may have expected. */
export type LeftOut = {
  readonly corpus?: CorpusReport["skipped"];
  /** A sentence for each file of the corpus that belongs to no scenario. */
  readonly orphans?: readonly string[];
  readonly moved?: CorpusReport["moved"];
  readonly aimed?: readonly string[];
  /** The settings that `--set` has fixed. Absent for listed seeds, which are not meant to cover any values. */
  readonly fixed?: readonly string[] | undefined;
  /** The number of seeds, if it is the default. */
  readonly defaultSeeds?: number | undefined;
};

/** A kind of the baseline that this campaign does not have. */
export type AbsentKind = {
  readonly scenario: string;
  readonly kind: string;
  /** In how many runs of the baseline it occurred. */
  readonly count: number;
  /** "not seen": its absence may be chance. "not run": this campaign does not have its scenario. */
  readonly status: "gone" | "not seen" | "not run";
  /** How many runs without it make it gone. Absent if no number would: only the corpus had it, or the flags differ. */
  readonly runsNeeded?: number;
};

export type BaselineReport = {
  readonly folder: string;
  /** The flags that change the runs, and that the two campaigns do not share. */
  readonly otherFlags: readonly string[];
  /** An earlier release wrote the baseline, which has only signatures. They separate fewer causes than kinds. */
  readonly isBySignature: boolean;
  readonly absentKinds: readonly AbsentKind[];
  /** The marks that the baseline reached `count` times, and whose absence from this campaign is hardly chance. */
  readonly lostMarks: readonly { readonly scenario: string; readonly mark: string; readonly count: number }[];
};
