/**
 * The swarm: from a seed to a plan.
 *
 * Each kind is on or off by a coin, and one run in thirty has no faults at all (Groce et al., "Swarm testing", ISSTA
 * 2012: what a run leaves out matters as much as what it has in). Every kind draws from a stream of its own name, so
 * that adding a kind to a scenario moves no fault of another one.
 */
import type { Random } from "../../sim/random.ts";
import { withReach } from "./client-faults.ts";
import { drawLongCut, drawRotation } from "./cut-patterns.ts";
import { type FaultChains, withChain } from "./chains.ts";
import type { Fitting } from "./fitted/fitted.ts";
import { drawFittedPlan } from "./fitted/plan.ts";
import type { DrawContext, Points } from "../kinds/record.ts";
import { drawFault, KNOWN_KINDS, FAULT_KINDS, type FaultKind, familyOf, harmOf, KINDS } from "../kinds/registry.ts";
import type { Fault, Plan, CommonFields, When } from "../plan.ts";
import { inOrder } from "./order.ts";
import { onHost, type Spared } from "../reach.ts";
import { drawRollout, type Versions } from "./rollout.ts";
import { type Storm, withStorm } from "./storms/storm.ts";
import { fitted, interrupting, longOutages, type Timing } from "./timing.ts";

export type GenerateOptions = {
  /** The kinds that the scenario can execute. */
  readonly kinds: readonly FaultKind[];
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly groups: readonly string[];
  /** The scenario's symbolic targets. "leader" is chosen often. */
  readonly targets: readonly string[];
  /** The chaos phase. */
  readonly startUs: number;
  readonly endUs: number;
  /** Scales the number of faults. With all kinds allowed, 1000 gives about ten in four seconds. */
  readonly intensityPerMille?: number;
  /** The declared bound on drift; default 200. */
  readonly driftPpmMax?: number;
  /** Points that triggers may name; default: disk operations that most storage code has, and no messages. */
  readonly points?: Partial<Points>;
  /** Kills hosts of clients as well; default false. */
  readonly killsClients?: boolean;
  /** The kinds that are drawn for clients; default none. */
  readonly clientKinds?: readonly FaultKind[];
  readonly spared?: Spared;
  /** Draws the faults from a profile of the programs instead (fitted.ts). */
  readonly fitting?: Fitting;
  /**
   * Gives every fault a trigger, if there are points. By default, only some crashes, pauses, partitions and holds have
   * one.
   */
  readonly isAtPoints?: boolean;
  /** Chains of faults to draw in addition; default none. */
  readonly episodes?: FaultChains;
  /** Fits the faults to a program's timeouts. No plan is empty then, and a long phase has no more faults. */
  readonly timing?: Timing;
  /** For the kind `upgrade`. Default: every node has two versions, and none is rolled back. */
  readonly versions?: Versions;
  /** Takes the place of most other faults. Default: none. */
  readonly storm?: Storm;
};

type Compound = { readonly first: FaultKind; readonly second: FaultKind; readonly perMille: number };

/**
 * The order in which pairs are drawn, which decides between faults of one time: a part of every seed, so it never
 * changes. Kinds that are not listed follow in the order of the registry.
 */
const PAIRED_FIRST: readonly FaultKind[] = [
  "disk-torn",
  "disk-lost-sync",
  "disk-failed-sync",
  "disk-rot",
  "disk-latent",
  "disk-misdirect",
  "disk-phantom",
  "disk-rollback",
  "disk-short-read",
  "disk-eio",
  "disk-full",
  "disk-stall",
  "partition",
  "pause",
  "hold",
  "delay",
  "duplicate",
];

const COMPOUNDS: readonly Compound[] = [...new Set([...PAIRED_FIRST, ...FAULT_KINDS])].flatMap((first) =>
  (KINDS[first].pairs ?? []).map(([second, perMille]) => ({ first, second, perMille })),
);

const CALM_PER_MILLION = 33_000;
const SWIZZLE_PER_MILLE = 120;
/** A chaos phase of this length is the usual one. Longer ones have more faults, but not in proportion. */
const REFERENCE_US = 4_000_000;
/** How long a disk fault goes on after the boot of a compound's crash. */
const BOOT_US = 100_000;
/** Few faults are long: they hide what the others do. */
const LONG_PER_MILLION = 80_000;
const LONG_TIMES = 3;

const DISK_POINTS: readonly string[] = ["sync", "sync-done", "append", "append-done"];

/** Clients are killed for a moment, so that answers to one boot find the next one. */
const CLIENT_KILLS = { perMille: 2_000, minUs: 1_000, maxUs: 200_000 };

/** Generates a swarm plan. It only forks `random`, so other draws from that stream do not affect the plan. */
export function generatePlan(random: Random, options: GenerateOptions): Plan {
  const { fitting } = options;
  if (fitting !== undefined)
    return withRollout(random, drawFittedPlan(random, contextOf(options), { ...options, ...fitting }), options);
  const usual = withReach(random, drawSwarm, options);
  return withRollout(random, withStorm(random.fork("storm"), usual, contextOf(options), options), options);
}

