/**
 * A scenario defines a system, a client workload, the faults that the system must survive, and the checks.
 *
 * The seed determines the settings, the operations and the faults in advance. See docs/simulation/scenarios.md.
 */
import type { Goal } from "./goals/goal.ts";
import type { Mismatch } from "../checkers/differences.ts";
import type { HistoryEvent, PlainJson } from "../checkers/history.ts";
import type { Verdict } from "../checkers/verdict.ts";
import type { MachineLayout } from "../runtime/guests/machines/machines.ts";
import type { Control } from "../sim/control.ts";
import type { HostDiskOptions } from "../sim/disk/host-disk.ts";
import type { Host, Program } from "../sim/host.ts";
import type { NetworkOptions } from "../sim/net/network.ts";
import type { Random } from "../sim/random.ts";
import type { Observation, TraceMapping } from "../tla/index.ts";
import { type FaultPolicy, type FaultsDefinition, withAutoTiming, withHealing } from "./definition/fault-policy.ts";
import type { Floors, Limits } from "./definition/floors.ts";
import { withDefaults } from "./definition/optional-parts.ts";
import { fileOf, rememberPlace } from "./scenario-file.ts";
import { requireScenario } from "./definition/scenario-schema.ts";
import type { Sentences } from "./definition/sentences.ts";
import type { Invariants } from "./invariants/definition.ts";
import type { Service } from "./service.ts";
import type { ResourceBounds } from "./leaks.ts";
import type { Combination, NoSettings, Settings, SettingsSpec } from "./settings.ts";
import { withAbsoluteFolders } from "./specification/specification-files.ts";
import type { StateReaders } from "./states.ts";

export type { FaultPolicy, Floors, Limits };

/** One operation of a workload. A client runs its operations one at a time, unless they are concurrent. */
export type PlannedOperation = {
  /** The index of the client that runs the operation, from 0. */
  readonly process: number;
  /** How long the client waits before invoking this operation, in microseconds. */
  readonly afterUs: number;
  /**
   * The simulated time at which to invoke the operation, or as soon after that as the client is free. Shrinking sets it
   * in place of `afterUs`. Generated faults are timed by `afterUs` alone.
   */
  readonly atUs?: number;
  /** The name of the operation (Jepsen's "function"), such as "read" or "write". */
  readonly f: string;
  /** The key on which the operation works, if the system has keys. */
  readonly key?: string;
  /** The operation's argument; null if there is none. */
  readonly value: PlainJson;
  /**
   * If true, the operation belongs to one schedule that all clients share. It goes to the first idle client from
   * `process` on, and its `afterUs` counts from the invocation of the previous shared operation. Default: false.
   */
  readonly isShared?: boolean;
  /**
   * If true, the operation is invoked in the same event as the client's previous operation (or the previous shared
   * one), under its own process number. The client continues when the whole group has completed. `afterUs` counts only
   * if there is no previous operation. Default: false.
   */
  readonly isConcurrent?: boolean;
};

/**
 * The outcome of an operation. Use `fail` only if it certainly had no effect and never will, and `info` if that is
 * unknown, as after a timeout. `value` is what a read returned, and defaults to the argument. `result` is the return
 * value of an operation that also has an argument, such as compare-and-set. After a timeout, `late` may resolve to the
 * real outcome, which then replaces this one in the history. A run waits for it for up to `limits.finalUsMax`.
 * `isThrown` marks an exception that the client has caught. An `error` that begins like "TypeError" counts as one too.
 */
export type Outcome =
  | { readonly type: "ok"; readonly value?: PlainJson; readonly result?: PlainJson }
  | {
      readonly type: "fail" | "info";
      readonly error: string;
      readonly late?: Promise<Outcome>;
      readonly isThrown?: true;
    };

/** An outcome as a scenario's client may return it. Unlike in `Outcome`, `error` is optional. */
export type GivenOutcome = Outcome | { readonly type: "fail" | "info"; readonly error?: undefined };

