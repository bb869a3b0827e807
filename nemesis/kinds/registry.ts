/** The registry of fault kinds. `npm run layers` writes their table in docs/simulation/faults.md. */
import type { ActiveFault } from "../../sim/kernel.ts";
import type { Random } from "../../sim/random.ts";
import { type ActionFaults, actionKind } from "./action.ts";
import { type ChildFaults, childKinds } from "./children.ts";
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
  DirectedTargets,
  DrawContext,
  FaultFamily,
  FaultFrom,
  SimulatedCluster,
  HarmClass,
  RecordsOf,
  Where,
} from "./record.ts";
import { DISCONNECTING_KINDS, isServerKind, type ServerFaults, serverKinds } from "./servers.ts";

type FieldsOfKinds = PartitionFaults &
  LinkFaults &
  ConnectionFaults &
  ProcessFaults &
  ClockFaults &
  DiskFaults &
  OutsideFaults &
  ServerFaults &
  ChildFaults &
  ActionFaults;

export type FaultKind = keyof FieldsOfKinds;

/** The type of a planned fault whose kind is one of `Kind`. */
export type FaultOf<Kind extends FaultKind> = { [K in Kind]: FaultFrom<K, FieldsOfKinds[K]> }[Kind];

/**
 * The definitions of all fault kinds, in generation order. Generated faults with the same time are injected in this
 * order.
 */
export const KINDS: RecordsOf<FieldsOfKinds> = {
  ...partitionKind,
  ...linkKinds,
  ...connectionKinds,
  ...processKinds,
  ...clockKinds,
  ...diskKinds,
  ...outsideKinds,
  ...serverKinds,
  ...childKinds,
  ...actionKind,
};

export const PLAN_KINDS: readonly FaultKind[] = Object.keys(KINDS) as FaultKind[]; // `KINDS` has no other keys.

/**
 * The fault kinds that a scenario can list. "action" is excluded, because programs declare their actions themselves.
 */
export const KNOWN_KINDS: readonly FaultKind[] = PLAN_KINDS.filter((kind) => kind !== "action");

/**
 * All fault kinds except those that break connections, or that need an external service, a specific server, a child
 * process or a second program version. Scenarios use this list, so adding a kind to it changes their plans.
 */
export const EVERY_KIND: readonly FaultKind[] = KNOWN_KINDS.filter(
  (kind) =>
    !(kind in outsideKinds) &&
    !isServerKind(kind) &&
    !(kind in connectionKinds) &&
    !(kind in childKinds) &&
    kind !== "upgrade",
);

/** The fault kinds that apply to any program. A scenario must list other kinds, such as `stop`, explicitly. */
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

/**
 * The clock fault kinds that affect only the wall clock. Drift faults are excluded, because they also affect the
 * monotonic clock and timers.
 */
export const WALL_CLOCK_KINDS: readonly FaultKind[] = kindsOfFamily("clock").filter(
  (kind) => KINDS[kind].resource !== "drift",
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

/** The fault kinds that cause permanent damage which no system can detect. */
export const UNDETECTABLE_KINDS: readonly FaultKind[] = FAULT_KINDS.filter(
  (kind) => KINDS[kind].harm === "undetectable",
);

/**
 * Returns the key of the per-host resource that a fault of this kind holds exclusively, such as "n1/drift". Returns
 * null if any number of such faults may be active on one host.
 */
export function resourceKeyOf(kind: FaultKind, host: string): string | null {
  const { resource } = KINDS[kind];
  return resource === null ? null : `${host}/${resource === "own" ? kind : resource}`;
}

// The functions below are generic in `Kind`, so that the compiler can match a fault with the definition of its kind.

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

export function directFault<Kind extends FaultKind>(kind: Kind, atUs: number, targets: DirectedTargets): FaultOf<Kind> {
  const fault = { kind, atUs, ...KINDS[kind].directed(targets) };
  return fault;
}

/** Starts a fault, and returns the function that heals it. */
export function injectFault<Kind extends FaultKind>(
  kind: Kind,
  fault: FaultOf<Kind>,
  where: Where,
  active: ActiveFault,
  cluster: SimulatedCluster,
): () => void {
  return KINDS[kind].inject(fault, where, active, cluster);
}

const BREAKING_KINDS: readonly string[] = [
  ...Object.keys(connectionKinds),
  ...DISCONNECTING_KINDS,
  ...["kill", "stop", "power-loss", "group-crash", "wipe", "kill-child"],
];
const SLOW_DISK_KINDS: readonly string[] = ["disk-slow", "disk-stall"];

/** Whether a fault ends a process or a connection, or fails a disk. Most other kinds only change the timing. */
export function breaksSomething(kind: string): boolean {
  const isOfDisk = isFaultKind(kind) && familyOf(kind) === "disk";
  return BREAKING_KINDS.includes(kind) || (isOfDisk && !SLOW_DISK_KINDS.includes(kind));
}

/** The default fault kinds of ready workloads and applications, which even a system without data should survive. */
export const USUAL_KINDS: readonly FaultKind[] = [
  ...(["partition", "pause", "delay", "loss", "duplicate", "reorder", "hold"] as const),
  ...(["reset", "disk-slow", "clean-close"] as const),
];
