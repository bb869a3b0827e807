/** A whole fitted plan: the faults of fitted.ts, and the chains that a scenario declares or that its profile suggests. */
import type { Random } from "../../../sim/random.ts";
import { withConditions } from "./conditions.ts";
import { drawLongCut } from "../cut-patterns.ts";
import { withChain } from "../chains.ts";
import { failoverUsOf } from "../failover.ts";
import { drawFitted, type Fitting } from "./fitted.ts";
import { CHANCES } from "./chances.ts";
import { isMesh, isWrite, profileOf } from "./hosts.ts";
import type { GenerateOptions } from "../generate.ts";
import type { DrawContext } from "../../kinds/record.ts";
import { inOrder } from "../order.ts";
import type { Plan } from "../../plan.ts";
import { withoutSpared } from "../../reach.ts";
import { COPIES_MAX } from "../storms/silences.ts";
import { withStorm } from "../storms/storm.ts";

export function drawFittedPlan(random: Random, context: DrawContext, options: GenerateOptions & Fitting): Plan {
  if (options.intensityPerMille === 0) return { format: 1, faults: [] };
  const { kinds, nodes, killsClients, clientKinds = [] } = options;
  const killed = killsClients === true && kinds.includes("kill") ? (["kill"] as const) : [];
  const faults = drawFitted(random.fork("fitted"), context, { ...options, clientKinds: [...clientKinds, ...killed] });
  const cluster = { ...options, harmed: null };
  const hosts = nodes.map((node) => profileOf(cluster, node));
  const endUs = Math.max(context.startUs + 1, Math.min(context.endUs, options.busyUntilUs));
  const disk = hosts.some(({ points }) => points.some(isWrite)) ? context.points.disk : [];
  const stage = { ...context, kinds, endUs, points: { ...context.points, disk } };
  const timeoutsUs = hosts.flatMap(({ timeoutsUs }) => timeoutsUs);
  const isMeshed = isMesh(cluster);
  const failoverUs = isMeshed ? failoverUsOf(random.fork("failover"), timeoutsUs, endUs - context.startUs) : null;
  const learned = failoverUs === null ? {} : { failoverUs, perMillion: CHANCES.failoverChain };
  if (isMeshed && kinds.includes("partition")) faults.push(...drawLongCut(random.fork("long-cut"), stage));
  const chained = withChain(random.fork("episode"), faults, { ...learned, ...options.episodes }, stage);
  const stormy = withStorm(random.fork("storm"), { format: 1, faults: chained }, context, options).faults;
  const all = withConditions(random.fork("conditions"), stormy, cluster).map((fault) =>
    fault.kind === "duplicate" && options.profile.loadMax !== undefined ? { ...fault, copiesMax: COPIES_MAX } : fault,
  );
  return { format: 1, faults: inOrder(withoutSpared(all, options.spared, nodes)) };
}