/** Performs the operations of one client process, one at a time. A rejection counts as `info`. */
export type Client = {
  /** Performs one operation, and resolves to its outcome. */
  invoke(operation: PlannedOperation): Promise<Outcome>;
};

/** The settings and host names of a run. Outside `scenario()`, write `ScenarioContext<typeof SETTINGS>`. */
export type ScenarioContext<S extends SettingsSpec = SettingsSpec> = {
  /** The values of the scenario's own settings, and of the common ones (docs/simulation/scenarios.md#settings). */
  readonly settings: Settings<S>;
  /** Names of the nodes: n1, n2, …, or the scenario's `nodeNames`. */
  readonly nodes: readonly string[];
  /** Names of the hosts that clients run on, one for each process: c1, c2, … */
  readonly clients: readonly string[];
};

/** The input of a check. */
export type RunData<S extends SettingsSpec = SettingsSpec> = ScenarioContext<S> & {
  /** The invocations and completions of all clients, in order. */
  readonly history: readonly HistoryEvent[];
  /** The budget of search steps for this check: its share of `limits.checkerStepsMax`. */
  readonly stepsMax: number;
  /**
   * Internal data returned by `Watch.witness`; absent in runs without monitors. A check may use it to resolve an
   * unknown verdict, but never to override an invalid one.
   */
  readonly witness?: unknown;
  /**
   * @internal The simulator's hints about the order in which calls took effect. Only `linearizable` uses it, and its
   * form may change.
   */
  readonly insight?: unknown;
  /**
   * True if the run is traced. The evidence's `entry` is read only then, so a check may skip computing it otherwise.
   * The verdict must not depend on this flag.
   */
  readonly isTraced?: boolean;
};

/**
 * Verifies the history after a run. `check` must be synchronous.
 *
 * @example
 * ```ts
 * import { type Check, invalidVerdict, pairOperations, validVerdict } from "seedbed";
 *
 * export const noOverdraft: Check = {
 *   name: "no-overdraft",
 *   check: ({ history }) => {
 *     const reads = pairOperations(history).filter(({ f, isPending }) => f === "read" && !isPending);
 *     const negative = reads.find(({ output }) => Number(output) < 0);
 *     if (negative === undefined) return validVerdict("no-overdraft", reads.length);
 *     return invalidVerdict("no-overdraft", reads.length, ["A balance was negative."], [negative]);
 *   },
 * };
 * ```
 */
export type Check<S extends SettingsSpec = SettingsSpec> = {
  /** The name of the property in reports. */
  readonly name: string;
  /** Returns `validVerdict`, `invalidVerdict` or `unknownVerdict`. */
  readonly check: (run: RunData<S>) => Verdict;
  /**
   * If true, the check is skipped as unknown when the run ends before its final operations complete. Default: the
   * scenario's `checksNeedFinal`.
   */
  readonly needsFinal?: boolean;
  /**
   * @internal If true, the run tracks the order of calls, and passes it to the check as `insight`. Set by
   * `linearizable` for most models.
   */
  readonly needsInsight?: boolean;
};

/** A condition that must become true after healing, such as "all replicas agree". */
export type Eventually = {
  /** The name of the property in reports. */
  readonly name: string;
  /** The deadline, in simulated microseconds since healing. */
  readonly withinUs: number;
  /**
   * Lets a system work off a backlog: `withinUs` restarts whenever the text from `pending` changes, up to this overall
   * deadline.
   */
  readonly withinUsMax?: number;
  /**
   * Minimum time for which the condition is polled before it can fail, for a condition that takes time to measure.
   * Default: 0.
   */
  readonly measuredUs?: number;
  /** Return false if this run has nothing to check: the condition is then neither polled nor reported. Default: true. */
  applies?(): boolean;
  /** Returns why the condition is still false, or null if it is true. Polled between events after healing. */
  pending(): string | null;
  /**
   * Returns the objects that `pending` is about, with their values. Called at the deadline, and after
   * `limits.overtimeUs`.
   */
  mismatch?(): Mismatch;
  /**
   * Returns the text to show instead of that of `pending` if the system recovers late, when the original wording would
   * overstate the problem.
   */
  lateReason?(): string | null;
};

