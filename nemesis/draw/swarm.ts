/**
 * Draws swarm plans: independent faults at random times, for a scenario without a learned profile.
 *
 * Each fault kind is enabled with probability one half, and one run in thirty has no faults at all. What a run omits
 * matters as much as what it includes (Groce et al., "Swarm testing", ISSTA 2012). Every kind draws from its own random
 * stream, so adding a kind to a scenario does not change the faults of other kinds.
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
 * The order in which fault kinds draw their paired faults. It breaks ties between simultaneous faults, so changing it
 * would change the plans of existing seeds. Unlisted kinds follow in the order of the registry.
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
/** Length of a typical chaos phase. Longer phases get more faults, but less than proportionally more. */
const REFERENCE_US = 4_000_000;
/** How long a disk fault continues after the host has rebooted from the crash that is paired with the fault. */
const BOOT_US = 100_000;
/**
 * Chance that a fault lasts `LONG_TIMES` as long as usual. It is low, because long faults mask the effects of other
 * faults.
 */
const LONG_PER_MILLION = 80_000;
const LONG_TIMES = 3;

/**
 * Frequency and duration of client kills. They are brief, so that replies meant for one boot of a client reach its next
 * boot.
 */
const CLIENT_KILLS = { perMille: 2_000, minUs: 1_000, maxUs: 200_000 };

export function drawSwarm(random: Random, stage: Stage): Fault[] {
  if (stage.isCalm) return [];
  const isOn = (kind: FaultKind): boolean => stage.kinds.includes(kind) && random.fork(`${kind}/on`).chance(500_000);
  const kinds = KNOWN_KINDS.filter((kind) => isOn(kind) && (KINDS[kind].isPossible?.(stage) ?? true));
  const faults = kinds.flatMap((kind) => drawKind(random.fork(kind), kind, stage));
  // All paired faults that cause permanent damage target this one node. Otherwise the fault budget would refuse most of
  // them.
  const damagedHost = random.fork("harmed").pick(stage.nodes);
  for (const compound of COMPOUNDS) {
    if (!kinds.includes(compound.first) || !kinds.includes(compound.second)) continue;
    const draws = random.fork(`compound/${compound.first}+${compound.second}`);
    faults.push(...drawCompound(draws, compound, damagedHost, stage));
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
 * Draws a number of faults. The expected number is `perMille` / 1000, scaled by the intensity, the length of the chaos
 * phase, and a random weight (mean 0.85). It is rounded up or down at random.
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

/**
 * Draws a fault's duration and its start. The start is a time or, for kinds that depend on the exact moment (such as
 * crashes), often a trigger.
 */
function drawTime(random: Random, kind: FaultKind, stage: Stage): CommonFields {
  const atUs = drawAtUs(random, stage);
  const forUs = drawForUs(random, kind, stage, atUs);
  const atPointsPerMillion = stage.isAtPoints ? 1_000_000 : KINDS[kind].frequency.atPointsPerMillion;
  if (atPointsPerMillion === undefined || !random.chance(atPointsPerMillion)) return { atUs, forUs };
  const when = drawWhen(random, stage, atUs);
  return when === null ? { atUs, forUs } : { when, forUs };
}

/**
 * Draws a trigger for the k-th occurrence of a point (such as a disk operation or a message) on the leader or on any
 * node. Small k is more likely. Returns null if there are no trigger points.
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
  // No fault starts in the last tenth of the chaos phase, which is left for earlier faults to take effect.
  return startUs + random.below(Math.max(1, Math.floor(((endUs - startUs) * 9) / 10)));
}

function drawForUs(random: Random, kind: FaultKind, { endUs }: Stage, atUs: number): number {
  const { minUs, maxUs } = KINDS[kind].frequency;
  const times = random.chance(LONG_PER_MILLION) ? LONG_TIMES : 1;
  return Math.max(1, Math.min(times * random.logarithmic(minUs, maxUs), endUs - atUs));
}

function drawCompound(random: Random, compound: Compound, damagedHost: string, stage: Stage): Fault[] {
  const count = drawCount(random, compound.perMille, stage);
  return Array.from({ length: count }, (_, i) => drawPair(random.fork(String(i)), compound, damagedHost, stage)).flat();
}

function drawPair(random: Random, { first, second }: Compound, damagedHost: string, stage: Stage): Fault[] {
  const host = harmOf({ kind: first }) === "passing" ? random.pick(stage.nodes) : damagedHost;
  const atUs = drawAtUs(random, stage);
  const firstForUs = drawForUs(random, first, stage, atUs);
  // The second fault starts while the first is active, or just after the first is healed.
  const laterUs = random.chance(700_000) ? atUs + random.below(firstForUs) : atUs + firstForUs + random.below(30_000);
  const secondAtUs = Math.min(laterUs, stage.endUs - 1);
  const secondForUs = drawForUs(random, second, stage, secondAtUs);
  const isOnDisk = familyOf(first) === "disk";
  // A disk fault must last until the host has rebooted, or the boot would see a healthy disk.
  const untilUs = secondAtUs + secondForUs + BOOT_US;
  const forUs = isOnDisk ? Math.max(1, Math.min(untilUs, stage.endUs) - atUs) : firstForUs;
  // Usually trigger the crash at a sync, because sectors are dirty while a sync is in progress.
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
 * Draws "swizzle" faults, as in FoundationDB's RandomClogging. Each node takes part with probability one half. The
 * nodes' messages are held, starting at random times in the first half of a time span, and released at random times in
 * the second half.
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
