/** Where the guards and the bindings report the steps of a guest (runtime/guests/steps.ts). */
import type { HostGlobals } from "../../sim/engine.ts";
import { current } from "./kit.ts";

/**
 * What each action counts, roughly by its real time: a promise reaction or a tick, a clock reading, a print or a file
 * call, and the error of a file call.
 */
export const STEPS = { job: 1, reading: 5, call: 40, failure: 200 } as const;

type StepCounter = (count: number, isReading: boolean) => void;

const counters = new WeakMap<HostGlobals, StepCounter>();

export function setStepCounter(owner: HostGlobals, counter: StepCounter): void {
  counters.set(owner, counter);
}

/** Does not return if the event that runs now has passed its limit. */
export function countStep(count: number, isReading = false): void {
  const owner = current();
  if (owner !== null) counters.get(owner)?.(count, isReading);
}
