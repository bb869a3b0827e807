/** With `healing: core`, a minority of the replicas stays down. Clients then turn to the others, which must agree. */
import type { PlannedOperation, ScenarioContext, Watch } from "../../run/scenario.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Control } from "../../sim/control.ts";

/** The operations after healing are planned with the run's context alone. */
const controls: WeakMap<ScenarioContext, Control> = new WeakMap();

/** `peersMin` is the number of peers for which an update may wait, so that fewer survivors could not go on. */
export function withSurvivors(watch: Watch, control: Control, context: ScenarioContext, peersMin: number): Watch {
  controls.set(context, control);
  return { ...watch, replicas: context.nodes, canRecover: (core) => core.length > peersMin };
}

/** All nodes until healing, because a fault holds its host down only for a while. */
export function survivorsOf(context: ScenarioContext): string[] {
  const control = controls.get(context);
  const isHealed = control !== undefined && control.nowUs >= chaosEndUs(context.settings);
  return context.nodes.filter((node) => !(isHealed && control.host(node).isHeldDown));
}

/** The operation that succeeds once the survivors have the same updates. */
export function agreement(process: number, context: ScenarioContext): PlannedOperation {
  const survivors = survivorsOf(context);
  const value = survivors.length === context.nodes.length ? { at: "all" } : { at: "survivors", value: survivors };
  return { process, afterUs: 0, f: "agree", value };
}
