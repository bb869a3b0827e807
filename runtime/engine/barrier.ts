/**
 * The barrier: how Node drains its queues between two events.
 *
 * A batch of immediates is scheduled at once. Between two immediates of a batch Node runs all microtasks and ticks and
 * reports unhandled rejections, but does not go round the event loop: measured at 3.3 to 5.2 million barriers a second
 * with three awaits each on Node 20 to 26, where one immediate for each loop gives 0.75 million. After a batch the loop
 * turns once, so that worker messages, signals and timeouts get through. Nothing of the simulation depends on where the
 * batches end.
 */
import type { StrayErrorListener } from "../../sim/engine.ts";
import { finishEvent } from "./event-hooks.ts";

export type YieldPolicy =
  /** Yields to the event loop after at most this many events. */
  | { readonly every: number }
  /** Yields after a random number of events; for tests. */
  | { readonly random: () => number }
  /** Never yields; for tests. A sentinel rejection signals that the queues are empty. */
  | "never";

/** Large enough to make the turn of the loop cheap, small enough to answer a signal within a millisecond or so. */
export const BATCH_DEFAULT = 256;
/** Batches double from here: many drives are over after a few events, and the rest of a batch would run for nothing. */
const BATCH_FIRST = 8;

type Drive = (step: () => boolean, onStrayError: StrayErrorListener, beforeTurn?: () => void) => Promise<void>;

/** Real timers and queues, taken before any guard replaces them. */
const realSetImmediate = setImmediate;

const nothing = (): void => {};

const SENTINEL = { name: "seedbed sentinel" };

type Running = { immediate: object; onReturn: (() => void) | null };

let running: Running | null = null;

/** Changes with each step, and is zero while no simulation runs. The thread of long-events.ts reads it. */
export const heartbeat: Int32Array = new Int32Array(new SharedArrayBuffer(4));
let steps = 0;
let mustDrain = false;

/** After a termination, Node goes on with the next immediate although its queues may not be empty. */
export function drainBeforeNextStep(): void {
  mustDrain = true;
}

/** The immediate whose event is on the stack, for runtime/engine/abandon.ts. Null while the queues are drained. */
export function runningImmediate(): Running | null {
  return running;
}

export function makeDrive(policy: YieldPolicy = { every: BATCH_DEFAULT }): Drive {
  return async (step, onStrayError, beforeTurn = () => {}) => {
    const restore = catchStrayErrors(onStrayError, policy === "never");
    try {
      if (policy === "never") await driveBySentinel(step);
      else await driveByImmediates(step, beforeTurn, policy);
    } finally {
      heartbeat[0] = 0;
      restore();
    }
  };
}

function driveByImmediates(
  step: () => boolean,
  beforeTurn: () => void,
  policy: Exclude<YieldPolicy, "never">,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let isOver = false;
    let sizeMax = BATCH_FIRST;
    // While the loop turns inside an event, the rest of the batch does nothing.
    let isTurning = false;
    const afterTurn = (): void => {
      isTurning = false;
      sizeMax = BATCH_FIRST;
      refill();
    };
    const mustWait = (): boolean => isOver || (isTurning ||= !finishEvent(afterTurn));
    const fail = (error: unknown): void => {
      isOver = true;
      reject(error);
    };
    const present: Running = { immediate: {}, onReturn: null };
    function once(this: object): void {
      if (mustDrain) {
        mustDrain = false;
        return;
      }
      present.immediate = this;
      present.onReturn = null;
      running = present;
      heartbeat[0] = ++steps;
      try {
        if (mustWait() || step()) return;
        isOver = true;
        resolve();
      } catch (error) {
        fail(error);
      } finally {
        running = null;
        (present as Running).onReturn?.();
      }
    }
    const refill = (): void => {
      try {
        if (mustWait()) return;
        // Still an immediate of the batch: the queues are empty, and nothing from outside has run yet.
        beforeTurn();
      } catch (error) {
        fail(error);
        return;
      }
      const size = "every" in policy ? Math.min(policy.every, sizeMax) : 1 + (policy.random() % 32);
      sizeMax = size * 2;
      // Node would lose the rest of a batch whose first immediate is abandoned.
      realSetImmediate(nothing);
      for (let i = 0; i < size; i++) realSetImmediate(once);
      realSetImmediate(refill);
    };
    refill();
  });
}

function driveBySentinel(step: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    const next = (): void => void Promise.reject(SENTINEL);
    const onRejection = (reason: unknown): void => {
      if (reason !== SENTINEL || !finishEvent(next)) return;
      try {
        if (step()) {
          next();
          return;
        }
        process.off("unhandledRejection", onRejection);
        resolve();
      } catch (error) {
        process.off("unhandledRejection", onRejection);
        reject(error);
      }
    };
    process.on("unhandledRejection", onRejection);
    next();
  });
}

/** While a simulation runs, stray errors are its own: other listeners are set aside and put back. */
function catchStrayErrors(onStrayError: StrayErrorListener, ignoreSentinel: boolean): () => void {
  const names = ["unhandledRejection", "uncaughtException"] as const;
  const saved = names.map((name) => process.listeners(name as "uncaughtException"));
  for (const name of names) process.removeAllListeners(name);
  // Of an exception the second argument is a word about its origin.
  const onError = (error: unknown, rejected: unknown): void => {
    if (ignoreSentinel && error === SENTINEL) return;
    if (rejected instanceof Promise) onStrayError(error, rejected);
    else onStrayError(error);
  };
  for (const name of names) process.on(name, onError);
  return () => {
    names.forEach((name, i) => {
      process.off(name, onError);
      for (const listener of saved[i]!) process.on(name, listener as () => void);
    });
  };
}