/** The data passed to monitors at the end of a run. */
export type RunEnd = {
  /** The invocations and completions of all clients, in order. */
  readonly history: readonly HistoryEvent[];
  /** The periods in which faults were active, in simulated microseconds. */
  readonly faultWindows: readonly { readonly startUs: number; readonly endUs: number }[];
};

/** Observes a run's internal state, for monitors, fault targets and statistics. */
export type Watch = {
  /** Symbolic fault targets, such as `leader`. Each function returns the hosts that currently match. */
  readonly targets?: { readonly [name: string]: () => readonly string[] };
  /** Monitors, each of which returns its verdict at the end of the run. */
  readonly monitors?: readonly { readonly name: string; verdict(run: RunEnd): Verdict }[];
  /**
   * Conditions that must all be true at the same time after healing, each before its deadline. Return them even if
   * `hasMonitors` is false: the run still waits for them, unchecked, so that its digest stays the same.
   */
  readonly eventually?: readonly Eventually[];
  /**
   * Like `eventually`, but these conditions must become true before clients send any new operation, which could repair
   * the damage that they look for. Their deadlines count from the end of the last operation of the chaos phase.
   */
  readonly silently?: readonly Eventually[];
  /**
   * With `healing: core`, only a majority of the nodes runs after healing. Return false if no system could recover with
   * only these nodes, for example because they do not know of each other. All nodes are then healed. By default, any
   * majority can recover.
   */
  readonly canRecover?: (core: readonly string[]) => boolean;
  /** With `healing: core`, a minority of these nodes stays down, even if the scenario has no crashes. */
  readonly replicas?: readonly string[] | undefined;
  /** Named statistics for the campaign's summary, such as `leaderChanges`. */
  readonly counts?: () => { readonly [name: string]: number };
  /**
   * Reachability properties computed from the whole run. As with `host.sometimes`, a campaign lists those that no run
   * satisfied.
   */
  readonly sometimes?: (run: RunEnd) => { readonly [name: string]: boolean };
  /** Returns internal data for checks that the history alone cannot decide. Called once, at the end. */
  readonly witness?: () => unknown;
  /**
   * Defines the abstract states for `--strategy coverage` and `--until`: maps each kind of observation to traits of its
   * node, such as its role. Strings and Booleans are compared by value. For a number, only whether it is the highest
   * among the nodes matters.
   */
  readonly states?: StateReaders;
};

export type WatchOptions = {
  /** If false, `watch` should check nothing, and only track fault targets and counts. */
  readonly hasMonitors: boolean;
  /** Call this on a violation to stop the run after the current event. */
  readonly onViolation: () => void;
  /**
   * Whether to check design rules ("current") or ignore them ("off"). A design rule checks how a built-in system works
   * today, and not its correctness. Default: "current".
   */
  readonly designRules?: "current" | "off";
  /** If present, a broken design rule does not fail the run. This function receives a warning instead. */
  readonly onDeparture?: (warning: string) => void;
};

/** A TLA+ specification to validate runs against, and their mapping to its behaviors (docs/simulation/tla.md). */
export type Specification<S extends SettingsSpec = SettingsSpec> = {
  /** The directory of the TLA+ modules: a path from the scenario's file, or the name of a folder in tla/specs. */
  readonly folder: string;
  /** The name of the root TLA+ module, without ".tla". */
  readonly module: string;
  /** Returns the text of the model configuration for a run. */
  readonly config: (context: ScenarioContext<S>) => string;
  /** Maps observations to the actions and variables of the module. */
  readonly mapping: TraceMapping;
  /**
   * Subscribes to a run's observations and passes them to `tell` for validation, the initial state first. Observations
   * with the same `label` form a separate behaviour, for example that of one Raft group.
   */
  readonly observe: (
    control: Control,
    context: ScenarioContext<S>,
    tell: (observation: Observation, label?: string) => void,
  ) => void;
  /**
   * If true, observations are validated in batches, which is faster. That includes the specifications in `also`. An
   * observation must not be modified after it is passed to `tell`. A run with a mismatch is executed a second time
   * without batches, so that it ends at the mismatch. Default: false.
   */
  readonly isBatched?: boolean;
  /**
   * Returns the fields of this specification to override in a run, such as the module for a feature that the run's
   * settings switch on.
   */
  readonly variant?: (context: ScenarioContext<S>) => Partial<Pick<Specification<S>, "module" | "config" | "mapping">>;
  /** Further specifications that the same run must satisfy. */
  readonly also?: readonly Omit<Specification<S>, "also">[];
};

