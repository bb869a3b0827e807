/** The input and output of a run. Both are plain data, with nothing measured in real time. */
import type { HistoryEvent } from "../checkers/history.ts";
import type { TapeData } from "../sim/tape.ts";
import type { Verdict } from "../checkers/verdict.ts";
import type { AimedCoverage, PairHits, Plan, Strategy, Unstruck } from "../nemesis/index.ts";
import type { LoadedPackage } from "../runtime/guest-bridge/guest-use.ts";
import type { EpisodeReport } from "./episodes/episodes.ts";
import type { PlannedOperation } from "./scenario.ts";
import type { SettingValue } from "./settings.ts";
import type { FileSize } from "../sim/disk/file-sizes.ts";
import type { MachineState } from "../sim/machine.ts";
import type { Omittable } from "../sim/omittable.ts";
import type { PublicTraceRecord, TraceRecord } from "../sim/trace.ts";
import type { FaultFates } from "../sim/fates.ts";
import type { Choice, Print, Reseed } from "../sim/world.ts";
import type { StateVisit } from "./states.ts";
import type { ValidationResult } from "./specification/validation.ts";

/** The input of a run. Only the seed is required; it generates whatever is omitted. */
export type RunInput = {
  readonly seed: string;
  readonly settings?: { readonly [name: string]: SettingValue };
  /** A plan as JSON; checked against the scenario before the run. */
  readonly plan?: unknown;
  /**
   * How to generate the plan if neither the input nor the scenario has one (docs/simulation/nemesis.md). Default:
   * swarm.
   */
  readonly strategy?: Strategy;
  /**
   * Adds aimed faults to the plan (docs/simulation/nemesis.md). It holds the hits of earlier runs, `{}` if there
   * were none. The resolved input has the added faults in its plan instead.
   */
  readonly aim?: PairHits;
  readonly workload?: readonly PlannedOperation[];
  readonly choices?: readonly Choice[];
  readonly reseeds?: readonly Reseed[];
  /** Latencies and other random outcomes by their times, in place of those of the seed. Shrinking records it. */
  readonly tape?: TapeData;
  /** Switches off the monitors, like the option of that name. The resolved input keeps it, and so does a repro. */
  readonly hasMonitors?: false;
  /**
   * Whether a departure from a design rule of a built-in system fails the run ("current"), gives a warning, or is
   * ignored. Default: "warn", but an older repro keeps the rules of its release.
   */
  readonly designRules?: "current" | "warn" | "off";
};

/**
 * A run's complete input, which reproduces its digest. A part is absent only if the scenario threw while generating it;
 * running this input then fails in the same way.
 */
export type ResolvedInput = {
  readonly seed: string;
  readonly settings: { readonly [name: string]: SettingValue };
  readonly plan?: Plan;
  readonly workload?: readonly PlannedOperation[];
  readonly choices: readonly Choice[];
  readonly reseeds: readonly Reseed[];
  /** Only if the input had one. */
  readonly tape?: TapeData;
};

/** "held" is a pass. "unknown" means that a limit was reached or too little was tested. */
export type RunVerdict = "held" | "failed" | "unknown";

export type PropertyResult = {
  readonly name: string;
  readonly verdict: "valid" | "invalid" | "unknown";
  /** Why the property is invalid or unknown; empty if it is valid. */
  readonly reason: string;
  /** True if the verdict comes from internal state rather than from the client history. */
  readonly monitor: boolean;
  /** The line of a script that failed, or the function of a loop that never ends. */
  readonly place?: string;
};

export type FaultCounts = { readonly [kind: string]: { readonly injected: number; readonly effective: number } };

export type OperationCounts = { readonly ok: number; readonly fail: number; readonly info: number };

/** What happened in a run, of the things that could. What the run had no chance to do is absent. */
export type Happened = {
  /** Whether each monitor judged anything. */
  readonly monitors?: { readonly [name: string]: boolean };
  /** Whether a record was published on each channel that `watch` listens to. */
  readonly channels?: { readonly [kind: string]: boolean };
  /** Where one of those is false: the add-ons and APIs that were refused, and the names that did not resolve. */
  readonly notes?: readonly string[];
  readonly connectionBroke?: boolean;
  readonly clientWasHit?: boolean;
  /** What this run has not tested of the scenario's `leftOut`. */
  readonly leftOut?: readonly string[];
  /** Those of the scenario's `leftOut` that do not apply to this run, such as one that opened no connection. */
  readonly inapplicable?: readonly string[];
  /** Those of `leftOut` that are limits of Seedbed. A campaign reports one even if a single run has met it. */
  readonly limits?: readonly string[];
};

