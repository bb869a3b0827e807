/** What a campaign is given, and what it tells while it runs. */
import type { ValidationMode } from "../run/specification/validation.ts";
import type { LeftOut } from "./summary/campaign-report.ts";
import type { Cataloged } from "./catalog.ts";
import type { Measurement } from "./coverage/measurement.ts";
import type { Elsewhere } from "./workers/executor.ts";
import type { EpisodesReport } from "./summary/episodes.ts";
import type { FailureDetails } from "./workers/protocol.ts";
import type { RunLine } from "./store/run-line.ts";
import type { PlannedRun, RunPlan } from "./runs/run-plan.ts";
import type { ScenarioPlace } from "./scenario-place.ts";
import type { Store } from "./store/store.ts";
import type { Origin } from "./runs/run-name.ts";
import type { Aggregate } from "./summary/aggregate.ts";

export type CampaignOptions = {
  /** The scenarios that the runs belong to, from `selectScenarios`. */
  readonly scenarios: readonly Cataloged[];
  /** A list of runs, or a plan that generates them on demand. A list gains the known failures of corpus/. */
  readonly runs: readonly PlannedRun[] | RunPlan;
  /** The results of an interrupted campaign. Their runs are not repeated. */
  readonly finished?: Iterable<RunLine>;
  /** For the report: the common prefix of the seeds, or null. */
  readonly base: string | null;
  /** For the report: a description of the seeds, such as "1..100". */
  readonly seedsText: string;
  /** Every seed is required: if the campaign stops early, its verdict is at best unknown. Default: false. */
  readonly isExact?: boolean;
  /** The number of seeds is open: remaining seeds do not count as not run, and `total` in events is infinite. */
  readonly isEndless?: boolean | undefined;
  /** The number of worker processes. */
  readonly workers: number;
  /** The wall-clock limit of one run. A run that exceeds it twice is unknown. */
  readonly runMsMax?: number;
  /** The memory limit of one worker process. */
  readonly residentMbMax?: number;
  /** Start no run after this time. */
  readonly timeLimitMs?: number;
  /** How many runs may search near each entry of the corpus that does not fail as recorded. */
  readonly corpusRunsMax?: number;
  /** Start no run after this many failures. Known failures do not count. */
  readonly failuresMax?: number;
  /** If given, only runs that violate this property count towards `failuresMax`, and shrinking prefers them. */
  readonly failuresOf?: string;
  /** For the account of routes: the episodes of the only scenario, if another campaign has just run them. */
  readonly earlierEpisodes?: EpisodesReport | undefined;
  /** Stop when the next run is expected to add less new coverage than this (`newPerRun` of the report). */
  readonly newPerRunMin?: number;
  /** Execute every run twice to check determinism, instead of a sample. */
  readonly isVerifyingAll?: boolean;
  /** False disables the monitors. Default: true. */
  readonly hasMonitors?: boolean;
  /** Whether the design rules of built-in systems fail a run (true) or are ignored (false). By default they warn. */
  readonly hasDesignRules?: boolean | undefined;
  /** Find the functions of imported packages that are not called, for `tested.functions`. It slows the first runs. */
  readonly countsCalls?: boolean;
  /** The runs use a fixed plan. If none of its faults is injected in a scenario, the verdict is unknown. */
  readonly isPlanGiven?: boolean;
  /** Which runs are validated against the specification of their scenario. Default: a sample. */
  readonly validation?: ValidationMode;
  /** Where results and repros are written. Null writes nothing. */
  readonly store: Store | null;
  /** The catalogued bug that the scenarios were built with. Every repro records it. */
  readonly bug?: { readonly id: string; readonly patch: string };
  /** The Node binary of the workers. Default: that of this process. */
  readonly execPath?: string;
  /** Executes the runs on other machines. Determinism checks and traces still use local workers. */
  readonly elsewhere?: Elsewhere;
  /** Called for each result, failure, determinism violation and notice, and for progress in the corpus. */
  readonly onEvent?: (event: CampaignEvent) => void;
  /** Stops the campaign. The results so far are kept. */
  readonly signal?: AbortSignal;
};

/** What a campaign needs besides. */
export type ConductedOptions = CampaignOptions & {
  /** The entries of the corpus. Known ones run even if the plan does not have them. */
  readonly corpus: readonly PlannedRun[];
  /** The sums of the campaign that these runs continue. */
  readonly aggregate?: Aggregate;
  readonly leftOut?: LeftOut | undefined;
  /** It is a round of `--watch`. */
  readonly isWatched?: boolean;
  /** The part of the time limit that is left for shrinking, once a run has failed. */
  readonly reserveMs?: number;
  /** Gets the code coverage of each run's first execution, not of traces and determinism checks. */
  readonly measurement?: Measurement | undefined;
};

/** The options that determine how the runs are executed and when the campaign stops. */
export type RunningOptions = Pick<
  CampaignOptions,
  | "workers"
  | "timeLimitMs"
  | "runMsMax"
  | "corpusRunsMax"
  | "failuresMax"
  | "failuresOf"
  | "earlierEpisodes"
  | "newPerRunMin"
  | "isVerifyingAll"
  | "hasMonitors"
  | "hasDesignRules"
  | "countsCalls"
  | "validation"
>;

export type CampaignEvent =
  | {
      readonly type: "run";
      readonly line: RunLine;
      readonly done: number;
      readonly total: number;
      /** Every property that was checked. The line has only those that are not valid. */
      readonly properties?: RunLine["properties"];
    }
  /** Follows each replay of an entry of the corpus, and each run near one. An entry has one `run` event, at its end. */
  | {
      readonly type: "search";
      /** As in the last `run` event. They count each entry once, and no run near it. */
      readonly done: number;
      readonly total: number;
      /** The entries whose recorded runs have no result yet. */
      readonly entriesToReplay?: number;
      readonly nearRuns: number;
      /** The most that `nearRuns` can reach. It falls when the search near an entry ends early. */
      readonly nearRunsMax: number;
      /** The time of these replays and runs so far, summed over the workers, like `wallMs` of the lines. */
      readonly wallMs: number;
    }
  | {
      readonly type: "failure";
      readonly line: RunLine;
      readonly details: FailureDetails;
      /** The source location of the scenario, unless it is built in. */
      readonly place?: ScenarioPlace;
    }
  | {
      readonly type: "divergence";
      readonly scenario: string;
      readonly seed: string;
      readonly isCorpus?: true;
      /** Absent for a seed, and for an entry of the corpus. */
      readonly origin?: Origin;
      readonly difference: string;
    }
  | { readonly type: "notice"; readonly message: string };
