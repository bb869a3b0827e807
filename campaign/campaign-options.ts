/** The options of a campaign, and the events that it emits while it runs. */
import type { ValidationMode } from "../run/specification/validation.ts";
import type { LeftOut } from "./summary/campaign-report.ts";
import type { Cataloged } from "./catalog.ts";
import type { Change } from "./coverage/changed/change.ts";
import type { Measurement } from "./coverage/measurement.ts";
import type { Elsewhere } from "./workers/executor.ts";
import type { EpisodesReport } from "./summary/episodes.ts";
import type { FailureDetails } from "./workers/protocol.ts";
import type { RunLine } from "./store/run-line.ts";
import type { GivenRun, PlannedRun, RunPlan } from "./runs/run-plan.ts";
import type { ScenarioPlace } from "./scenario-place.ts";
import type { Store } from "./store/store.ts";
import type { Origin } from "./runs/run-name.ts";
import type { Aggregate } from "./summary/aggregate.ts";

export type CampaignOptions = {
  /** The scenarios that the runs belong to, from `selectScenarios`. */
  readonly scenarios: readonly Cataloged[];
  /** A list of runs, or a plan that generates them on demand. The known failures in corpus/ are added to a list. */
  readonly runs: readonly (GivenRun | PlannedRun)[] | RunPlan;
  /** The results of an interrupted campaign. Their runs are not repeated. */
  readonly finished?: Iterable<RunLine>;
  /** The common prefix of the seeds, or null if they have none. Used in the report. */
  readonly base: string | null;
  /** For the report: a description of the seeds, such as "1..100". */
  readonly seedsText: string;
  /** True if every seed must run: a campaign that stops early is then unknown at best. Default: false. */
  readonly isExact?: boolean;
  /**
   * True if the number of seeds is unlimited. No seed is then reported as not run, and `total` in events is infinite.
   */
  readonly isEndless?: boolean | undefined;
  /** The number of worker processes. */
  readonly workers: number;
  /** The wall-clock limit of one run, in milliseconds. A run that exceeds it twice has the verdict unknown. */
  readonly runMsMax?: number;
  /** The memory limit of one worker process. */
  readonly residentMbMax?: number;
  /** Wall-clock milliseconds from the start of the campaign after which no further run starts. */
  readonly timeLimitMs?: number;
  /** Maximum number of variations to try for each corpus entry whose recorded run does not fail. */
  readonly corpusRunsMax?: number;
  /** Start no run after this many failures. Known failures do not count. */
  readonly failuresMax?: number;
  /** If given, only runs that violate this property count towards `failuresMax`, and shrinking prefers them. */
  readonly failuresOf?: string;
  /**
   * The episodes (interleaved requests) of the only scenario, if another campaign has just run them. They are included
   * in the service's route report.
   */
  readonly earlierEpisodes?: EpisodesReport | undefined;
  /** Stop when the next run is expected to add less new coverage than this (`newPerRun` of the report). */
  readonly newPerRunMin?: number;
  /** Execute every run twice to check determinism, instead of a sample. */
  readonly isVerifyingAll?: boolean;
  /** False disables the monitors. Default: true. */
  readonly hasMonitors?: boolean;
  /** Whether the design rules of built-in systems fail a run (true) or are ignored (false). By default they warn. */
  readonly hasDesignRules?: boolean | undefined;
  /**
   * Whether to find the functions of imported packages that no run calls, for `tested.functions` in the report. This
   * slows the first runs.
   */
  readonly countsCalls?: boolean;
  /**
   * True if the runs use a given fault plan. If none of its faults is injected in a scenario, the verdict is unknown.
   */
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

/** The campaign options, plus the internal options that Seedbed's own callers add. */
export type ConductedOptions = CampaignOptions & {
  /** The runs of the corpus entries. Entries marked as known failures run even if the run plan omits them. */
  readonly corpus: readonly PlannedRun[];
  /** The accumulated results of an earlier campaign that these runs continue. */
  readonly aggregate?: Aggregate;
  readonly leftOut?: LeftOut | undefined;
  /** True if the campaign is one round of `--watch`. */
  readonly isWatched?: boolean;
  /** The part of the time limit that is left for shrinking, once a run has failed. */
  readonly reserveMs?: number;
  /** Collects the code coverage of each run's first execution, but not of repeats for traces or determinism checks. */
  readonly measurement?: Measurement | undefined;
  /** The change that `--changed` tests. Like `measurement`, it applies only to each run's first execution. */
  readonly change?: Change | undefined;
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
      /** Every property that was checked in the run. `line` lists only the properties that are not valid. */
      readonly properties?: RunLine["properties"];
      /** Set if the campaign has enough failures, and starts no further seed. */
      readonly isStopping?: true;
    }
  /**
   * Emitted after each replay of a corpus entry, and after each variation of one. An entry has a single `run` event,
   * when all its runs have ended.
   */
  | {
      readonly type: "search";
      /**
       * The number of finished runs, as in the latest `run` event. `done` and `total` count each corpus entry once, and
       * do not count its variations.
       */
      readonly done: number;
      readonly total: number;
      /** The number of corpus entries whose recorded runs have no result yet. */
      readonly entriesToReplay?: number;
      readonly nearRuns: number;
      /**
       * The highest value that `nearRuns`, the number of variations run, can reach. It falls if an entry's search ends
       * early.
       */
      readonly nearRunsMax: number;
      /** Wall-clock time of the corpus replays and variations so far, in milliseconds, summed over all workers. */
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
      /** Why the run was part of the campaign. Absent for an ordinary seed and for a corpus entry. */
      readonly origin?: Origin;
      readonly difference: string;
    }
  | { readonly type: "notice"; readonly message: string };
