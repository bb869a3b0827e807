/**
 * Storms (`faults.storms`): plans that repeat one theme for most of the chaos phase. A replicated system masks a single
 * fault by design, and a narrow window takes many tries. Themes mask each other, so a run has only one. See
 * docs/simulation/nemesis.md.
 */
import type { Random } from "../../../sim/random.ts";
import { drawFailovers, failoverUsOf } from "../failover.ts";
import { profileOf } from "../fitted/hosts.ts";
import { timeoutsOf } from "../fitted/profile.ts";
import type { FaultKind } from "../../kinds/registry.ts";
import type { Fault } from "../../plan.ts";
import { type Draw, type Stage, withClientKills } from "../stage.ts";
import { blackouts, restarts } from "./crashes.ts";
import { chase, churn, jointPauses, pauses, rivals } from "./silences.ts";
import { HALF, hostsFor, type Layer, pointsOf, type StormStage, THIRD } from "./rounds.ts";

export type Theme = "chase" | "blackouts" | "restarts" | "churn" | "pauses" | "failovers";
export type Storm = { readonly theme: Theme; readonly hasNoise: boolean; readonly hasLostReplies: boolean };

export const THEMES: { readonly [name in Theme]: Layer } = {
  chase,
  blackouts,
  // Votes and transfers occur only if something provokes them.
  restarts: (random, stage) => {
    const crashes = restarts(random, stage);
    if (crashes.length === 0 || stage.nodes.length < 2 || random.chance(THIRD)) return crashes;
    return [
      ...crashes,
      ...random.pick([[rivals], [rivals, jointPauses], [chase], [chase]]).flatMap((layer) => layer(random, stage)),
    ];
  },
  churn,
  pauses,
  failovers: (random, stage) => {
    // The chains choose their nodes freely.
    const kinds = stage.kinds.filter((kind) => hostsFor(stage, kind, stage.nodes).length === stage.nodes.length);
    const timeoutsUs = stage.nodes.flatMap((node) => profileOf(stage, node).timeoutsUs);
    const failoverUs = Math.max(stage.beatUs, failoverUsOf(random, timeoutsUs, stage.endUs - stage.startUs) ?? 0);
    return stage.nodes.length < 2 ? [] : drawFailovers(random, failoverUs, { ...stage, kinds });
  },
};

/** A storm replaces these. The usual plan's other faults, such as those of clocks, stay as frequent as without storms. */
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
/** How many beats a storm has. */
const BEATS = { min: 12, max: 64 };
/** One part in this many is calm at either end, so that every run completes some operations. */
const CALM_PARTS = 16;

export const isReplacedByStorm = ({ kind }: Fault): boolean => REPLACED.includes(kind);

/** Draws a theme or a layer, and marks its faults with its name. All those of a plan have the same beat. */
export function drawLayer(layer: string, draw: Layer): Draw {
  return (random, stage) =>
    draw(random.fork(layer), stormStageOf(random.fork("beat"), stage)).map((fault) => ({ ...fault, layer }));
}

/** A lone server has no failovers. If it compacts its files or claims to survive a power loss, crashes get their share. */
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
  const minUs = Math.ceil(spanUs / BEATS.max);
  const maxUs = Math.ceil(spanUs / BEATS.min);
  const timeouts = timeoutsOf(stage.profile.hosts).filter((us) => us >= minUs && us <= 2 * maxUs);
  return {
    ...stage,
    startUs: stage.startUs + calmUs,
    endUs: stage.startUs + spanUs - calmUs,
    // A deadline that is only compared with a clock is not in the profile.
    beatUs: timeouts.length > 0 && random.chance(HALF) ? random.pick(timeouts) : random.logarithmic(minUs, maxUs),
  };
}
