/**
 * Storms (`faults.storms`): plans that repeat one theme for most of the chaos phase. A replicated system masks a single
 * fault by design, and a narrow window takes many tries. Themes mask each other, so a run has only one. See
 * docs/simulation/storms.md.
 */
import type { Random } from "../../../sim/random.ts";
import { drawFailovers, failoverUsOf } from "../failover.ts";
import { profileOf } from "../fitted/hosts.ts";
import { CLIENTS, type Profile, timeoutsOf } from "../fitted/profile.ts";
import type { GenerateOptions } from "../generate.ts";
import type { DrawContext } from "../../kinds/record.ts";
import type { FaultKind } from "../../kinds/registry.ts";
import { inOrder } from "../order.ts";
import type { Fault, Plan } from "../../plan.ts";
import { withoutSpared } from "../../reach.ts";
import { blackouts, restarts } from "./crashes.ts";
import { chase, churn, jointPauses, lostReplies, noise, pauses, rivals } from "./silences.ts";
import { HALF, hostsFor, type Layer, pointsOf, type Stage, THIRD } from "./stage.ts";

export type Theme = "chase" | "blackouts" | "restarts" | "churn" | "pauses" | "failovers";
export type Storm = { readonly theme: Theme; readonly hasNoise: boolean; readonly hasLostReplies: boolean };

const THEMES: { readonly [name in Theme]: Layer } = {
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

/** The plan with the run's storm. It is unchanged if there is none, or if the scenario does not allow its theme. */
export function withStorm(random: Random, usual: Plan, context: DrawContext, options: GenerateOptions): Plan {
  const { storm, spared, nodes } = options;
  if (storm === undefined || options.intensityPerMille === 0) return usual;
  const stage = stageOf(random.fork("beat"), context, options);
  const draw = (layer: string, faultsOf: Layer): Fault[] =>
    faultsOf(random.fork(layer), stage).map((fault) => ({ ...fault, layer }));
  const own = draw(storm.theme, THEMES[storm.theme]);
  const themed = own.length === 0 && isStorageTested(stage) ? draw("blackouts", blackouts) : own;
  if (themed.length === 0) return usual;
  const faults = [
    ...usual.faults.filter(({ kind }) => !REPLACED.includes(kind)),
    ...themed,
    ...(storm.hasNoise ? draw("noise", noise) : []),
    ...(storm.hasLostReplies ? draw("lost-replies", lostReplies) : []),
  ];
  return { format: 1, faults: inOrder(withoutSpared(faults, spared, nodes)) };
}

/** A lone server has no failovers. If it compacts its files or claims to survive a power loss, crashes get their share. */
function isStorageTested(stage: Stage): boolean {
  const points = pointsOf(stage, stage.nodes).filter(({ on }) => on === "disk");
  return points.some(({ isRare }) => isRare || stage.kinds.includes("power-loss"));
}

function stageOf(random: Random, context: DrawContext, options: GenerateOptions): Stage {
  const { fitting, kinds, clientKinds = [], killsClients } = options;
  const hosts = fitting?.profile.busyHosts ?? fitting?.profile.hosts ?? declaredHosts(context, options);
  const spanUs = Math.max(1, Math.min(context.endUs, fitting?.busyUntilUs ?? context.endUs) - context.startUs);
  const calmUs = Math.floor(spanUs / CALM_PARTS);
  const [minUs, maxUs] = [Math.ceil(spanUs / BEATS.max), Math.ceil(spanUs / BEATS.min)];
  const timeouts = timeoutsOf(hosts).filter((us) => us >= minUs && us <= 2 * maxUs);
  return {
    ...options,
    ...context,
    clientKinds: killsClients === true && kinds.includes("kill") ? [...clientKinds, "kill"] : clientKinds,
    clientTargets: fitting?.clientTargets ?? [],
    profile: { hosts },
    harmed: null,
    startUs: context.startUs + calmUs,
    endUs: context.startUs + spanUs - calmUs,
    // A deadline that is only compared with a clock is not in the profile.
    beatUs: timeouts.length > 0 && random.chance(HALF) ? random.pick(timeouts) : random.logarithmic(minUs, maxUs),
  };
}

/** Without `timing: "auto"`, what the scenario declares takes the place of a profile. No point is known to be rare. */
function declaredHosts({ nodes, points }: DrawContext, { timing, episodes }: GenerateOptions): Profile["hosts"] {
  const timeoutsUs = [
    ...(timing?.timeoutsUs ?? []),
    ...(episodes?.failoverUs === undefined ? [] : [episodes.failoverUs]),
  ];
  const client = { timeoutsUs, points: [], peers: nodes, hasConnections: true, hasDatagrams: true };
  const all = (["disk", "message", "mark", "state"] as const).flatMap((on) =>
    points[on].map((name) => ({ on, name, gapUs: 1 })),
  );
  return { [CLIENTS]: client, ...Object.fromEntries(nodes.map((node) => [node, { ...client, points: all }])) };
}
