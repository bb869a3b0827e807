/**
 * The swarm: independent faults at random times, for a scenario without a learned profile.
 *
 * Each kind is on or off by a coin, and one run in thirty has no faults at all (Groce et al., "Swarm testing", ISSTA
 * 2012: what a run leaves out matters as much as what it has in). Every kind draws from a stream of its own name, so
 * that adding a kind to a scenario moves no fault of another one.
 */
import type { Random } from "../../sim/random.ts";
import { drawFault, KNOWN_KINDS, FAULT_KINDS, type FaultKind, familyOf, harmOf, KINDS } from "../kinds/registry.ts";
import type { Fault, CommonFields, When } from "../plan.ts";
import { onHost } from "../reach.ts";
import { drawLongCut, drawRotation } from "./cut-patterns.ts";
import type { Stage } from "./stage.ts";
import { withTimeouts } from "./timing.ts";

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

const SWIZZLE_PER_MILLE = 120;
/** A chaos phase of this length is the usual one. Longer ones have more faults, but not in proportion. */
const REFERENCE_US = 4_000_000;
/** How long a disk fault goes on after the boot of a compound's crash. */
const BOOT_US = 100_000;
/** Few faults are long: they hide what the others do. */
const LONG_PER_MILLION = 80_000;
const LONG_TIMES = 3;

/** Clients are killed for a moment, so that answers to one boot find the next one. */
const CLIENT_KILLS = { perMille: 2_000, minUs: 1_000, maxUs: 200_000 };

export function drawSwarm(random: Random, stage: Stage): Fault[] {
  if (stage.isCalm) return [];
  const isOn = (kind: FaultKind): boolean => stage.kinds.includes(kind) && random.fork(`${kind}/on`).chance(500_000);
  const kinds = KNOWN_KINDS.filter((kind) => isOn(kind) && (KINDS[kind].isPossible?.(stage) ?? true));
  const faults = kinds.flatMap((kind) => drawKind(random.fork(kind), kind, stage));
  // All on one node, or the budget would refuse most of them.
  const harmedHost = random.fork("harmed").pick(stage.nodes);
  for (const compound of COMPOUNDS) {
    if (!kinds.includes(compound.first) || !kinds.includes(compound.second)) continue;
    const draws = random.fork(`compound/${compound.first}+${compound.second}`);
    faults.push(...drawCompound(draws, compound, harmedHost, stage));
  }
  if (kinds.includes("hold")) faults.push(...drawSwizzle(random.fork("swizzle"), stage));
  if (kinds.includes("partition")) {
    faults.push(...drawLongCut(random.fork("long-cut"), stage), ...drawRotation(random.fork("rotation"), stage));
  }
  if (stage.killsClients === true && kinds.includes("kill"))
    faults.push(...drawClientKills(random.fork("kill/clients"), stage));
  return stage.timing === undefined ? faults : withTimeouts(random.fork("timing"), faults, stage.timing, stage);
}

/**
 * How many: the mean as an integer and a coin for the rest, after a weight that differs from seed to seed (its mean
 * is 0.85).
 */
function drawCount(random: Random, perMille: number, stage: Stage): number {
  const weightPerMille = random.pick([300, 600, 800, 950, 1_600]);
  const spanUs = stage.timing === undefined ? stage.endUs - stage.startUs : REFERENCE_US;
  const lengthPerMille = Math.floor(((REFERENCE_US + spanUs) * 500) / REFERENCE_US);
  const intensityPerMille = stage.intensityPerMille ?? 1_000;
  const millionths = Math.floor((perMille * weightPerMille * intensityPerMille * lengthPerMille) / 1_000_000);
  return Math.floor(millionths / 1_000_000) + (random.chance(millionths % 1_000_000) ? 1 : 0);
}

function drawKind(random: Random, kind: FaultKind, stage: Stage): Fault[] {
  const count = drawCount(random, KINDS[kind].frequency.perMille, stage);
  return Array.from({ length: count }, (_, i) => {
    const draws = random.fork(String(i));
    return drawFault(kind, draws, stage, drawTime(draws, kind, stage));
  });
}

/** A time, or for what strikes a moment, often a point of the run. */
function drawTime(random: Random, kind: FaultKind, stage: Stage): CommonFields {
  const atUs = drawAtUs(random, stage);
  const forUs = drawForUs(random, kind, stage, atUs);
  const atPointsPerMillion = stage.isAtPoints ? 1_000_000 : KINDS[kind].frequency.atPointsPerMillion;
  if (atPointsPerMillion === undefined || !random.chance(atPointsPerMillion)) return { atUs, forUs };
  const when = drawWhen(random, stage, atUs);
  return when === null ? { atUs, forUs } : { when, forUs };
}

