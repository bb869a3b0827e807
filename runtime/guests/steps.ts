/**
 * Counts the steps of each event of a Node guest, and abandons the event in which they pass the limit: that is a loop
 * that never waits. Only what the program does is counted, never real time, so the verdict replays.
 */
import { promiseHooks } from "node:v8";
import type { LoopWatch } from "../../sim/loops.ts";
import { eventHooks } from "../engine/event-hooks.ts";
import { current, runAs } from "../guards/kit.ts";
import { countStep, STEPS, setStepCounter } from "../guards/steps.ts";
import { abandonEvent } from "../engine/abandon.ts";
import { guestCalls } from "./call-site.ts";
import type { Internals } from "./internals.ts";

/** From here on, promises are looked at more closely. That is too slow for ordinary events. */
const CLOSELY_STEPS = 50_000;
/** Chains of pending promises take memory, and rejections take time, so loops of them must reach the limit sooner. */
const PENDING_STEPS = 8;
const REJECTION_STEPS = 40;
const REJECTED = 2;
/** Only one in so many promises is asked for its state. A prime, so that it fits the length of few loops. */
const SAMPLED_ONE_IN = 23;
/** A promise reaction has no stack yet, so a loop may go on for this long until a step has one. */
const STACK_STEPS = 10_000;
/** In the second half of the limit a reading of the clock takes this long, so that a busy wait for a time ends. */
const READING_US = 40;

let stopHook: (() => void) | null = null;

/** Call it in the first event of the boot. */
export function countSteps(watch: LoopWatch, internals: Internals): void {
  let steps = 0;
  let stopLooking: (() => void) | null = null;
  let isReported = false;
  const hooks = eventHooks();
  setStepCounter(current()!, (count, isReading) => {
    steps += count;
    if (steps < CLOSELY_STEPS && steps <= watch.stepsMax) return;
    stopLooking ??= runAs(null, () => lookAtPromises(internals));
    if (isReading && steps > watch.stepsMax / 2) watch.block(READING_US);
    if (steps <= watch.stepsMax) return;
    if (!isReported) {
      const { frames, outermost = "a callback" } = guestCalls();
      if (frames.length === 0 && steps < watch.stepsMax + STACK_STEPS) return;
      isReported = true;
      watch.report({ frames, place: outermost, isBlocking: true, ageUs: 0 });
    }
    abandonEvent(internals);
  });
  hooks.afterEvent.push(() => {
    steps = 0;
    stopLooking?.();
    stopLooking = null;
  });
  if (stopHook !== null) return;
  stopHook = runAs(null, () => promiseHooks.onBefore(() => countStep(STEPS.job))) as () => void;
  hooks.afterRun.push(() => {
    stopHook?.();
    stopHook = null;
  });
}

/** Returns the function that stops it. */
function lookAtPromises({ internalBinding }: Internals): () => void {
  const { getPromiseDetails } = internalBinding("util");
  let pending = 0;
  let pendingMax = 0;
  let settledCount = 0;
  /** The state of a promise changes only after the hook has heard of it. */
  let last: object | null = null;
  const init = (): void => {
    // A step of no weight still lets the counter take the stack.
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
