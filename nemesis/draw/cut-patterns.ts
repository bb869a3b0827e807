/**
 * Draws two patterns of partitions that independent draws almost never produce.
 *
 * A long cut lasts for most of the chaos phase and leaves a majority connected. The system must work without the other
 * nodes, which afterwards have much to catch up on.
 *
 * A rotation repeatedly isolates the leader, each time for about one election, or blocks the incoming messages of each
 * new leader as it takes over. Such a leader can still overwrite its followers' logs, but commits nothing. The same
 * node may then lead twice before a client times out, and the state that it kept from its first term is stale.
 */
import type { Random } from "../../sim/random.ts";
import { leaderOr, sideOfLeader } from "../kinds/draw-targets.ts";
import type { Stage } from "./stage.ts";
import type { PartitionFault } from "../plan.ts";

const LONG_CUT_PER_MILLION = 200_000;
const LONG_CUT_PER_MILLE = { min: 500, max: 900 };

const ROTATION_PER_MILLION = 200_000;
const ROTATION_CUTS = { min: 4, max: 16 };
/**
 * Duration of each partition of the leader, close to the scenarios' election timeouts. A shorter one would cause no
 * election, and a longer one would outlast the clients' timeouts.
 */
const ROTATION_CUT_US = { min: 80_000, max: 500_000 };
const ROTATION_GAP_US = { min: 10_000, max: 250_000 };

/**
 * Draws at most one partition that lasts for most of the chaos phase. It needs three nodes, so that a majority can
 * remain connected.
 */
export function drawLongCut(random: Random, context: Stage): PartitionFault[] {
  if (context.nodes.length < 3 || !context.kinds.includes("partition") || !random.chance(LONG_CUT_PER_MILLION))
    return [];
  const spanUs = context.endUs - context.startUs;
  const perMille = random.between(LONG_CUT_PER_MILLE.min, LONG_CUT_PER_MILLE.max);
  const forUs = Math.max(1, Math.floor((spanUs * perMille) / 1000));
  const time = { atUs: context.startUs + random.below(spanUs - forUs + 1), forUs };
  const hosts = random.pick([["one"], ["minority"], [leaderOr(context, "one")], sideOfLeader(context)]);
  const shape = random.pick(["halves", "isolate", "one-way"] as const);
  const cutClients = random.chance(300_000) ? { cutClients: true } : {};
  const common = { kind: "partition", ...time, hosts, ...cutClients } as const;
  if (shape !== "one-way") return [{ ...common, shape }];
  return [{ ...common, shape, direction: random.pick(["out", "in"] as const) }];
}

/**
 * Draws a series of partitions, each of which isolates the current leader. Most seeds get none, and so does a scenario
 * without the target "leader".
 */
export function drawRotation(random: Random, context: Stage): PartitionFault[] {
  if (!context.targets.includes("leader") || context.nodes.length < 3) return [];
  if (!random.chance(ROTATION_PER_MILLION)) return [];
  const atElections = context.points.state.includes("leader") && random.chance(500_000);
  const cuts: PartitionFault[] = [];
  let atUs = context.startUs + random.below(Math.ceil((context.endUs - context.startUs) / 2));
  for (let left = random.between(ROTATION_CUTS.min, ROTATION_CUTS.max); left > 0; left--) {
    const forUs = random.logarithmic(ROTATION_CUT_US.min, ROTATION_CUT_US.max);
    const gapUs = random.logarithmic(ROTATION_GAP_US.min, ROTATION_GAP_US.max);
    if (atUs + forUs > context.endUs) break;
    cuts.push({ kind: "partition", shape: "isolate", hosts: ["leader"], atUs, forUs });
    if (atElections) {
      const when = { on: "state", name: "leader", count: 1, afterUs: atUs } as const;
      cuts.push({ kind: "partition", shape: "one-way", direction: "in", hosts: ["trigger"], when, forUs });
    }
    atUs += forUs + gapUs;
  }
  return cuts;
}
