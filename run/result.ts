/** The input and output of a run. Both are plain data, with nothing measured in real time. */
import type { CallProgress } from "./run-options.ts";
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
import type { TraceRecord } from "../sim/trace.ts";
import type { FaultFates } from "../sim/fates.ts";
import type { Choice, Print, Reseed } from "../sim/world.ts";
import type { StateVisit } from "./states.ts";
import type { ValidationResult } from "./specification/validation.ts";

/** The input of a run. Only the seed is required; any omitted part is generated from it. */
export type RunInput = {
  readonly seed: string;
  readonly settings?: { readonly [name: string]: SettingValue };
  /** A fault plan as JSON. It is validated against the scenario before the run. */
  readonly plan?: unknown;
  /**
   * How to generate the plan if neither the input nor the scenario has one (docs/simulation/nemesis.md). Default:
   * swarm.
   */
  readonly strategy?: Strategy;
  /**
   * Makes the run add faults at the trigger points that earlier runs hit least (docs/simulation/nemesis.md). It holds
   * the hit counts of those runs, or `{}` if there were none. The resolved input has the added faults in its plan
   * instead.
   */
  readonly aim?: PairHits;
  readonly workload?: readonly PlannedOperation[];
  readonly choices?: readonly Choice[];
  readonly reseeds?: readonly Reseed[];
  /**
   * Recorded latencies and other random outcomes, indexed by time, which replace those of the seed. Shrinking records
   * it.
   */
  readonly tape?: TapeData;
  /**
   * Switches off the monitors, like `RunOptions.hasMonitors`. Unlike that option, it is kept in the resolved input and
   * in a repro.
   */
  readonly hasMonitors?: false;
  /**
   * Omits the calls that follow the chaos phase. The final reads remain if a check needs them. Shrinking sets this after
   * it has moved those calls into `workload`.
   */
  readonly hasClosingCalls?: false;
  /**
   * The hosts that restart after an uncaught error. Such an error on any other host ends the run. A run with an
   * uncaught error keeps this list in its resolved input. Default: the hosts that may be killed, and those that keep no data.
   */
  readonly supervisedHosts?: readonly string[];
  /**
   * What happens if a built-in system breaks a design rule: the run fails ("current"), prints a warning ("warn"), or
   * ignores it ("off"). A design rule checks how the system works today, and not its correctness. Default: "warn".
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
  /** The recorded random choices of the run. Present only if the given input had a tape. */
  readonly tape?: TapeData;
};

/** The verdict of a run. "held" is a pass. "unknown" means that a limit was reached or too little was tested. */
export type RunVerdict = "held" | "failed" | "unknown";

export type PropertyResult = {
  readonly name: string;
  readonly verdict: "valid" | "invalid" | "unknown";
  /** Why the property is invalid or unknown; empty if it is valid. */
  readonly reason: string;
  /** True if the verdict comes from internal state rather than from the client history. */
  readonly monitor: boolean;
  /**
   * The source line at which a script failed, or the name of the function that loops forever. Absent for other
   * properties.
   */
  readonly place?: string;
};

export type FaultCounts = { readonly [kind: string]: { readonly injected: number; readonly effective: number } };

export type OperationCounts = { readonly ok: number; readonly fail: number; readonly info: number };

/**
 * Records which monitors, channels and effects of faults a run exercised. A field is absent if the run had no chance to
 * exercise it.
 */
export type Happened = {
  /** Maps each required monitor's name to whether it checked anything. */
  readonly monitors?: { readonly [name: string]: boolean };
  /** Maps each channel of observations that `watch` listens to, to whether any record was published on it. */
  readonly channels?: { readonly [kind: string]: boolean };
  /**
   * Possible reasons why a monitor or channel saw nothing: the add-ons and APIs that were refused, and the host names
   * that did not resolve.
   */
  readonly notes?: readonly string[];
  /**
   * Set if the run ended because a simulated server does not support one of its requests. No other field is then set.
   */
  readonly wasRefused?: true;
  readonly connectionBroke?: boolean;
  readonly clientWasHit?: boolean;
  /** The situations that this run has not tested, such as the entries of the scenario's `leftOut`. */
  readonly leftOut?: readonly string[];
  /**
   * The situations that do not apply to this run, for example because it opened no connection.
   */
  readonly inapplicable?: readonly string[];
  /**
   * The entries of `leftOut` that are limitations of Seedbed itself. A campaign reports each even if only one run has
   * met it.
   */
  readonly limits?: readonly string[];
};

export type Counts = { readonly [name: string]: number };

/**
 * Counts the calls of one operation name (`f`), or of one function of a participant. Liveness and final operations are
 * not counted.
 */
export type OperationRow = {
  readonly planned: number;
  readonly invoked: number;
  readonly succeeded: number;
  readonly duringFaults: number;
  readonly threw: number;
  /**
   * The most frequent error, if no call of this row succeeded or no write of the run did. In a campaign's report,
   * `seed` names a run that has it.
   */
  readonly error?: string;
  readonly seed?: string;
};

