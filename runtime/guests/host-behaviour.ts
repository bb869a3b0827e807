/** Lets the runtime of guests, and the servers, ask for a behaviour (sim/behaviours.ts) without holding a Host. */
import { type Behaviour, behavioursOn } from "../../sim/behaviours.ts";
import { current } from "../guards/kit.ts";

/** Whether the host whose event is running has this behaviour. Returns false outside the events of simulated hosts. */
export function hostHas(behaviour: Behaviour): boolean {
  const globals = current();
  return globals !== null && globals.isTestSide !== true && behavioursOn(globals)[behaviour];
}