/** Adds the upgrades that every plan needs if the kinds include them. */
export function withRollout(random: Random, plan: Plan, options: GenerateOptions): Plan {
  if (!options.kinds.includes("upgrade")) return plan;
  const rollout = drawRollout(random.fork("rollout"), contextOf(options), options.kinds, options.versions);
  return { format: 1, faults: inOrder([...plan.faults, ...rollout]) };
}

function drawSwarm(random: Random, options: GenerateOptions): Plan {
  const { episodes, timing } = options;
  if (timing === undefined && random.fork("calm").chance(CALM_PER_MILLION)) return { format: 1, faults: [] };
  const context = contextOf(options);
  const isOn = (kind: FaultKind): boolean => options.kinds.includes(kind) && random.fork(`${kind}/on`).chance(500_000);
  const kinds = KNOWN_KINDS.filter((kind) => isOn(kind) && (KINDS[kind].isPossible?.(context) ?? true));
  const faults = kinds.flatMap((kind) => drawKind(random.fork(kind), kind, context, options));
  // All on one node, or the budget would refuse most of them.
  const harmedHost = random.fork("harmed").pick(options.nodes);
  for (const compound of COMPOUNDS) {
    if (!kinds.includes(compound.first) || !kinds.includes(compound.second)) continue;
    const draws = random.fork(`compound/${compound.first}+${compound.second}`);
    faults.push(...drawCompound(draws, compound, harmedHost, context, options));
  }
  if (kinds.includes("hold")) faults.push(...drawSwizzle(random.fork("swizzle"), context, options));
  if (kinds.includes("partition") && options.intensityPerMille !== 0) {
    faults.push(...drawLongCut(random.fork("long-cut"), context), ...drawRotation(random.fork("rotation"), context));
  }
  if (options.killsClients === true && kinds.includes("kill"))
    faults.push(...drawClientKills(random.fork("kill/clients"), context, options));
  if (options.intensityPerMille === 0) return { format: 1, faults: inOrder(faults) };
  const timed = timing === undefined ? faults : fitted(random.fork("timing"), faults, timing, context, options.kinds);
  if (timing !== undefined) timed.push(...interrupting(random.fork("interrupting"), timing, context, options.kinds));
  if (timing !== undefined) timed.push(...longOutages(random.fork("long-outages"), timing, context, options.kinds));
  const stage = { ...context, kinds: options.kinds };
  const all = episodes === undefined ? timed : withChain(random.fork("episode"), timed, episodes, stage);
  return { format: 1, faults: inOrder(all) };
}

export function contextOf(options: GenerateOptions): DrawContext {
  const { points } = options;
  return {
    nodes: options.nodes,
    clients: options.clients,
    groups: options.groups,
    targets: options.targets,
    startUs: options.startUs,
    endUs: options.endUs,
    driftPpmMax: options.driftPpmMax ?? 200,
    points: {
      disk: points?.disk ?? DISK_POINTS,
      message: points?.message ?? [],
      mark: points?.mark ?? [],
      state: points?.state ?? [],
    },
  };
}

/**
 * How many: the mean as an integer and a coin for the rest, after a weight that differs from seed to seed (its mean
 * is 0.85).
 */
function drawCount(random: Random, perMille: number, context: DrawContext, options: GenerateOptions): number {
  const weightPerMille = random.pick([300, 600, 800, 950, 1_600]);
  const spanUs = options.timing === undefined ? context.endUs - context.startUs : REFERENCE_US;
  const lengthPerMille = Math.floor(((REFERENCE_US + spanUs) * 500) / REFERENCE_US);
  const intensityPerMille = options.intensityPerMille ?? 1_000;
  const millionths = Math.floor((perMille * weightPerMille * intensityPerMille * lengthPerMille) / 1_000_000);
  return Math.floor(millionths / 1_000_000) + (random.chance(millionths % 1_000_000) ? 1 : 0);
}

function drawKind(random: Random, kind: FaultKind, context: DrawContext, options: GenerateOptions): Fault[] {
  const count = drawCount(random, KINDS[kind].frequency.perMille, context, options);
  return Array.from({ length: count }, (_, i) => {
    const draws = random.fork(String(i));
    return drawFault(kind, draws, context, drawTime(draws, kind, context, options));
  });
}

/** A time, or for what strikes a moment, often a point of the run. */
function drawTime(
  random: Random,
  kind: FaultKind,
  context: DrawContext,
  { isAtPoints = false }: GenerateOptions,
): CommonFields {
  const atUs = drawAtUs(random, context);
  const forUs = drawForUs(random, kind, context, atUs);
  const atPointsPerMillion = isAtPoints ? 1_000_000 : KINDS[kind].frequency.atPointsPerMillion;
  if (atPointsPerMillion === undefined || !random.chance(atPointsPerMillion)) return { atUs, forUs };
  const when = drawWhen(random, context, atUs);
  return when === null ? { atUs, forUs } : { when, forUs };
}