export type Counts = { readonly [name: string]: number };

/** The calls of one `f`, or of one function of a participant, without liveness and final operations. */
export type OperationRow = {
  readonly planned: number;
  readonly invoked: number;
  readonly succeeded: number;
  readonly duringFaults: number;
  readonly threw: number;
  /** If none succeeded, or no write did: the usual error, and in a campaign's report a seed that has it. */
  readonly error?: string;
  readonly seed?: string;
};

/** What one run tested. A campaign adds up these counts (docs/simulation/scenarios.md#what-was-left-untested). */
export type Tested = {
  /** The names after the first 100 of a run share the row "(other operations)". An action has "actions.NAME". */
  readonly operations: { readonly [f: string]: OperationRow };
  /**
   * Only in a campaign with `--verbose` or `--coverage`. For each public function of an imported package, as
   * "PACKAGE NAME": 0 if it was not called.
   */
  readonly functions?: Counts;
  /** The runs that `functions` covers: the first few of each worker. */
  readonly measuredRuns?: number;
  /** The successful writes of the workload, and the successful reads of all phases. */
  readonly writes: number;
  readonly reads: number;
  /** The runs in which an answer showed a write, and the workload's successful reads in the other runs. */
  readonly runsWithData?: number;
  readonly emptyReads?: number;
  /** The nodes that are not Seedbed's own servers, each with the number of its runs. */
  readonly nodes?: Counts;
  /** The runs that had each value of a setting with `isCovered`, as "NAME=VALUE". */
  readonly values?: Counts;
  /** The runs that had a fault, and those that had one between the workload's first call and its last. */
  readonly runsWithFaults: number;
  readonly runsWithOverlap: number;
  /** By kind: the faults in that period that had an effect. */
  readonly faults: { readonly nodes: Counts; readonly clients: Counts };
  /** The power losses of each host that wrote a file. */
  readonly disks: Counts;
  /** For each declared property: the runs in which it had something to check. */
  readonly properties: Counts;
  /** What a guarantee allowed: the counts of `watch` whose names begin with "excused". */
  readonly excused: Counts;
  /** The runs in which an obligation with a time bound could have failed: the counts that begin with "outlasted ". */
  readonly outlasted?: Counts;
  /** The runs that are unknown only because they had too little to check. */
  readonly thinRuns: number;
  /** With `floors.allowsUndecided`: the undecided runs near which a campaign has decided enough others. */
  readonly searchedRuns?: number;
  /** What operations threw in runs without faults, or participants before the first fault, the most frequent first. */
  readonly errors: readonly { readonly f: string; readonly error: string; readonly times: number }[];
  /** The same in runs with faults, apart from timeouts and connection errors. The rarest is first. */
  readonly errorsWithFaults?: Tested["errors"];
  /** The errors in runs without faults that the start or a conflict excused, apart from timeouts and connection errors. */
  readonly errorsWithExcuse?: Tested["errors"];
  /** A participant's calls that had not returned at the end of a run without faults. `error` describes the oldest. */
  readonly openCalls?: Tested["errors"];
  /** The same in runs with faults. */
  readonly openCallsWithFaults?: Tested["errors"];
};

/** Something in a run that a user can act on, and that is no verdict. cli/report/remarks.ts words each kind. */
export type Remark = {
  readonly kind: "untested-liveness" | "busy-timer" | "at-rest" | "uncaught-error";
  /** The functions, the timer, the message or the host that the remark is about. */
  readonly subject: string;
  readonly remedy: string;
};

