/** What the coordinator of a campaign and its runner processes say to each other; all of it JSON. */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";
import type { HostDiskOptions } from "../../sim/disk/host-disk.ts";
import type { ScenarioRef } from "../catalog.ts";
import type { FailedOperation } from "../corpus/operations.ts";
import type { ScriptCounts } from "../coverage/script.ts";
import type { Selection } from "../coverage/selection.ts";
import type { FaultWindow, RunInput, RunOutcome, RunResult } from "../../run/result.ts";
import type { RunSettings, Sign } from "../../runtime/processes/progress.ts";

export type Job = {
  readonly id: number;
  readonly scenario: ScenarioRef;
  readonly input: RunInput;
  /** The `--run-timeout` with which this run, or the failure that it varies, was found. It can only raise the limit. */
  readonly runMsMax?: number | undefined;
  readonly hasMonitors: boolean;
  /** The input is whole, but was drawn from its seed, so it is followed up like any seed. */
  readonly isDrawn?: boolean;
  readonly hasStates?: boolean;
  readonly countsCalls?: boolean;
  /** With deep checks, for the second execution of a sampled run. */
  readonly isDeepChecking: boolean;
  readonly isSampling?: boolean;
  /** For every second execution. */
  readonly isDisturbed?: boolean;
  /** Also when the run holds: resolved input and trace are wanted. */
  readonly isTracing: boolean;
  readonly isTracingContents?: boolean;
  /** Monitors only watch: the run goes on after they fire, to see what clients would have seen. */
  readonly goesOnAfterMonitors?: boolean;
  /** Against the scenario's specification, which it must have. */
  readonly isValidating?: boolean;
  readonly isSpecificationAlone?: boolean;
  readonly eventsMax?: number;
  readonly stepsShare?: number;
  /** If that does not decide its history, the runner replies "postponed". */
  readonly isCheckedBriefly?: boolean;
  readonly soleProperty?: string;
  readonly soughtProperty?: string;
  readonly knownLoop?: string;
  readonly isSerial?: boolean;
  readonly untilUs?: number;
  readonly patienceUs?: number;
  readonly disk?: HostDiskOptions;
};

/** The full record of a run that failed or is unknown. */
export type FailureDetails = {
  readonly result: RunResult;
  readonly history: readonly HistoryEvent[];
  readonly verdicts: RunOutcome["verdicts"];
  readonly faultWindows: readonly FaultWindow[];
  readonly fates?: RunOutcome["fates"];
  readonly packages?: RunOutcome["packages"];
  readonly trace: readonly string[];
};

/** The reply to "forget", which no pool receives. */
export type Forgotten = { readonly type: "forgotten"; readonly isFit: boolean };

export type RunSummary = Omit<RunResult, "input"> & {
  /** See `RunOutcome`. */
  readonly inputHash?: number;
  /** Only for a job with a recorded workload. */
  readonly failedOperations?: readonly FailedOperation[];
  /** Only with the first run for which the runner has learned it. */
  readonly profile?: Profile;
};

export type ToRunner =
  | { readonly type: "job"; readonly job: Job }
  | { readonly type: "stop" }
  /** Drops the waiting jobs, and after the present one all that was read of users' files. */
  | { readonly type: "forget" }
  /** For the runner of campaign/coverage, before its first job. */
  | { readonly type: "measure"; readonly selection: Selection };

export type FromRunner =
  | { readonly type: "ready" }
  /** `runMsMax`: the limit that the scenario states. Episodes may take several times as long. */
  | {
      readonly type: "start";
      readonly id: number;
      readonly runMsMax?: number | undefined;
      readonly isOfEpisodes?: boolean;
      /** The runner has not yet run this scenario, so it has a longer limit until its sign "warm". */
      readonly isCold?: boolean;
    }
  /** A runner that exhausts its heap cannot be asked for its open calls. */
  | { readonly type: Sign; readonly openCalls?: string }
  | { readonly type: "settings"; readonly settings: RunSettings }
  | { readonly type: "postponed"; readonly id: number }
  /** What a run executed of the measured code. Its "done" follows. */
  | { readonly type: "coverage"; readonly scripts: readonly ScriptCounts[] }
  | {
      readonly type: "done";
      readonly id: number;
      readonly summary: RunSummary;
      readonly wallMs: number;
      /** Processor time of the runner: unlike `wallMs` it does not depend on what else the machine does. */
      readonly cpuMs: number;
      /** All its processor time since its last "done", which includes starting, loading and sending. */
      readonly spentMs?: number;
      readonly details: FailureDetails | null;
    }
  /** An error of ours, or of the user's input. */
  | {
      readonly type: "error";
      readonly id: number;
      readonly name: string;
      readonly message: string;
      readonly stack: string;
    };
