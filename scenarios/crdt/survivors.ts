/**
 * Support for runs with `healing: core`, in which a minority of the replicas stays down after healing. Clients then use
 * only the surviving replicas, which must converge.
 */
import type { PlannedOperation, ScenarioContext, Watch } from "../../run/scenario.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Control } from "../../sim/control.ts";

/**
 * Maps each run's context to its `Control`. The functions that plan operations after healing receive only the context,
 * but must know which hosts are down.
 */
const controls: WeakMap<ScenarioContext, Control> = new WeakMap();

/**
 * Returns `watch` with the condition for keeping replicas down after healing: more than `peersMin` must survive.
 * `peersMin` is the number of peers for which an update may have to wait.
 */
export function withSurvivors(watch: Watch, control: Control, context: ScenarioContext, peersMin: number): Watch {
  controls.set(context, control);
  return { ...watch, replicas: context.nodes, canRecover: (core) => core.length > peersMin };
}

/**
 * Returns the nodes that are not kept down after healing. Before healing it returns all nodes, because a fault then
 * keeps a host down only temporarily.
 */
export function survivorsOf(context: ScenarioContext): string[] {
  const control = controls.get(context);
  const isHealed = control !== undefined && control.nowUs >= chaosEndUs(context.settings);
  return context.nodes.filter((node) => !(isHealed && control.host(node).isHeldDown));
}

/** Plans an "agree" operation, which succeeds once all surviving replicas have the same updates. */
export function agreement(process: number, context: ScenarioContext): PlannedOperation {
  const survivors = survivorsOf(context);
  const value = survivors.length === context.nodes.length ? { at: "all" } : { at: "survivors", value: survivors };
  return { process, afterUs: 0, f: "agree", value };
}