/**
 * An upgrade test: nodes begin on an old version, and end on the program that the scenario's `node` returns
 * (docs/services/upgrades.md).
 */
export type Upgrade<S extends SettingsSpec = SettingsSpec> = {
  /** Returns the program that a node runs until it is upgraded. */
  readonly from: (name: string, context: ScenarioContext<S>) => Program;
  /** The names, from `nodeNames`, of the nodes that begin on the old version. Default: all nodes. */
  readonly nodes?: readonly string[];
  /** Whether an upgraded node may return to the old version during the chaos phase. Default: false. */
  readonly allowsRollbacks?: boolean;
};

/** A test definition; create one with `scenario()`. `S` types the settings that its functions read. */
export type Scenario<S extends SettingsSpec = SettingsSpec> = {
  /** The name of the scenario: lower-case words joined by `-`. */
  readonly name: string;
  /** A one-line description, which the command `list` shows. */
  readonly title: string;
  /** If false, a built-in scenario runs only by its exact name or with `--all`. */
  readonly default?: boolean;
  /** The parameters that the seed draws, unless `--set` fixes them. Functions read them from `context.settings`. */
  readonly settings?: S;
  /**
   * The names of the nodes, such as `db`, instead of n1, n2, …. Guest programs can resolve them as host names. Their
   * number fixes the setting `nodes`.
   */
  readonly nodeNames?: readonly string[];
  /** Returns the program that a node runs at every boot. */
  readonly node: (name: string, context: ScenarioContext<S>) => Program;
  /** Makes the scenario an upgrade test, in which nodes begin on an old version. */
  readonly upgrade?: Upgrade<S>;
  /** Creates a client. Called whenever a client's host boots. */
  readonly client: (host: Host, context: ScenarioContext<S>) => Client;
  /** If true, each node also runs a client in its own process, and there are no client hosts. Default: false. */
  readonly nodesAreClients?: boolean;
  /**
   * Generates the workload. Operations not started by the end of the chaos phase are skipped, unless
   * `floors.catchUpUsMax` lets the run continue them.
   */
  readonly operations: (random: Random, context: ScenarioContext<S>) => readonly PlannedOperation[];
  /**
   * The operations that each client must complete after healing. If absent, liveness is not checked. With
   * `faults.coldStarts`, this function may be called again after a cold start. `round` is the number of cold starts so
   * far, which lets it generate unique values.
   */
  readonly livenessOperations?: (
    process: number,
    context: ScenarioContext<S>,
    round?: number,
  ) => readonly PlannedOperation[];
  /** Final reads, which show the checks what data survived. */
  readonly finalOperations?: (context: ScenarioContext<S>) => readonly PlannedOperation[];
  /** The faults that the system must survive. */
  readonly faults: FaultPolicy<S>;
  /** Names of the symbolic targets that `watch` provides, so that plans can be checked before the run. */
  readonly targets?: readonly string[];
  /** Sets up the monitors, conditions and fault targets of a run. */
  readonly watch?: (control: Control, context: ScenarioContext<S>, options: WatchOptions) => Watch;
  /**
   * Named conditions on the states of all hosts and on the clients' calls, which must be true after every event
   * (docs/guide/invariants.md). A program exposes its state with `observe("state", () => …)`.
   */
  readonly invariants?: Invariants;
  /** The checks that verify the history after the run. */
  readonly checks: readonly Check<S>[];
  /**
   * The default of `Check.needsFinal`: whether a check is skipped as unknown if the final operations did not complete.
   * Default: true.
   */
  readonly checksNeedFinal?: boolean;
  /**
   * The names of the monitors that may check nothing in a whole campaign, or true for all. Any other monitor that
   * checks nothing makes the campaign unknown.
   */
  readonly optionalMonitors?: readonly string[] | true;
  /**
   * The areas that the test leaves untested on purpose (docs/simulation/scenarios.md#what-was-left-untested), such as
   * "writes" for a read-only test, "crashes", or "crashes: db" for one host. They are not reported, and do not make a
   * campaign unknown. Three other fields also accept a gap: `floors.writes: []` accepts "writes",
   * `faults.clientKinds: []` "clients", and `optionalMonitors` "monitors".
   */
  readonly acceptedGaps?: readonly string[];
  /**
   * The things that the scenario could test but does not. An entry with `unless` counts as tested in a run where the
   * Boolean setting of that name is true, or the monitor of that name has checked something. A campaign's summary lists
   * the entries that no run has tested. Default: storms and final reads, if the scenario lacks them.
   */
  readonly leftOut?: readonly {
    readonly what: string;
    readonly unless?: string;
    /**
     * Returns whether the entry is relevant to a run. Called at the end of each run. The summary omits an entry that
     * applied to no run.
     */
    readonly applies?: (control: Control) => boolean;
  }[];
  /** A TLA+ specification that the system's steps must follow (docs/simulation/tla.md#validation). */
  readonly specification?: Specification<S>;
  /**
   * Returns the functions that describe the system's observations in words. Called once for each explanation of a
   * failure, never in other runs.
   */
  readonly sentences?: () => Sentences | Promise<Sentences>;
  /** Returns a custom fault plan. If absent, Seedbed generates one from `faults`. */
  readonly plan?: (random: Random, context: ScenarioContext<S>) => unknown;
  /** @internal The script that runs before the chaos phase, with its options. Set by `scripted`. */
  readonly script?: { readonly play: (t: never) => Promise<void>; readonly withinUs: number; readonly search: boolean };
  /** The episodes and flows of a scenario that `application` or `processes` has returned. */
  readonly service?: Service;
  /** The work that a run must do to pass. Default: one successful operation. */
  readonly floors?: Floors;
  /** Deadlines, and limits on the work of a run (docs/reference/limits.md#limits-on-work). */
  readonly limits?: Partial<Limits>;
  /** Options of the network (docs/simulation/network.md). By default, its latency is the setting `latencyUs`. */
  readonly network?: (context: ScenarioContext<S>) => NetworkOptions;
  /** Options of the disks (docs/simulation/disk.md#options). */
  readonly disk?: (context: ScenarioContext<S>) => HostDiskOptions;
  /** Declares a bound on the difference between any two wall clocks (docs/simulation/clocks.md). Default: none. */
  readonly clocks?: (context: ScenarioContext<S>) => { readonly offsetUsMax: number };
  /**
   * Returns the initial clock values: `epochUs` for the wall clock at the start of the run, and `bootUs` for the
   * monotonic clock at each boot.
   */
  readonly clockStart?: (context: ScenarioContext<S>) => { readonly epochUs?: number; readonly bootUs?: number };
  /** Returns the failure domains, such as racks or zones, of each node. Default: one rack for every two nodes. */
  readonly groups?: (context: ScenarioContext<S>) => { readonly [node: string]: readonly string[] };
  /**
   * Groups hosts into machines, whose processes they then are: `{ m1: ["n1", "n2"] }`. A host that is not listed runs
   * on a machine of its own. See docs/services/machines.md.
   */
  readonly machines?: MachineLayout | ((context: ScenarioContext<S>) => MachineLayout | null);
  /** Whether an uncaught error fails the run. Default: true. Set to false if the system crashes by design. */
  readonly uncaughtIsFailure?: boolean;
  /**
   * If true (the default), the run fails when a datagram is too large for UDP, or when a codec alters or rejects a
   * message. If false, the run only prints a warning.
   */
  readonly hasProductionLimits?: boolean;
  /**
   * The number of runs per million that copy datagrams and the data of file writes. Default: all. The other runs are
   * faster, but their hosts share memory, so the system must change no message that it has sent or received.
   */
  readonly copyingRunsPerMillion?: number;
  /**
   * At the end of a run, each host's open files, sockets and timers must fall to a bound within `limits.livenessUsMax`.
   * `true` takes the default bounds. Default: false.
   */
  readonly checksLeaks?: boolean | ResourceBounds | ((context: ScenarioContext<S>) => ResourceBounds);
  /** If true, every third run of a campaign aims faults at the least-hit points (docs/simulation/nemesis.md). */
  readonly aimsFaults?: boolean;
  /**
   * If true, the settings, plan and workload of a seed also depend on the scenario's name, so that similar scenarios of
   * one campaign try different runs. Passing the scenario's own name has the same effect, except that a renamed copy
   * does not inherit it. Default: false.
   */
  readonly drawsIndependently?: boolean | string;
  /**
   * Combinations of settings that a campaign must cover. Each is given to one of its early runs
   * (docs/simulation/scenarios.md). Default: none.
   */
  readonly covers?: readonly Combination[];
  /** @internal The situations that a campaign seeks, besides those of `covers`, `leftOut` and the settings. */
  readonly goals?: readonly Goal[];
};