export type RunResult = {
  readonly scenario: string;
  readonly seed: string;
  readonly verdict: RunVerdict;
  /**
   * Null if the run could not start or the seed did not determine its outcome: the worker was killed, real time leaked
   * into the run, or the stack overflowed.
   */
  readonly digest: string | null;
  readonly events: number;
  readonly virtualUs: number;
  readonly properties: readonly PropertyResult[];
  readonly operations: OperationCounts;
  readonly faults: FaultCounts;
  /** The number of faults in the plan. `unstruck` lists those that were never injected. */
  readonly planned: number;
  readonly unstruck: readonly Unstruck[];
  /** The distinct errors thrown by `invoke`, most frequent first. Each counts as an `info` outcome. */
  readonly thrown: readonly Thrown[];
  /** One message for each choice or reseed in the input that was never applied; absent if all were. */
  readonly unused?: readonly string[];
  /** How often each host exited or crashed by itself; absent if none did. */
  readonly restarts?: { readonly [host: string]: number };
  /** Why a run that held tested little. `isStrict` is the scenario's `floors.mustTest`. */
  readonly untested?: {
    readonly reasons: readonly string[];
    readonly isStrict: boolean;
    /** The last error of each reason that is a crash loop. */
    readonly errors?: { readonly [reason: string]: string };
  };
  /** Only for a run that held without a successful write: how many writes it invoked. */
  readonly failedWrites?: number;
  readonly happened?: Happened;
  /** Absent if the run could not begin, or used real processes. */
  readonly tested?: Tested;
  /** Fractions that were passed to random streams, and messages that their codec cannot carry. */
  readonly warnings?: readonly string[];
  /** The actions that a stored plan has once called, and that no program offers any longer. */
  readonly missingActions?: readonly string[];
  /** In a run that held: each loop that never waited. */
  readonly notes?: readonly string[];
  /** What a user of a ready workload can act on, besides the verdict; absent if there is nothing. */
  readonly remarks?: readonly Remark[];
  /** Only for a run of episodes: what it covered and found. */
  readonly episodes?: EpisodeReport;
  readonly marks: { readonly [name: string]: number };
  /** Reachability properties: whether each was true at some time in this run. */
  readonly sometimes: { readonly [name: string]: boolean };
  /** The smallest distance reported for each reachability property; absent if none was reported. */
  readonly distances?: { readonly [name: string]: number };
  /** Abstract states in the order of their first visits; only with `hasStates`. */
  readonly states?: readonly StateVisit[];
  /** Only for an aimed run: the points that it reached, and the faults that it injected there. */
  readonly aimed?: AimedCoverage;
  /** Statistics such as `leaderChanges`, `hottestKeyConcurrency` and `invokedInFaultWindow`. */
  readonly counts: { readonly [name: string]: number };
  /** What the run has cost, by kind and subject (docs/campaigns/costs.md). Absent unless it was simulated. */
  readonly costs?: Counts;
  /** Present if the run was validated against its specification. */
  readonly specification?: ValidationResult;
  /** A hash of the files that each guest has loaded or read, by program name. With guests, the digest depends on the exact Node version. */
  readonly programs?: { readonly [name: string]: string };
  readonly input: ResolvedInput;
};

/** A run's result, with its history, its trace if one was recorded, and the evidence for each property. */
export type RunOutcome = {
  readonly result: RunResult;
  readonly history: readonly HistoryEvent[];
  /** What programs printed; the first 10,000 lines. */
  readonly prints: readonly Print[];
  readonly trace: readonly TraceRecord[];
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  /** When each fault was active, true microseconds. */
  readonly faultWindows: readonly FaultWindow[];
  /** The individual packets that faults dropped or delayed; absent if the run could not start. */
  readonly fates?: readonly FaultFates[];
  /** The final state of the nodes; present only with `untilUs`. */
  readonly nodes?: readonly NodeState[];
  /** Of the input before the run added to it, as a script does. The costs of runs with the same one are comparable. */
  readonly inputHash?: number;
  /** A call threw an error that may not need the faults before it. A campaign then repeats the run without them. */
  readonly hasDoubtfulErrors?: true;
  /** The code that guests have loaded, by package. The name "." stands for their own files. */
  readonly packages?: { readonly [name: string]: LoadedPackage };
};

/** Exported as `RunResult`: the result of a run, or one that a program builds. */
export type PublicRunResult = Omittable<RunResult, "planned" | "unstruck" | "thrown">;

/** Exported as `RunOutcome`. */
export type PublicRunOutcome = Omit<RunOutcome, "result" | "trace"> & {
  readonly result: PublicRunResult;
  readonly trace: readonly PublicTraceRecord[];
};

export type NodeState = {
  readonly name: string;
  readonly state: MachineState;
  /** 1 is the first boot. */
  readonly incarnation: number;
  readonly files: readonly FileSize[];
};

export type Thrown = { readonly error: string; readonly times: number };

export type FaultWindow = {
  readonly kind: string;
  /** Only for an action. */
  readonly name?: string;
  /** The hosts that it was aimed at; none for a fault of links. */
  readonly hosts?: readonly string[];
  /** The setting `healing: core` kept these hosts down. Only a failed run lists that, and no count includes it. */
  readonly isKeptDown?: true;
  /** The fault had no effect. Only a failed run says so. */
  readonly isIdle?: true;
  readonly startUs: number;
  readonly endUs: number;
};
