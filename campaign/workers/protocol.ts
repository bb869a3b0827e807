/** The JSON messages between a campaign's main process and its worker processes (runners). */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";
import type { HostDiskOptions } from "../../sim/disk/host-disk.ts";
import type { ScenarioRef } from "../catalog.ts";
import type { FailedOperation } from "../corpus/operations.ts";
import type { ScriptCounts } from "../coverage/script.ts";
import type { Selection } from "../coverage/selection.ts";
import type { Variables } from "../variable-reads.ts";
import type { FaultWindow, RunInput, RunOutcome, RunResult } from "../../run/result.ts";
import type { RunSettings, ProgressSignal } from "../../runtime/processes/progress.ts";

export type Job = {
  readonly id: number;
  readonly scenario: ScenarioRef;
  readonly input: RunInput;
  /**
   * The `--run-timeout` with which this run, or the failure that it varies, was found. It can only raise the time
   * limit.
   */
  readonly runMsMax?: number | undefined;
  readonly hasMonitors: boolean;
  /**
   * True if the input is fully specified but was generated from its seed, so that it gets the same follow-up runs as
   * any seed.
   */
  readonly isDrawn?: boolean;
  readonly hasStates?: boolean;
  readonly countsCalls?: boolean;
  /** Enables extra checks, such as that messages are not modified. Used for the second execution of a sampled run. */
  readonly isDeepChecking: boolean;
  readonly isSampling?: boolean;
  /** Adds real delays and garbage collection pressure to guests. Set for the repeats that check determinism. */
  readonly isDisturbed?: boolean;
  /** True if the runner must learn the scenario's timing itself, so that a repeat checks the trial runs too. */
  readonly learnsAgain?: boolean;
  /** Records a trace, and returns it with the resolved input even if the run passes. */
  readonly isTracing: boolean;
  readonly isTracingContents?: boolean;
  /** True to continue the run after a monitor fires, to find out what the clients would have seen. */
  readonly goesOnAfterMonitors?: boolean;
  /** True to validate the run against the scenario's specification, which must exist. */
  readonly isValidating?: boolean;
  readonly isSpecificationAlone?: boolean;
  readonly eventsMax?: number;
  readonly stepsShare?: number;
  /**
   * True to give the checker only a small budget. If that does not decide the history, the runner replies "postponed".
   */
  readonly isCheckedBriefly?: boolean;
  readonly soleProperty?: string;
  readonly soughtProperty?: string;
  readonly knownLoop?: string;
  readonly isSerial?: boolean;
  readonly untilUs?: number;
  readonly patienceUs?: number;
  readonly disk?: HostDiskOptions;
};

/** Returns a key that identifies the job's scenario. */
export function scenarioKeyOf({ scenario }: Job): string {
  return `${scenario.file ?? ""}#${scenario.name}`;
}

/** The full record of a run that failed or is unknown. */
export type FailureDetails = {
  readonly result: RunResult;
  readonly history: readonly HistoryEvent[];
  readonly verdicts: RunOutcome["verdicts"];
  readonly faultWindows: readonly FaultWindow[];
  readonly fates?: RunOutcome["fates"];
  readonly packages?: RunOutcome["packages"];
  /** For each environment variable that the user's code read, whether it was set. */
  readonly variables?: Variables | undefined;
  readonly trace: readonly string[];
};

/** A runner's reply to "forget", which is handled outside any pool. `isFit` is true if the process can be reused. */
export type Forgotten = { readonly type: "forgotten"; readonly isFit: boolean };

export type RunSummary = Omit<RunResult, "input"> & {
  /** A hash of the run's input. The costs of runs with the same hash are comparable. */
  readonly inputHash?: number;
  /** The operations that were called but never succeeded. Present only for a job with a recorded workload. */
  readonly failedOperations?: readonly FailedOperation[];
  /** The scenario's learned timing profile. A runner sends it only once per scenario. */
  readonly profile?: Profile;
};

export type ToRunner =
  | { readonly type: "job"; readonly job: Job }
  | { readonly type: "stop" }
  /** The reply to "needs-profile". With null, the runner must learn the profile. */
  | { readonly type: "profile"; readonly profile: Profile | null }
  /**
   * Makes the runner drop its waiting jobs, and after the current job, discard everything that it loaded from users'
   * files.
   */
  | { readonly type: "forget" }
  /** Selects the files whose code coverage to measure. Sent to campaign/coverage/runner.ts before its first job. */
  | { readonly type: "measure"; readonly selection: Selection };

export type FromRunner =
  | { readonly type: "ready" }
  /**
   * A run has started. `runMsMax` is the scenario's own time limit, which a run of episodes may exceed several times
   * over.
   */
  | {
      readonly type: "start";
      readonly id: number;
      readonly runMsMax?: number | undefined;
      readonly isOfEpisodes?: boolean;
      /** True if the runner has not run this scenario yet. It then gets a longer time limit until it sends "warm". */
      readonly isCold?: boolean;
    }
  /**
   * A progress signal. It includes the open calls, because a runner that exhausts its heap cannot be asked for them
   * afterwards.
   */
  | { readonly type: ProgressSignal; readonly openCalls?: string }
  | { readonly type: "settings"; readonly settings: RunSettings }
  /** The current job needs its scenario's timing profile. The runner waits for the reply. */
  | { readonly type: "needs-profile" }
  | { readonly type: "learned"; readonly profile: Profile }
  | { readonly type: "postponed"; readonly id: number }
  /** The code coverage counts of a run. The run's "done" message follows. */
  | { readonly type: "coverage"; readonly scripts: readonly ScriptCounts[] }
  /** The probes of `--changed` that a run of `scenario` has executed, or with null, the loading of modules. */
  | { readonly type: "probes"; readonly scenario: string | null; readonly executed: readonly number[] }
  | {
      readonly type: "done";
      readonly id: number;
      readonly summary: RunSummary;
      readonly wallMs: number;
      /** The processor time of the run. Unlike `wallMs`, it does not depend on the machine's load. */
      readonly cpuMs: number;
      /** All processor time of the runner since its previous "done" message, including startup, loading and sending. */
      readonly spentMs?: number;
      readonly details: FailureDetails | null;
    }
  /** The job threw, because of an internal error of Seedbed or invalid input from the user. */
  | {
      readonly type: "error";
      readonly id: number;
      readonly name: string;
      readonly message: string;
      readonly stack: string;
    };
