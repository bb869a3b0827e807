/**
 * Builds the fault plans of Maelstrom tests. Each fault kind starts and ends independently, with the timing of
 * Maelstrom's partitions.
 */
import type { Fault, Plan } from "../../nemesis/index.ts";
import type { DrawContext } from "../../nemesis/kinds/record.ts";
import { drawFault } from "../../nemesis/kinds/registry.ts";
import { inOrder } from "../../nemesis/draw/order.ts";
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import type { ScenarioContext } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import type { Test } from "./definition.ts";

/** Maximum number of faults of each kind, so that all kinds together stay within a plan's size limit. */
const FAULTS_MAX = 500;

export function planOf(test: Test, random: Random, { settings, nodes }: ScenarioContext): Plan {
  const context: DrawContext = {
    ...{ nodes, clients: [], groups: [], targets: [], driftPpmMax: 200 },
    ...{ startUs: SETUP_US, endUs: chaosEndUs(settings), points: { disk: [], message: [], mark: [], state: [] } },
  };
  const kinds = test.nemesis.filter((kind) => settings.hasFaults && (kind !== "partition" || nodes.length > 1));
  const faults = kinds.flatMap((kind) => {
    const draws = random.fork(kind);
    const extents = random.fork(`${kind}/all`);
    return timesOf(draws, test.nemesisIntervalUs, context).map((time): Fault => {
      if (kind === "partition") return { kind, ...shapeOf(draws, nodes), ...time };
      const fault = drawFault(kind, draws, context, time);
      // As in Jepsen, at least one in six kills or pauses targets all nodes.
      const mayHitAll = fault.kind === "kill" || fault.kind === "pause";
      return mayHitAll && extents.below(6) === 0 ? { ...fault, hosts: ["all"] } : fault;
    });
  });
  return { format: 1, faults: inOrder(faults) };
}

/**
 * Draws the start and duration of each fault of one kind. A test is often a single run, so the first fault is neither
 * late nor brief.
 */
function timesOf(random: Random, meanUs: number, { startUs, endUs }: DrawContext): { atUs: number; forUs: number }[] {
  const times: { atUs: number; forUs: number }[] = [];
  let atUs = startUs + random.below(Math.min(meanUs, Math.ceil((endUs - startUs) / 2)));
  while (atUs < endUs && times.length < FAULTS_MAX) {
    const minUs = times.length === 0 ? Math.ceil(meanUs / 2) : 1;
    const forUs = Math.min(random.between(minUs, 2 * meanUs - minUs), endUs - atUs);
    times.push({ atUs, forUs });
    atUs += forUs + random.between(1, 2 * meanUs);
  }
  return times;
}

/**
 * Draws a partition that isolates one node, a third of the nodes or up to half, or that forms overlapping majorities (a
 * ring). Clients and services stay reachable.
 */
function shapeOf(random: Random, nodes: readonly string[]): { shape: "ring" } | { shape: "halves"; hosts: string[] } {
  const sizes = [1, Math.max(1, Math.floor((nodes.length - 1) / 3)), Math.floor(nodes.length / 2)];
  const size = random.pick(nodes.length > 3 ? [...sizes, null] : sizes);
  return size === null ? { shape: "ring" } : { shape: "halves", hosts: random.shuffle(nodes).slice(0, size) };
}
