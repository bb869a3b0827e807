/** Draws the upgrades of a generated plan, crashes during the first boot of the new version, and rollbacks. */
import type { Random } from "../../sim/random.ts";
import type { DrawContext } from "../kinds/record.ts";
import { KINDS } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import type { Stage } from "./stage.ts";

/**
 * For upgrade tests: the nodes that have an old and a new program version, and whether they may be rolled back to the
 * old one.
 */
export type Versions = { readonly nodes: readonly string[]; readonly allowsRollbacks: boolean };

type Crash = "kill" | "power-loss";
type Upgrade = Fault & { readonly kind: "upgrade"; readonly atUs: number; readonly hosts: readonly string[] };

const CRASHES: readonly Crash[] = ["kill", "power-loss"];
/**
 * The disk trigger points that a migration of files passes. A power loss just before a sync finds the most unsynced
 * data.
 */
const DISK_POINTS: readonly string[] = ["write-done", "append-done", "sync", "sync-done", "rename-done", "unlink-done"];
const BOOT_US = { min: 200, max: 300_000 };
const DOWN_US = { min: 5_000, max: 200_000 };
const ROLLBACK_PER_MILLION = 400_000;

/** Draws at least one upgrade, at a time within the chaos phase. It uses only the crashes that are in `kinds`. */
export function drawRollout(random: Random, context: Stage): Fault[] {
  const { nodes, allowsRollbacks } = context.versions ?? { nodes: context.nodes, allowsRollbacks: false };
  const crashes = CRASHES.filter((kind) => context.kinds.includes(kind));
  const spanUs = context.endUs - context.startUs;
  // Delay the first upgrade, so that the old version has time to store data.
  const firstUs = context.startUs + Math.floor((spanUs * random.between(100, 600)) / 1000);
  const upgrades = drawWave(random.fork("upgrades"), drawBatches(random, nodes), firstUs, context, crashes);
  const interruptions = upgrades.flatMap((upgrade, i) =>
    drawCrashes(random.fork(`boot/${i}`), upgrade, context, crashes),
  );
  const { atUs, forUs } = upgrades.at(-1)!;
  const leftUs = context.endUs - atUs - forUs;
  if (!allowsRollbacks || leftUs < 1 || !random.chance(ROLLBACK_PER_MILLION)) return [...upgrades, ...interruptions];
  const upgraded = upgrades.flatMap(({ hosts }) => hosts);
  const backUs = atUs + forUs + random.below(Math.ceil(leftUs / 2));
  const rollbacks = drawWave(random.fork("rollbacks"), drawBatches(random, upgraded), backUs, context, crashes);
  return [...upgrades, ...interruptions, ...rollbacks.map((fault): Fault => ({ ...fault, to: "old" }))];
}

/**
 * Divides the nodes into batches that restart together. The result is one batch of all nodes, one batch per node, or
 * batches for only some nodes, which leaves a mixed-version cluster.
 */
function drawBatches(random: Random, nodes: readonly string[]): (readonly string[])[] {
  const roll = random.below(100);
  if (roll < 20) return [nodes];
  const count = roll < 45 ? random.between(1, Math.max(1, nodes.length - 1)) : nodes.length;
  return random
    .shuffle(nodes)
    .slice(0, count)
    .map((node) => [node]);
}

/** Draws one upgrade for each batch of hosts. Each batch is back up before the next batch goes down. */
function drawWave(
  random: Random,
  batches: readonly (readonly string[])[],
  firstUs: number,
  { endUs }: DrawContext,
  crashes: readonly Crash[],
): Upgrade[] {
  const { minUs, maxUs } = KINDS.upgrade.frequency;
  const stepUs = Math.floor(((endUs - firstUs) * random.between(200, 900)) / 1000 / batches.length);
  return batches.map((hosts, i) => ({
    kind: "upgrade",
    atUs: firstUs + i * stepUs,
    forUs: Math.max(1, Math.min(stepUs, random.logarithmic(minUs, maxUs))),
    hosts,
    ...(crashes.length > 0 && random.chance(300_000) ? { how: random.pick(crashes) } : {}),
  }));
}

/**
 * For half of the upgrades, draws up to three crashes of an upgraded host, each during its first or a later attempt to
 * start.
 */
function drawCrashes(random: Random, upgrade: Upgrade, { points }: DrawContext, crashes: readonly Crash[]): Fault[] {
  if (crashes.length === 0 || random.chance(500_000)) return [];
  const afterUs = upgrade.atUs + upgrade.forUs;
  const target = random.pick(upgrade.hosts);
  const choices = [
    ...DISK_POINTS.map((name) => ({ on: "disk" as const, name })),
    ...(["message", "mark"] as const).flatMap((on) =>
      points[on].length === 0 ? [] : [{ on, name: random.pick(points[on]) }],
    ),
  ];
  return Array.from({ length: random.between(1, 3) }, (): Fault => {
    const time = random.chance(750_000)
      ? { when: { ...random.pick(choices), target, count: random.logarithmic(1, 12), afterUs } }
      : { atUs: afterUs + random.logarithmic(BOOT_US.min, BOOT_US.max) };
    return {
      kind: random.pick(crashes),
      hosts: [target],
      ...time,
      forUs: random.logarithmic(DOWN_US.min, DOWN_US.max),
    };
  });
}
