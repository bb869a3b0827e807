/** The fault plans: partitions come and go as in Maelstrom, and Seedbed's generator draws the other kinds. */
import { type Fault, generatePlan, type Plan } from "../../nemesis/index.ts";
import { inOrder } from "../../nemesis/order.ts";
import { chaosEndUs, SETUP_US } from "../../run/resolve.ts";
import type { ScenarioContext } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import type { Test } from "./definition.ts";

const PARTITIONS_MAX = 5_000;

export function planOf({ nemesis, nemesisIntervalUs }: Test, random: Random, context: ScenarioContext): Plan {
  const { settings, nodes } = context;
  if (!settings.hasFaults) return { format: 1, faults: [] };
  const phase = { startUs: SETUP_US, endUs: chaosEndUs(settings) };
  const kinds = nemesis.filter((kind) => kind !== "partition");
  // The timeouts of programs are unknown. One of a second makes some faults outlast the usual ones.
  const options = { ...phase, kinds, nodes, clients: [], groups: [], targets: [], timing: { timeoutsUs: [1_000_000] } };
  const others = kinds.length === 0 ? [] : generatePlan(random.fork("others"), options).faults;
  const partitions: Fault[] = [];
  const gapUs = (): number => random.between(1, 2 * nemesisIntervalUs);
  // Unlike in Maelstrom, the first one always begins early enough to matter.
  let atUs = phase.startUs + random.below(Math.min(nemesisIntervalUs, Math.ceil(settings.chaosUs / 2)));
  while (
    nemesis.includes("partition") &&
    nodes.length > 1 &&
    atUs < phase.endUs &&
    partitions.length < PARTITIONS_MAX
  ) {
    const forUs = Math.min(gapUs(), phase.endUs - atUs);
    partitions.push({ kind: "partition", ...shapeOf(random, nodes), atUs, forUs });
    atUs += forUs + gapUs();
  }
  return { format: 1, faults: inOrder([...partitions, ...others]) };
}

/** One node, a third of them, a minority, or overlapping majorities. Clients and services stay reachable. */
function shapeOf(random: Random, nodes: readonly string[]): { shape: "ring" } | { shape: "halves"; hosts: string[] } {
  const sizes = [1, Math.max(1, Math.floor((nodes.length - 1) / 3)), Math.floor(nodes.length / 2)];
  const size = random.pick(nodes.length > 3 ? [...sizes, null] : sizes);
  return size === null ? { shape: "ring" } : { shape: "halves", hosts: random.shuffle(nodes).slice(0, size) };
}
