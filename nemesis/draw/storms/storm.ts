/**
 * Draws storms (`faults.storms`): plans that repeat one theme of faults for most of the chaos phase. A replicated
 * system masks a single fault by design, and hitting a narrow window takes many tries. Themes mask each other, so a run
 * has only one. See docs/simulation/nemesis.md.
 */
import type { Random } from "../../../sim/random.ts";
import { drawFailovers, failoverUsOf } from "../failover.ts";
import { profileOf } from "../fitted/hosts.ts";
import { timeoutsOf } from "../fitted/profile.ts";
import type { FaultKind } from "../../kinds/registry.ts";
import type { Fault } from "../../plan.ts";
import { type Draw, type Stage, withClientKills } from "../stage.ts";
import { blackouts, interruptedRecovery, restarts } from "./crashes.ts";
import { chase, churn, jointPauses, pauses, separateTwoNodes } from "./silences.ts";
import { HALF, hostsFor, type Layer, pointsOf, type StormStage, THIRD } from "./rounds.ts";

export type Theme = "chase" | "blackouts" | "restarts" | "churn" | "pauses" | "failovers";
export type Storm = {
  readonly theme: Theme;
  readonly hasNoise: boolean;
  readonly hasLostReplies: boolean;
  /** If true, the theme "blackouts" cuts the power only while a write waits for its sync. */
  readonly hasTornWrites?: boolean;
  /** If true, the theme "restarts" has one long outage, and crashes only in the recovery from that. */
  readonly hasInterruptedRecovery?: boolean;
  /** If true, the last client only reads, and the theme "chase" keeps it with the node that is cut off. */
  readonly hasCutOffReader?: boolean;
};

export const THEMES: { readonly [name in Theme]: Layer } = {
  chase,
  blackouts,
  // Most restart storms also get partitions or pauses, because elections and transfers occur only if something provokes
  // them.
  restarts: (random, stage) => {
    const aimed = stage.storm?.hasInterruptedRecovery ? interruptedRecovery(random.fork("recovery"), stage) : [];
    if (aimed.length > 0) return aimed;
    const crashes = restarts(random, stage);
    if (crashes.length === 0 || stage.nodes.length < 2 || random.chance(THIRD)) return crashes;
    return [
      ...crashes,
      ...random
        .pick([[separateTwoNodes], [separateTwoNodes, jointPauses], [chase], [chase]])
        .flatMap((layer) => layer(random, stage)),
    ];
  },
  churn,
  pauses,
  failovers: (random, stage) => {
    // Failover chains may target any node, so keep only the fault kinds that can affect all nodes.
    const kinds = stage.kinds.filter((kind) => hostsFor(stage, kind, stage.nodes).length === stage.nodes.length);
    const timeoutsUs = stage.nodes.flatMap((node) => profileOf(stage, node).timeoutsUs);
    const failoverUs = Math.max(stage.timeScaleUs, failoverUsOf(random, timeoutsUs, stage.endUs - stage.startUs) ?? 0);
    return stage.nodes.length < 2 ? [] : drawFailovers(random, failoverUs, { ...stage, kinds });
  },
};

/**
 * The fault kinds that a storm removes from the basic plan. Other kinds, such as clock faults, stay as frequent as
 * without a storm.
 */
const REPLACED: readonly FaultKind[] = [
  "partition",
  "pause",
  "kill",
  "power-loss",
  "hold",
  "loss",
  "delay",
  "duplicate",
  "reorder",
  "reset",
  "disk-slow",
];
/** Length of a storm, in multiples of `timeScaleUs` (the assumed time to detect an unresponsive host). */
const TIME_SCALES = { min: 12, max: 64 };
/**
 * A storm leaves this fraction (1/16) of the busy period without faults at each end, so that every run completes some
 * operations.
 */
const CALM_PARTS = 16;

export const isReplacedByStorm = ({ kind }: Fault): boolean => REPLACED.includes(kind);

/**
 * Wraps the draw function of a storm component. The wrapper gives it a `StormStage`, and labels its faults with the
 * name `layer`. Components that use the same random stream get the same `timeScaleUs`.
 */
export function drawLayer(layer: string, draw: Layer): Draw {
  return (random, stage) =>
    draw(random.fork(layer), stormStageOf(random.fork("beat"), stage)).map((fault) => ({
      ...fault,
      layer,
    }));
}

/**
 * True if the nodes use their disks, and either have rare disk operations (such as compactions) or must tolerate power
 * loss. Such a system gets a storm of crashes if the drawn theme is impossible, as failovers are for a single server.
 */
export function isStorageTested(stage: Stage): boolean {
  const points = pointsOf(underLoad(stage), stage.nodes).filter(({ on }) => on === "disk");
  return points.some(({ isRare }) => isRare || stage.kinds.includes("power-loss"));
}

function underLoad(stage: Stage): Stage {
  return { ...stage, profile: { hosts: stage.profile.busyHosts ?? stage.profile.hosts } };
}

function stormStageOf(random: Random, whole: Stage): StormStage {
  const stage = withClientKills(underLoad(whole));
  const spanUs = stage.busyUntilUs - stage.startUs;
  const calmUs = Math.floor(spanUs / CALM_PARTS);
  const minUs = Math.ceil(spanUs / TIME_SCALES.max);
  const maxUs = Math.ceil(spanUs / TIME_SCALES.min);
  const timeouts = timeoutsOf(stage.profile.hosts).filter((us) => us >= minUs && us <= 2 * maxUs);
  return {
    ...stage,
    usualPoints: pointsOf(whole, whole.nodes),
    startUs: stage.startUs + calmUs,
    endUs: stage.startUs + spanUs - calmUs,
    // Half of the runs use a random duration, because the profile does not show deadlines that a program checks against
    // its clock without a timer.
    timeScaleUs: timeouts.length > 0 && random.chance(HALF) ? random.pick(timeouts) : random.logarithmic(minUs, maxUs),
  };
}