/**
 * How much a run exercised the operations, faults and properties that its scenario declares. A campaign adds up these
 * counts (docs/simulation/scenarios.md#what-was-left-untested).
 */
export type Tested = {
  /**
   * One row of counts per operation name. Names beyond a run's first 100 share the row "(other operations)". An
   * action's row is "actions.NAME".
   */
  readonly operations: { readonly [f: string]: OperationRow };
  /**
   * Maps each public function of an imported package, as "PACKAGE NAME", to a count that is 0 if it was never called.
   * Present only in a campaign with `--verbose` or `--coverage`.
   */
  readonly functions?: Counts;
  /** The number of runs in which `functions` was measured: the first few of each worker. */
  readonly measuredRuns?: number;
  /** The number of successful writes of the workload. `reads` counts the successful reads of all phases. */
  readonly writes: number;
  readonly reads: number;
  /**
   * The number of runs in which a response showed the effect of a write. `emptyReads` counts the workload's successful
   * reads in the other runs.
   */
  readonly runsWithData?: number;
  readonly emptyReads?: number;
  /** The number of runs in which each node took part. Seedbed's own servers are omitted. */
  readonly nodes?: Counts;
  /** The number of runs with each value of a setting with `isCovered`, keyed by "NAME=VALUE". */
  readonly values?: Counts;
  /**
   * The number of runs that had a fault. `runsWithOverlap` counts runs with a fault between the workload's first and
   * last call.
   */
  readonly runsWithFaults: number;
  readonly runsWithOverlap: number;
  /**
   * The number of faults, by kind, that had an effect while the workload was active, separately for nodes and clients.
   */
  readonly faults: { readonly nodes: Counts; readonly clients: Counts };
  /** Maps each host that wrote a file to its number of power losses. */
  readonly disks: Counts;
  /** Maps each declared property to the number of runs in which it had something to check. */
  readonly properties: Counts;
  /** Counts of anomalies that a guarantee tolerated: the entries of `Watch.counts` whose names begin with "excused". */
  readonly excused: Counts;
  /**
   * The number of runs that lasted long enough for each time-bounded obligation to fail: the entries of `Watch.counts`
   * whose names begin with "outlasted ".
   */
  readonly outlasted?: Counts;
  /** The number of runs that are unknown only because they had too little to check. */
  readonly thinRuns: number;
  /**
   * The number of undecided runs that `floors.allowsUndecided` tolerates, because enough smaller variants of each held.
   */
  readonly searchedRuns?: number;
  /**
   * The errors that operations threw in runs without faults, or that participants threw before the first fault, most
   * frequent first.
   */
  readonly errors: readonly { readonly f: string; readonly error: string; readonly times: number }[];
  /** The errors that operations threw in runs with faults, apart from timeouts and connection errors, rarest first. */
  readonly errorsWithFaults?: Tested["errors"];
  /**
   * The errors in runs without faults that were excused, for example by start-up or a conflict. Timeouts and connection
   * errors are omitted.
   */
  readonly errorsWithExcuse?: Tested["errors"];
  /**
   * The participants' calls that had not returned at the end of a run without faults, by function. `error` describes
   * the oldest.
   */
  readonly openCalls?: Tested["errors"];
  /**
   * The participants' calls that had not returned at the end of a run with faults, by function. `error` describes the
   * oldest.
   */
  readonly openCallsWithFaults?: Tested["errors"];
};

/**
 * Advice for the user about a run, which does not affect its verdict. cli/report/remarks.ts has the wording of each
 * kind.
 */
export type Remark = {
  readonly kind:
    | "untested-liveness"
    | "skipped-invariants"
    | "busy-timer"
    | "at-rest"
    | "uncaught-error"
    | "postgres-engine"
    | "added-fault"
    | "undecided-crashes";
  /** The topic of the remark: functions, a timer, a message, a host, a field, an engine or a fault kind. */
  readonly subject: string;
  readonly remedy: string;
  /** A "skipped-invariants" remark has the `count` of checks left out, and the number `of` checks that were due. */
  readonly share?: { readonly count: number; readonly of: number };
};

