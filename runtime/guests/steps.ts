/**
 * Detects loops that never yield in a Node guest. It counts the steps in each event, and abandons an event that exceeds
 * the limit. Only the program's actions are counted, never real time, so the verdict is reproducible.
 */
import { promiseHooks } from "node:v8";
import type { LoopWatch } from "../../sim/loops.ts";
import { eventHooks } from "../engine/event-hooks.ts";
import { current, runAs } from "../guards/kit.ts";
import { countStep, STEPS, setStepCounter } from "../guards/steps.ts";
import { abandonEvent } from "../engine/abandon.ts";
import { guestCalls } from "./call-site.ts";
import type { Internals } from "./internals.ts";
import { currentProcess } from "./machines/process.ts";

/**
 * Once an event has taken this many steps, its pending and rejected promises are tracked too. That is too slow for
 * every event.
 */
const PROMISE_TRACKING_STEPS = 50_000;
/**
 * Extra steps charged for a pending promise and a rejection. They cost memory and time, so such loops must hit the
 * limit sooner.
 */
const PENDING_STEPS = 8;
const REJECTION_STEPS = 40;
const REJECTED = 2;
/**
 * Only one in this many settled promises is checked for rejection. It is prime, so that it rarely aligns with a loop's
 * length.
 */
const SAMPLED_ONE_IN = 23;
/**
 * Extra steps allowed while waiting for a step with a stack trace to report. A promise reaction starts without a stack.
 */
const STACK_STEPS = 10_000;
/**
 * Virtual time that each clock read takes once half of the step limit is used, so that a busy wait for a deadline ends.
 */
const READING_US = 40;

let stopHook: (() => void) | null = null;

/** Starts counting the steps of each event of the current boot. Must be called in the boot's first event. */
export function countSteps(watch: LoopWatch, internals: Internals): void {
  let steps = 0;
  let stopTracking: (() => void) | null = null;
  let isReported = false;
  const hooks = eventHooks();
  setStepCounter(current()!, (count, isReading) => {
    steps += count;
    if (steps < PROMISE_TRACKING_STEPS && steps <= watch.stepsMax) return;
    stopTracking ??= runAs(null, () => trackPromises(internals));
    if (isReading && steps > watch.stepsMax / 2) watch.block(READING_US);
    if (steps <= watch.stepsMax) return;
    if (!isReported) {
      const { frames, outermost = "a callback" } = guestCalls();
      if (frames.length === 0 && steps < watch.stepsMax + STACK_STEPS) return;
      isReported = true;
      const self = currentProcess();
      if (self?.machine.waits.explainsLoop(self, frames[0] ?? outermost) !== true)
        watch.report({ frames, place: outermost, isBlocking: true, ageUs: 0 });
    }
    abandonEvent(internals);
  });
  hooks.afterEvent.push(() => {
    steps = 0;
    stopTracking?.();
    stopTracking = null;
  });
  if (stopHook !== null) return;
  stopHook = runAs(null, () => promiseHooks.onBefore(() => countStep(STEPS.job))) as () => void;
  hooks.afterRun.push(() => {
    stopHook?.();
    stopHook = null;
  });
}

/** Starts charging extra steps for pending and rejected promises. Returns a function that stops doing so. */
function trackPromises({ internalBinding }: Internals): () => void {
  const { getPromiseDetails } = internalBinding("util");
  let pending = 0;
  let pendingMax = 0;
  let settledCount = 0;
  /**
   * The promise sampled by the previous `settled` hook. It is checked one call later, as its state changes only after
   * the hook.
   */
  let last: object | null = null;
  const init = (): void => {
    // Count a step even if its weight is zero, because that gives the step counter a chance to capture the stack.
    countStep(++pending > pendingMax ? PENDING_STEPS : 0);
    pendingMax = Math.max(pendingMax, pending);
  };
  const settled = (promise: object): void => {
    pending--;
    const isRejected = last !== null && getPromiseDetails(last)[0] === REJECTED;
    last = ++settledCount % SAMPLED_ONE_IN === 0 ? promise : null;
    if (isRejected) countStep(SAMPLED_ONE_IN * REJECTION_STEPS);
  };
  return promiseHooks.createHook({ init, settled }) as () => void;
}
