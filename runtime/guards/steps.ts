/**
 * Lets guards and bindings count the work that a guest does in one event, to detect endless loops
 * (runtime/guests/steps.ts).
 */
import type { HostGlobals } from "../../sim/engine.ts";
import { current } from "./kit.ts";

/**
 * The cost of a guest's actions in steps, roughly proportional to real time. `job` is a promise reaction or a tick,
 * `reading` a clock reading, `call` a print or a file call, and `failure` the error of a file call.
 */
export const STEPS = { job: 1, reading: 5, call: 40, failure: 200 } as const;

type StepCounter = (count: number, isReading: boolean) => void;

const counters = new WeakMap<HostGlobals, StepCounter>();

export function setStepCounter(owner: HostGlobals, counter: StepCounter): void {
  counters.set(owner, counter);
}

/** Adds `count` steps to the running guest's event. Does not return if the event has exceeded its step limit. */
export function countStep(count: number, isReading = false): void {
  const owner = current();
  if (owner !== null) counters.get(owner)?.(count, isReading);
}