export type RunResult = {
  readonly scenario: string;
  readonly seed: string;
  readonly verdict: RunVerdict;
  /**
   * A hash of everything that happened in the run. Null if the run could not start or the seed did not determine its
   * outcome: the worker was killed, real time leaked into the run, or the stack overflowed.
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
  /** Why a passing run tested little; absent if it tested enough. `isStrict` is the scenario's `floors.mustTest`. */
  readonly untested?: {
    readonly reasons: readonly string[];
    readonly isStrict: boolean;
    /** Maps each entry of `reasons` that reports a crash loop to that loop's last error. */
    readonly errors?: { readonly [reason: string]: string };
  };
  /** The number of writes that were invoked. Present only if the run passed although no write succeeded. */
  readonly failedWrites?: number;
  readonly happened?: Happened;
  /**
   * Counts of the operations, faults and properties that the run exercised. Absent if the run could not begin, or used
   * real processes.
   */
  readonly tested?: Tested;
  /**
   * Warnings about likely mistakes, such as a fraction passed to a random stream, or a message that its codec cannot
   * carry.
   */
  readonly warnings?: readonly string[];
  /** The names of the actions that a stored plan called when it was recorded, but that no program offers now. */
  readonly missingActions?: readonly string[];
  /** A note for each loop that never waited but did not fail the run. Present only in a passing run. */
  readonly notes?: readonly string[];
  /** Advice for the user of a ready workload, which does not affect the verdict; absent if there is none. */
  readonly remarks?: readonly Remark[];
  /** The coverage and findings of a run of a service's episodes. Absent in other runs. */
  readonly episodes?: EpisodeReport;
  readonly marks: { readonly [name: string]: number };
  /** Reachability properties: whether each was true at some time in this run. */
  readonly sometimes: { readonly [name: string]: boolean };
  /**
   * For each reachability property (`sometimes`), the smallest reported distance from being true; absent if none was
   * reported.
   */
  readonly distances?: { readonly [name: string]: number };
  /**
   * The abstract states of the cluster, in the order of their first visits. Present only with the option `hasStates`.
   */
  readonly states?: readonly StateVisit[];
  /**
   * The trigger points that the run reached, and the faults that it injected there. Present only if the input had
   * `aim`.
   */
  readonly aimed?: AimedCoverage;
  /** Statistics such as `leaderChanges`, `hottestKeyConcurrency` and `invokedInFaultWindow`. */
  readonly counts: { readonly [name: string]: number };
  /**
   * The run's costs, such as messages and syncs, by kind and subject (docs/campaigns/costs.md). Absent unless the run
   * was simulated.
   */
  readonly costs?: Counts;
  /** The result of validating the run against its TLA+ specification. Absent if it was not validated. */
  readonly specification?: ValidationResult;
  /** A hash of the files that each guest has loaded or read, by program name. With guests, the digest depends on the exact Node version. */
  readonly programs?: { readonly [name: string]: string };
  readonly input: ResolvedInput;
};

/** A run's result, with its history, its trace if one was recorded, and the evidence for each property. */
export type RunOutcome = {
  readonly result: RunResult;
  readonly history: readonly HistoryEvent[];
  /** The first 10,000 lines that the programs printed. */
  readonly prints: readonly Print[];
  readonly trace: readonly TraceRecord[];
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  /** The period in which each fault was active, in simulated microseconds. */
  readonly faultWindows: readonly FaultWindow[];
  /** The individual packets that faults dropped or delayed; absent if the run could not start. */
  readonly fates?: readonly FaultFates[];
  /** The final state of the nodes; present only with `untilUs`. */
  readonly nodes?: readonly NodeState[];
  /**
   * A hash of the settings, plan and workload before the run added to them, as a script does. Runs with equal hashes
   * have comparable costs.
   */
  readonly inputHash?: number;
  /**
   * Set if a call threw an error after a fault that may not have caused it. A campaign then repeats the run without
   * faults.
   */
  readonly hasDoubtfulErrors?: true;
  /** @internal With `hasDoubtfulErrors`, how far the run had got at the last such error. */
  readonly lastDoubt?: CallProgress;
  /** @internal Set if the option `seeksErrorsUntil` has stopped the run, whose verdict is then not meaningful. */
  readonly isErrorFree?: true;
  /** @internal The call that a failure of a ready workload blames. Only a traced run has it. */
  readonly blamed?: BlamedCall | undefined;
  /** The code that guest programs have loaded, by package name. The name "." stands for the programs' own files. */
  readonly packages?: { readonly [name: string]: LoadedPackage };
};

export type Moment = { readonly event: number; readonly timeUs: number };

/**
 * The call of a participant's function that violated a property. It either never returned (`calls-return`), or threw an
 * unexpected error (`calls-succeed`). Only a call that threw has an `end`.
 */
export type BlamedCall = {
  readonly host: string;
  /** The function with its arguments, such as `add("e1")`. */
  readonly text: string;
  readonly start: Moment;
  readonly end?: Moment & { readonly error: string; readonly isTimeout: boolean };
};

export type NodeState = {
  readonly name: string;
  readonly state: MachineState;
  /** The number of the node's latest boot, starting at 1. */
  readonly incarnation: number;
  readonly files: readonly FileSize[];
};

export type Thrown = { readonly error: string; readonly times: number };

export type FaultWindow = {
  readonly kind: string;
  /** The name of the action, if this fault called one. */
  readonly name?: string;
  /** The hosts that the fault targeted; none for a fault of links. */
  readonly hosts?: readonly string[];
  /** If the fault targets child processes, the children that it affected. */
  readonly children?: readonly string[];
  /**
   * Set if this window stands for the hosts that `healing: core` kept down. Only a failed run lists it, and fault
   * counts exclude it.
   */
  readonly isKeptDown?: true;
  /** Set if the fault had no effect. Only a failed run records this. */
  readonly isIdle?: true;
  readonly startUs: number;
  readonly endUs: number;
};
