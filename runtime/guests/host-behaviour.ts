/**
 * Lets code without a Host object check which behaviours (sim/behaviours.ts) the current host has. Older repros lack
 * some.
 */
import { type Behaviour, behavioursOn } from "../../sim/behaviours.ts";
import { current } from "../guards/kit.ts";

/**
 * True if the host whose event is running has this behaviour, a switch that is off in older repros. False outside host
 * events.
 */
export function hostHas(behaviour: Behaviour): boolean {
  const globals = current();
  return globals !== null && globals.isTestSide !== true && behavioursOn(globals)[behaviour];
}
