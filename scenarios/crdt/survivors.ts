/**
 * Support for runs with `healing: core`, in which a minority of the replicas stays down after healing. Clients then use
 * only the surviving replicas, which must converge.
 */
import { stateOf } from "../../run/scenario-extension.ts";
import type { PlannedOperation, ScenarioContext } from "../../run/scenario.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Control } from "../../sim/control.ts";
import type { CrdtContext, CrdtExtension } from "./settings.ts";

/** The functions that plan operations after healing receive only the context, but must know which hosts are down. */
const RUN = { state: (): { control?: Control } => ({}) };

/**
 * Lets replicas stay down after healing if more than `peersMin` survive. That is the number of peers for which an update
 * may have to wait.
 */
export function survivors(peersMin: (context: CrdtContext) => number): CrdtExtension {
  return {
    start(control, context) {
      stateOf(RUN, context).control = control;
      return { watch: () => ({ replicas: context.nodes, canRecover: (core) => core.length > peersMin(context) }) };
    },
  };
}

/**
 * Returns the nodes that are not kept down after healing. Before healing it returns all nodes, because a fault then
 * keeps a host down only temporarily.
 */
export function survivorsOf(context: ScenarioContext): string[] {
  const { control } = stateOf(RUN, context);
  const isHealed = control !== undefined && control.nowUs >= chaosEndUs(context.settings);
  return context.nodes.filter((node) => !(isHealed && control.host(node).isHeldDown));
}

/** Plans an "agree" operation, which succeeds once all surviving replicas have the same updates. */
export function agreement(process: number, context: ScenarioContext): PlannedOperation {
  const left = survivorsOf(context);
  const value = left.length === context.nodes.length ? { at: "all" } : { at: "survivors", value: left };
  return { process, afterUs: 0, f: "agree", value };
}
