/**
 * What the nemesis knows of one kind of fault, in one record: the plan schema, the swarm, the directed plans, the lanes
 * and the execution are all made of these. The records stand in the files of their families; registry.ts has them all.
 */
import type { Control } from "../../sim/control.ts";
import type { ActiveFault } from "../../sim/kernel.ts";
import type { MachineState } from "../../sim/machine.ts";
import type { Random } from "../../sim/random.ts";
import type { SchemasOf, CommonFields } from "./fields.ts";

export type FaultFamily = "network" | "process" | "clock" | "disk";

/**
 * "passing" faults leave no damage once healed. The other classes damage a node permanently
 * (docs/simulation/faults.md).
 */
export type HarmClass = "passing" | "detectable" | "stop-worthy" | "undetectable";

/** A fault of a plan, from its kind and the fields that this kind has besides the shared ones. */
export type FaultFrom<Kind, Fields> = CommonFields & Fields & { readonly kind: Kind };

/** One record for each kind of a family, by its name; `Fields` says which fields each has. */
export type RecordsOf<Fields> = { readonly [Kind in keyof Fields]: FaultRecord<Kind, Fields[Kind]> };

export type FaultRecord<Kind, Fields> = {
  readonly family: FaultFamily;
  /** What it does, and the observed difference that makes it effective. Both go into docs/simulation/faults.md. */
  readonly does: string;
  readonly effective: string;
  /** What it leaves behind; a function where that depends on the fields. */
  readonly harm: HarmClass | ((fault: Partial<Fields>) => HarmClass);
  /** It only matters to programs that handle signals, read streams or trust wall clocks, so scenarios have to name the kind. */
  readonly isOptIn?: true;
  /**
   * What of a host only one fault can have at a time: a second one waits until the first is healed, or its heal would
   * undo the other's work. "own": one fault of this kind. Null: any number; they add up, or the state of the machine
   * says what can happen to it.
   */
  readonly lane: string | null;
  /** The states of a host in which it can strike; absent: all. */
  readonly strikesWhen?: readonly MachineState[];
  /** The schema of each field, in the order of messages. A function, so that only parsing a plan pays for it. */
  readonly fields: () => SchemasOf<CommonFields & Fields>;
  /** What no schema can say of the fields. */
  readonly check?: (fault: FaultFrom<Kind, Fields>, complain: Complain, bounds: Bounds) => void;
  readonly frequency: Frequency;
  /** Whether the swarm can draw it here; absent: always. */
  readonly isPossible?: (context: DrawContext) => boolean;
  /** Draws its fields. Most magnitudes are log-uniform, and a comment names the source of their range. */
  readonly draw: (random: Random, context: DrawContext, time: CommonFields) => Fields;
  /**
   * Faults that hurt most together with it: each strikes the same host while this one is active, or right at its heal.
   * What a disk fault did shows at the next boot, so crashes are the frequent ones.
   */
  readonly pairs?: readonly (readonly [second: SecondKind, perMille: number])[];
  /** The fields of a fault that surely shows its effect on any system that keeps its disk and its links busy. */
  readonly directed: (direction: Direction) => Fields & { readonly forUs: number };
  /** The effect only shows after a crash: the directed plan brings some, at any time or in the middle of a sync. */
  readonly shownBy?: "crash" | "crash-in-sync";
  readonly strike: Executor<FaultFrom<Kind, Fields>>;
};

// ---- Checking ----

/**
 * Throws PlanError about a field of the fault ("": about the fault itself). `next` says what to do; default: where to
 * read about it.
 */
export type Complain = (field: string, what: string, next?: string) => never;

/** What the scenario declares. */
export type Bounds = { readonly driftPpmMax: number };

// ---- Drawing ----

/** How many faults of a kind there are when it is on, in thousandths over the usual chaos phase; how long they last. */
export type Frequency = {
  readonly perMille: number;
  readonly minUs: number;
  readonly maxUs: number;
  /** For what strikes a moment: how many of them wait for a point of the run, such as the third sync. */
  readonly atPointsPerMillion?: number;
};

/**
 * Faults that slow a system down last longer than those that stop it: most operations should happen while something is
 * wrong.
 */
export const usual = (perMille: number): Frequency => ({ perMille, minUs: 150_000, maxUs: 2_000_000 });

/** What can strike a host that another fault has struck before. */
export type SecondKind = "kill" | "power-loss" | "pause" | "wipe" | "clock-step";

/** What the drawn faults may name. */
export type DrawContext = {
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly groups: readonly string[];
  /** Symbolic targets of the scenario. */
  readonly targets: readonly string[];
  readonly startUs: number;
  readonly endUs: number;
  /** The declared bound on drift. */
  readonly driftPpmMax: number;
  /** Points that triggers may name. */
  readonly points: Points;
};

export type Points = {
  readonly disk: readonly string[];
  readonly message: readonly string[];
  readonly mark: readonly string[];
  readonly state: readonly string[];
};

/** Whom a directed fault strikes. */
export type Direction = {
  readonly host: string;
  /** "leader", where the scenario can say who leads; else the host. */
  readonly leader: string;
  /** Throws RangeError where there are no groups. */
  readonly group: () => string;
};

// ---- Striking ----

/** What a fault resolved to when it struck. */
export type Where = {
  readonly hosts: readonly string[];
  readonly order: readonly string[];
  readonly links: readonly string[];
  /** The connection whose message fired the trigger. */
  readonly connection?: number | undefined;
};

export type Hosts = { readonly nodes: readonly string[]; readonly clients: readonly string[] };

export type Field = Hosts & {
  readonly control: Control;
  /** Hosts that no heal boots any more. */
  readonly keptDown: Set<string>;
};

/** Starts the fault and returns what ends it. */
export type Executor<Fault> = (fault: Fault, where: Where, active: ActiveFault, field: Field) => () => void;