/**
 * A point to strike at: the k-th disk operation or message of the leader or of any node, small k more often than large.
 */
function drawWhen(random: Random, { points, targets }: DrawContext, afterUs: number): When | null {
  const choices = (["disk", "message", "mark", "state"] as const).filter((on) => points[on].length > 0);
  if (choices.length === 0) return null;
  const on = random.pick(choices);
  const name = random.pick(points[on]);
  const count = random.logarithmic(1, on === "message" ? 60 : on === "disk" ? 20 : 2);
  const target = targets.includes("leader") && random.chance(650_000) ? { target: "leader" } : {};
  return { on, name, ...target, count, afterUs };
}

function drawAtUs(random: Random, { startUs, endUs }: DrawContext): number {
  // The last tenth is left to what struck before.
  return startUs + random.below(Math.max(1, Math.floor(((endUs - startUs) * 9) / 10)));
}

function drawForUs(random: Random, kind: FaultKind, { endUs }: DrawContext, atUs: number): number {
  const { minUs, maxUs } = KINDS[kind].frequency;
  const times = random.chance(LONG_PER_MILLION) ? LONG_TIMES : 1;
  return Math.max(1, Math.min(times * random.logarithmic(minUs, maxUs), endUs - atUs));
}

function drawCompound(
  random: Random,
  compound: Compound,
  harmedHost: string,
  context: DrawContext,
  options: GenerateOptions,
): Fault[] {
  const count = drawCount(random, compound.perMille, context, options);
  return Array.from({ length: count }, (_, i) =>
    drawPair(random.fork(String(i)), compound, harmedHost, context),
  ).flat();
}

function drawPair(random: Random, { first, second }: Compound, harmedHost: string, context: DrawContext): Fault[] {
  const host = harmOf({ kind: first }) === "passing" ? random.pick(context.nodes) : harmedHost;
  const atUs = drawAtUs(random, context);
  const firstForUs = drawForUs(random, first, context, atUs);
  // While the first is active, or a moment after its heal.
  const laterUs = random.chance(700_000) ? atUs + random.below(firstForUs) : atUs + firstForUs + random.below(30_000);
  const secondAtUs = Math.min(laterUs, context.endUs - 1);
  const secondForUs = drawForUs(random, second, context, secondAtUs);
  const isOnDisk = familyOf(first) === "disk";
  // A disk fault lasts until the host has booted again, or its boot would see a sound disk.
  const untilUs = secondAtUs + secondForUs + BOOT_US;
  const forUs = isOnDisk ? Math.max(1, Math.min(untilUs, context.endUs) - atUs) : firstForUs;
  // Sectors are dirty while a sync is on its way: that is the moment to lose power.
  const isInSync = isOnDisk && context.points.disk.includes("sync") && random.chance(700_000);
  const when = { on: "disk", name: "sync", target: host, count: random.between(1, 4), afterUs: secondAtUs } as const;
  const time: CommonFields = isInSync ? { when, forUs: secondForUs } : { atUs: secondAtUs, forUs: secondForUs };
  return [
    onHost(drawFault(first, random.fork("first"), context, { atUs, forUs }), host),
    onHost(drawFault(second, random.fork("second"), context, time), host),
  ];
}

function drawClientKills(random: Random, context: DrawContext, options: GenerateOptions): Fault[] {
  const { perMille, minUs, maxUs } = CLIENT_KILLS;
  const count = context.clients.length === 0 ? 0 : drawCount(random, perMille, context, options);
  return Array.from({ length: count }, (_, i) => {
    const draws = random.fork(String(i));
    const atUs = drawAtUs(draws, context);
    const forUs = Math.max(1, Math.min(draws.logarithmic(minUs, maxUs), context.endUs - atUs));
    return { kind: "kill", atUs, forUs, hosts: [draws.pick(context.clients)] };
  });
}

/**
 * Swizzle, as in FoundationDB's RandomClogging: every node joins with a chance of one half, the nodes are clogged one
 * after the other in the first half of a span, and released in a random order in the second.
 */
function drawSwizzle(random: Random, context: DrawContext, options: GenerateOptions): Fault[] {
  const count = drawCount(random, SWIZZLE_PER_MILLE, context, options);
  return Array.from({ length: count }, (_, i) => {
    const draws = random.fork(String(i));
    const startUs = drawAtUs(draws, context);
    const halfUs = Math.floor(Math.min(draws.logarithmic(100_000, 1_600_000), context.endUs - startUs) / 2);
    return context.nodes
      .filter(() => draws.chance(500_000))
      .map((host): Fault => {
        const atUs = startUs + draws.below(halfUs + 1);
        return { kind: "hold", atUs, forUs: startUs + halfUs + draws.below(halfUs + 1) - atUs + 1, hosts: [host] };
      });
  }).flat();
}
