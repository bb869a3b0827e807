/**
 * Defines `FaultRecord`, the complete definition of one fault kind. The plan schema, the swarm, directed plans and
 * fault injection all derive from these records. Each family of kinds has its own file, and registry.ts collects them.
 */
import type { Control } from "../../sim/control.ts";
import type { ActiveFault } from "../../sim/kernel.ts";
import type { MachineState } from "../../sim/machine.ts";
import type { Random } from "../../sim/random.ts";
import type { SchemasOf, CommonFields } from "./fields.ts";

export type FaultFamily = "network" | "process" | "clock" | "disk";

/**
 * The damage that a fault leaves. "passing" faults leave none once healed. The other classes damage a node permanently
 * (docs/simulation/faults.md).
 */
export type HarmClass = "passing" | "detectable" | "stop-worthy" | "undetectable";

/** The type of a fault in a plan, built from its kind and the fields that are specific to that kind. */
export type FaultFrom<Kind, Fields> = CommonFields & Fields & { readonly kind: Kind };

/** The definitions of a family of fault kinds, by kind name. `Fields` maps each kind name to the type of its fields. */
export type RecordsOf<Fields> = { readonly [Kind in keyof Fields]: FaultRecord<Kind, Fields[Kind]> };

export type FaultRecord<Kind, Fields> = {
  readonly family: FaultFamily;
  /**
   * `does` describes the fault, and `effective` the observable difference that makes it count as effective. Both texts
   * go into docs/simulation/faults.md.
   */
  readonly does: string;
  readonly effective: string;
  /**
   * The class of damage that remains after the fault is healed, or a function that computes it from the fault's fields.
   */
  readonly harm: HarmClass | ((fault: Partial<Fields>) => HarmClass);
  /**
   * If set, the kind is not in the default list, and a scenario must name it. Such kinds matter only to some programs,
   * such as those that handle signals, read streams or trust wall clocks.
   */
  readonly isOptIn?: true;
  /**
   * Names a per-host resource that only one fault may hold at a time, because healing one fault would undo the other. A
   * second fault waits until the first is healed. "own" allows one fault of this kind per host. Null allows any number,
   * for faults that add up or that the host's state already limits.
   */
  readonly resource: string | null;
  /** The host states in which the fault can be injected. Default: all states. */
  readonly hostStates?: readonly MachineState[];
  /**
   * Returns the schema of each field, in the order in which error messages list them. It is a function so that the
   * schemas are built only when a plan is parsed.
   */
  readonly fields: () => SchemasOf<CommonFields & Fields>;
  /** Validates the constraints on a fault's fields that the schema cannot express. */
  readonly check?: (fault: FaultFrom<Kind, Fields>, complain: Complain, bounds: Bounds) => void;
  readonly frequency: Frequency;
  /** Returns whether the swarm may draw this fault kind for the given run. Default: always. */
  readonly isPossible?: (context: DrawContext) => boolean;
  /**
   * Draws the fields of a fault of this kind. Most magnitudes are log-uniform, and a comment at the kind names the
   * source of their range.
   */
  readonly draw: (random: Random, context: DrawContext, time: CommonFields) => Fields;
  /**
   * The fault kinds that are most revealing in combination with this one, each with its frequency. The second fault is
   * injected on the same host, during the first or just after it. Crashes are frequent, because the effect of a disk
   * fault becomes visible at the next boot.
   */
  readonly pairs?: readonly (readonly [second: SecondKind, perMille: number])[];
  /**
   * Returns the fields of a fault that is certain to have an effect on any system that keeps its disk and its links
   * busy.
   */
  readonly directed: (targets: DirectedTargets) => Fields & { readonly forUs: number };
  /**
   * Set if the fault's effect is visible only after a crash. The directed plan then adds crashes, at fixed times
   * ("crash") or during a sync ("crash-in-sync").
   */
  readonly shownBy?: "crash" | "crash-in-sync";
  readonly inject: Executor<FaultFrom<Kind, Fields>>;
};

// ---- Validation ----

/**
 * Throws a PlanError about a field of a fault, or about the whole fault if `field` is "". `next` tells the user what to
 * do, and by default points to the documentation.
 */
export type Complain = (field: string, what: string, next?: string) => never;

/** The limits that the scenario declares, against which faults are validated. */
export type Bounds = { readonly driftPpmMax: number };

// ---- Generation ----

/**
 * How often the swarm draws a fault kind, and for how long. `perMille` is the mean number of faults in a typical chaos
 * phase, in thousandths, if the kind is enabled.
 */
export type Frequency = {
  readonly perMille: number;
  readonly minUs: number;
  readonly maxUs: number;
  /**
   * The share of these faults that wait for a trigger point, such as the third sync. Set only for kinds whose effect
   * depends on the exact moment.
   */
  readonly atPointsPerMillion?: number;
};

/**
 * Returns a frequency with the default range of durations. Faults that slow a system down last longer than faults that
 * stop it, so that most operations run during some fault.
 */
export const usual = (perMille: number): Frequency => ({ perMille, minUs: 150_000, maxUs: 2_000_000 });

/** The fault kinds that can be the second fault of a pair on the same host. */
export type SecondKind = "kill" | "power-loss" | "pause" | "wipe" | "clock-step";

/** The hosts, groups, targets, trigger points and limits that a generated fault may use. */
export type DrawContext = {
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly groups: readonly string[];
  /** Symbolic targets of the scenario. */
  readonly targets: readonly string[];
  readonly startUs: number;
  readonly endUs: number;
  /** The bound on clock drift that the scenario declares, in parts per million. */
  readonly driftPpmMax: number;
  /** The points (disk operations, messages, marks and states) that triggers may wait for. */
  readonly points: Points;
};

export type Points = {
  readonly disk: readonly string[];
  readonly message: readonly string[];
  readonly mark: readonly string[];
  readonly state: readonly string[];
};

/** The targets available to the fault of a directed plan, which demonstrates one fault kind. */
export type DirectedTargets = {
  readonly host: string;
  /** The target "leader" if the scenario defines it. Otherwise the same as `host`. */
  readonly leader: string;
  /** Returns the name of a host group. Throws RangeError if the scenario has no groups. */
  readonly group: () => string;
};

// ---- Injection ----

/** The hosts and links to which a fault's targets resolved when it was injected. */
export type Where = {
  readonly hosts: readonly string[];
  readonly order: readonly string[];
  readonly links: readonly string[];
  /** The connection whose message fired the trigger. */
  readonly connection?: number | undefined;
};

export type Hosts = { readonly nodes: readonly string[]; readonly clients: readonly string[] };

export type SimulatedCluster = Hosts & {
  readonly control: Control;
  /** The hosts that stay down for the rest of the run. Healing a fault does not reboot them. */
  readonly keptDown: Set<string>;
};

/** Starts a fault, and returns the function that heals it. */
export type Executor<Fault> = (
  fault: Fault,
  where: Where,
  active: ActiveFault,
  cluster: SimulatedCluster,
) => () => void;