/**
 * A point to strike at: the k-th disk operation or message of the leader or of any node, small k more often than large.
 */
function drawWhen(random: Random, { points, targets }: Stage, afterUs: number): When | null {
  const choices = (["disk", "message", "mark", "state"] as const).filter((on) => points[on].length > 0);
  if (choices.length === 0) return null;
  const on = random.pick(choices);
  const name = random.pick(points[on]);
  const count = random.logarithmic(1, on === "message" ? 60 : on === "disk" ? 20 : 2);
  const target = targets.includes("leader") && random.chance(650_000) ? { target: "leader" } : {};
  return { on, name, ...target, count, afterUs };
}

function drawAtUs(random: Random, { startUs, endUs }: Stage): number {
  // The last tenth is left to what struck before.
  return startUs + random.below(Math.max(1, Math.floor(((endUs - startUs) * 9) / 10)));
}

function drawForUs(random: Random, kind: FaultKind, { endUs }: Stage, atUs: number): number {
  const { minUs, maxUs } = KINDS[kind].frequency;
  const times = random.chance(LONG_PER_MILLION) ? LONG_TIMES : 1;
  return Math.max(1, Math.min(times * random.logarithmic(minUs, maxUs), endUs - atUs));
}

function drawCompound(random: Random, compound: Compound, harmedHost: string, stage: Stage): Fault[] {
  const count = drawCount(random, compound.perMille, stage);
  return Array.from({ length: count }, (_, i) => drawPair(random.fork(String(i)), compound, harmedHost, stage)).flat();
}

function drawPair(random: Random, { first, second }: Compound, harmedHost: string, stage: Stage): Fault[] {
  const host = harmOf({ kind: first }) === "passing" ? random.pick(stage.nodes) : harmedHost;
  const atUs = drawAtUs(random, stage);
  const firstForUs = drawForUs(random, first, stage, atUs);
  // While the first is active, or a moment after its heal.
  const laterUs = random.chance(700_000) ? atUs + random.below(firstForUs) : atUs + firstForUs + random.below(30_000);
  const secondAtUs = Math.min(laterUs, stage.endUs - 1);
  const secondForUs = drawForUs(random, second, stage, secondAtUs);
  const isOnDisk = familyOf(first) === "disk";
  // A disk fault lasts until the host has booted again, or its boot would see a sound disk.
  const untilUs = secondAtUs + secondForUs + BOOT_US;
  const forUs = isOnDisk ? Math.max(1, Math.min(untilUs, stage.endUs) - atUs) : firstForUs;
  // Sectors are dirty while a sync is on its way: that is the moment to lose power.
  const isInSync = isOnDisk && stage.points.disk.includes("sync") && random.chance(700_000);
  const when = { on: "disk", name: "sync", target: host, count: random.between(1, 4), afterUs: secondAtUs } as const;
  const time: CommonFields = isInSync ? { when, forUs: secondForUs } : { atUs: secondAtUs, forUs: secondForUs };
  return [
    onHost(drawFault(first, random.fork("first"), stage, { atUs, forUs }), host),
    onHost(drawFault(second, random.fork("second"), stage, time), host),
  ];
}

function drawClientKills(random: Random, stage: Stage): Fault[] {
  const { perMille, minUs, maxUs } = CLIENT_KILLS;
  const count = stage.clients.length === 0 ? 0 : drawCount(random, perMille, stage);
  return Array.from({ length: count }, (_, i) => {
    const draws = random.fork(String(i));
    const atUs = drawAtUs(draws, stage);
    const forUs = Math.max(1, Math.min(draws.logarithmic(minUs, maxUs), stage.endUs - atUs));
    return { kind: "kill", atUs, forUs, hosts: [draws.pick(stage.clients)] };
  });
}

/**
 * Swizzle, as in FoundationDB's RandomClogging: every node joins with a chance of one half, the nodes are clogged one
 * after the other in the first half of a span, and released in a random order in the second.
 */
function drawSwizzle(random: Random, stage: Stage): Fault[] {
  const count = drawCount(random, SWIZZLE_PER_MILLE, stage);
  return Array.from({ length: count }, (_, i) => {
    const draws = random.fork(String(i));
    const startUs = drawAtUs(draws, stage);
    const halfUs = Math.floor(Math.min(draws.logarithmic(100_000, 1_600_000), stage.endUs - startUs) / 2);
    return stage.nodes
      .filter(() => draws.chance(500_000))
      .map((host): Fault => {
        const atUs = startUs + draws.below(halfUs + 1);
        return { kind: "hold", atUs, forUs: startUs + halfUs + draws.below(halfUs + 1) - atUs + 1, hosts: [host] };
      });
  }).flat();
}