type Optional = "client" | "operations" | "checks";

/**
 * The argument of `scenario()`. A definition may omit `client`, `operations` and `checks` if it has `invariants`, or if
 * its `watch` provides a property to check.
 */
export type ScenarioDefinition<S extends SettingsSpec = SettingsSpec> = Omit<Scenario<S>, Optional | "faults"> & {
  readonly faults: FaultsDefinition<S>;
  readonly client?: (
    host: Host,
    context: ScenarioContext<S>,
  ) => { invoke(op: PlannedOperation): Promise<GivenOutcome> };
  readonly operations?: Scenario<S>["operations"];
  readonly checks?: Scenario<S>["checks"];
};

/** `T`, with `S` inferred only from the `settings` field and not from the functions that read settings. */
export type Declaring<S extends SettingsSpec, T> = { readonly settings?: S } & T;

/**
 * Defines a test: the program of each node, the clients and their operations, the faults to inject, and the checks.
 * Export the result from a file, and pass that file to `seedbed campaign`. If a ready workload of `seedbed/workloads`
 * fits your system, it needs less code.
 *
 * @throws {TypeError} If a field is unknown or invalid. The message names the first such field.
 * @example
 * ```ts
 * import { linearizable, rpc, scenario } from "seedbed";
 *
 * const api = rpc<{ increment(): number }>(7000, ["increment"]);
 *
 * export const counter = scenario({
 *   name: "counter",
 *   title: "increments are linearizable",
 *   nodeNames: ["n1"],
 *   node: () => (host) => {
 *     let total = 0;
 *     api.serve(host, { increment: () => ++total });
 *   },
 *   client: (host) => ({
 *     invoke: async () => ({ type: "ok", result: await api.client(host, "n1").increment() }),
 *   }),
 *   operations: (random, { clients }) =>
 *     Array.from({ length: 100 }, () => ({
 *       process: random.below(clients.length),
 *       afterUs: random.between(1_000, 200_000),
 *       f: "inc",
 *       value: 1,
 *     })),
 *   faults: { kinds: ["partition", "loss", "delay"] },
 *   checks: [linearizable("counter")],
 * });
 * ```
 */
export function scenario<const S extends SettingsSpec = NoSettings>(
  definition: Declaring<S, Omit<ScenarioDefinition<NoInfer<S>>, "floors"> & { readonly floors?: Partial<Floors> }>,
): Scenario;
export function scenario(definition: Omit<ScenarioDefinition, "floors">): Scenario {
  requireScenario(definition);
  rememberPlace(definition);
  const located = withAbsoluteFolders(withDefaults(withAutoTiming(withHealing(definition))), () => fileOf(definition));
  rememberPlace(located);
  return located;
}
