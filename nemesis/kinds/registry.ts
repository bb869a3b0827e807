/** The registry of fault kinds. `npm run layers` writes their table in docs/simulation/faults.md. */
import type { ActiveFault } from "../../sim/kernel.ts";
import type { Random } from "../../sim/random.ts";
import { type ActionFaults, actionKind } from "./action.ts";
import { type ClockFaults, clockKinds } from "./clock.ts";
import { type ConnectionFaults, connectionKinds } from "./connections.ts";
import { type DiskFaults, diskKinds } from "./disk.ts";
import type { CommonFields } from "./fields.ts";
import { type LinkFaults, linkKinds } from "./links.ts";
import { type OutsideFaults, outsideKinds } from "./outside.ts";
import { type PartitionFaults, partitionKind } from "./partition.ts";
import { type ProcessFaults, processKinds } from "./process.ts";
import type {
  Bounds,
  Complain,
  Direction,
  DrawContext,
  FaultFamily,
  FaultFrom,
  Field,
  HarmClass,
  RecordsOf,
  Where,
} from "./record.ts";
import { isServerKind, type ServerFaults, serverKinds } from "./servers.ts";

type FieldsOfKinds = PartitionFaults &
  LinkFaults &
  ConnectionFaults &
  ProcessFaults &
  ClockFaults &
  DiskFaults &
  OutsideFaults &
  ServerFaults &
  ActionFaults;

export type FaultKind = keyof FieldsOfKinds;

/** A fault of a plan, of one of these kinds. */
export type FaultOf<Kind extends FaultKind> = { [K in Kind]: FaultFrom<K, FieldsOfKinds[K]> }[Kind];

/** All kinds, in generation order. Faults with the same time are injected in this order. */
export const KINDS: RecordsOf<FieldsOfKinds> = {
  ...partitionKind,
  ...linkKinds,
  ...connectionKinds,
  ...processKinds,
  ...clockKinds,
  ...diskKinds,
  ...outsideKinds,
  ...serverKinds,
  ...actionKind,
};

export const PLAN_KINDS: readonly FaultKind[] = Object.keys(KINDS) as FaultKind[]; // the keys that the type lists

/** Those that a scenario can list. Its programs name their actions themselves. */
export const KNOWN_KINDS: readonly FaultKind[] = PLAN_KINDS.filter((kind) => kind !== "action");

/**
 * All kinds but those that break connections, or need an outside service, a certain server or a second version.
 * Scenarios list these, so a kind that is added here changes their plans.
 */
export const EVERY_KIND: readonly FaultKind[] = KNOWN_KINDS.filter(
  (kind) => !(kind in outsideKinds) && !isServerKind(kind) && !(kind in connectionKinds) && kind !== "upgrade",
);

/** The kinds that apply to any program. A scenario must list the others, such as `stop`, explicitly. */
export const FAULT_KINDS: readonly FaultKind[] = KNOWN_KINDS.filter((kind) => KINDS[kind].isOptIn !== true);

export function isFaultKind(text: string): text is FaultKind {
  return Object.hasOwn(KINDS, text);
}

export function familyOf(kind: FaultKind): FaultFamily {
  return KINDS[kind].family;
}

export function kindsOfFamily(family: FaultFamily): readonly FaultKind[] {
  return FAULT_KINDS.filter((kind) => familyOf(kind) === family);
}

/** A drift is one of the oscillator and moves timers, too; every other fault of a clock is on the wall clock alone. */
export const WALL_CLOCK_KINDS: readonly FaultKind[] = kindsOfFamily("clock").filter(
  (kind) => KINDS[kind].lane !== "drift",
);

export function harmOf<Kind extends FaultKind>(
  fault: { readonly kind: Kind } & Partial<FieldsOfKinds[Kind]>,
): HarmClass {
  const { harm } = KINDS[fault.kind];
  return typeof harm === "function" ? harm(fault) : harm;
}

/** Whether every fault of the kind damages its host permanently. */
export function isLasting(kind: FaultKind): boolean {
  return harmOf({ kind }) !== "passing";
}

/** What these leave behind no system can notice. */
export const UNDETECTABLE_KINDS: readonly FaultKind[] = FAULT_KINDS.filter(
  (kind) => KINDS[kind].harm === "undetectable",
);

/** What of the host the fault takes for itself; null when any number of such faults may be on one host. */
export function laneOf(kind: FaultKind, host: string): string | null {
  const { lane } = KINDS[kind];
  return lane === null ? null : `${host}/${lane === "own" ? kind : lane}`;
}

// The functions below are generic so that the compiler sees that a fault and its record belong together.

export function checkFields<Kind extends FaultKind>(
  kind: Kind,
  fault: FaultOf<Kind>,
  complain: Complain,
  bounds: Bounds,
): void {
  KINDS[kind].check?.(fault, complain, bounds);
}

/** Draws one fault of the kind for the given time. */
export function drawFault<Kind extends FaultKind>(
  kind: Kind,
  random: Random,
  context: DrawContext,
  time: CommonFields,
): FaultOf<Kind> {
  const fault = { kind, ...time, ...KINDS[kind].draw(random, context, time) };
  return fault;
}

export function directFault<Kind extends FaultKind>(kind: Kind, atUs: number, direction: Direction): FaultOf<Kind> {
  const fault = { kind, atUs, ...KINDS[kind].directed(direction) };
  return fault;
}

/** Starts the fault and returns what ends it. */
export function strikeFault<Kind extends FaultKind>(
  kind: Kind,
  fault: FaultOf<Kind>,
  where: Where,
  active: ActiveFault,
  field: Field,
): () => void {
  return KINDS[kind].strike(fault, where, active, field);
}
