/** With `healing: core`, a random majority of nodes without lasting harm must recover alone. The others stay down. */
import { isSpared } from "../nemesis/reach.ts";
import { behavioursOf } from "../sim/behaviours.ts";
import { scale } from "../sim/hash.ts";
import { PURPOSE } from "../sim/kernel.ts";
import { policyOf } from "./definition/fault-policy.ts";
import type { Run } from "./run.ts";
import type { PlannedOperation } from "./scenario.ts";

/** As the `unless` of a scenario's `leftOut`, it stands for the runs in which nodes stayed down. */
export const OUTSIDERS = "a minority stays down";
const CRASHES: readonly string[] = ["kill", "power-loss"];

/** The nodes that stay down after healing. The scenario must let each of them crash. */
export function chooseOutsiders({ scenario, context, control: { world }, nemesis, watch }: Run): string[] {
  const [{ settings }, nodes] = [context, watch.replicas ?? context.nodes];
  const { plan, upgrade, faults } = scenario;
  if (settings.healing !== "core" || plan !== undefined || upgrade !== undefined) return [];
  const crashes = policyOf(faults, settings).kinds.filter((kind) => CRASHES.includes(kind));
  const { keepsDownOnlyCrashable } = behavioursOf(settings);
  const mayCrash = (node: string): boolean =>
    !keepsDownOnlyCrashable ||
    watch.replicas !== undefined ||
    crashes.some((kind) => !isSpared(faults.spared, kind, node));
  const consumer = world.consumer("healing");
  const harmed = new Set(nemesis.harmedNodes());
  const ranked = nodes
    .map((node, i) => ({ node, rank: scale(world.outcome(consumer, i, PURPOSE.nemesisPick), 1_000_000) }))
    .filter(({ node }) => mayCrash(node) && !isSpared(faults.spared, "kill", node))
    .sort(
      (x, y) =>
        Number(harmed.has(y.node)) - Number(harmed.has(x.node)) || x.rank - y.rank || (x.node < y.node ? -1 : 1),
    );
  const outsiders = ranked.slice(0, nodes.length - (Math.floor(nodes.length / 2) + 1)).map(({ node }) => node);
  return watch.canRecover?.(context.nodes.filter((node) => !outsiders.includes(node))) === false ? [] : outsiders;
}

/** Where nodes are clients, the first one that runs takes over the operations of those that stay down. */
export function withoutOutsiders(run: Run, operations: readonly PlannedOperation[]): readonly PlannedOperation[] {
  const { replacesDownClients } = behavioursOf(run.context.settings);
  const isDown = run.context.clients.map((host) => replacesDownClients && run.keptDown?.hosts?.includes(host));
  return operations.map((each) => (isDown[each.process] ? { ...each, process: isDown.indexOf(false) } : each));
}
