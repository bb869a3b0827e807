/**
 * The barrier makes Node drain its microtask and tick queues between two simulation events.
 *
 * Each event runs in an immediate, and a batch of immediates is scheduled at once. Between two immediates of a batch
 * Node runs all microtasks and ticks and reports unhandled rejections, but does not iterate the event loop. That gives
 * 3.3 to 5.2 million barriers a second with three awaits each on Node 20 to 26, against 0.75 million with one immediate
 * per loop iteration. After a batch the loop iterates once, so that worker messages, signals and timeouts are handled.
 * The simulation does not depend on where the batches end.
 */
import type { StrayErrorListener } from "../../sim/engine.ts";
import { finishEvent } from "./event-hooks.ts";

export type YieldPolicy =
  /** Yields to the event loop after at most this many events. */
  | { readonly every: number }
  /** Yields to the event loop after a random number of events. For tests. */
  | { readonly random: () => number }
  /**
   * Never yields to the event loop. For tests. The report of a sentinel rejection signals that Node's queues are empty.
   */
  | "never";

/**
 * Default maximum number of events between two iterations of Node's event loop. It is large enough to amortise an
 * iteration, and small enough to handle a signal within about a millisecond.
 */
export const BATCH_DEFAULT = 256;
/**
 * Size of the first batch of immediates; later batches double. Many simulations stop after a few events, and the rest
 * of a large batch would be wasted.
 */
const BATCH_FIRST = 8;

type Drive = (step: () => boolean, onStrayError: StrayErrorListener, beforeTurn?: () => void) => Promise<void>;

/** Node's own `setImmediate`, saved before the guards replace it with a simulated one. */
const realSetImmediate = setImmediate;

const nothing = (): void => {};

const SENTINEL = { name: "seedbed sentinel" };

type Running = { immediate: object; onReturn: (() => void) | null };

let running: Running | null = null;

/**
 * A shared counter that changes with each simulation step, and is zero while no simulation runs. The watchdog thread
 * (long-events.ts) reads it to detect a stuck event.
 */
export const heartbeat: Int32Array = new Int32Array(new SharedArrayBuffer(4));
let steps = 0;
let mustDrain = false;

/**
 * Makes the barrier skip one immediate, so that Node drains its queues first. After V8 terminates an event, Node starts
 * the next immediate even if the queues are not empty.
 */
export function drainBeforeNextStep(): void {
  mustDrain = true;
}

/** Returns the immediate whose event is on the stack, for abandon.ts. Null while Node drains its queues. */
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
    // True while an event waits for an iteration of Node's event loop. The rest of the batch then does nothing.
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
        // This still runs in an immediate of the batch, so the queues are empty and no outside callback has run yet.
        beforeTurn();
      } catch (error) {
        fail(error);
        return;
      }
      const size = "every" in policy ? Math.min(policy.every, sizeMax) : 1 + (policy.random() % 32);
      sizeMax = size * 2;
      // Start with a no-op, because Node would lose the rest of a batch if its first immediate were terminated.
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

/**
 * Sends unhandled rejections and uncaught exceptions to `onStrayError` alone. The returned function restores the
 * process's earlier listeners.
 */
function catchStrayErrors(onStrayError: StrayErrorListener, ignoreSentinel: boolean): () => void {
  const names = ["unhandledRejection", "uncaughtException"] as const;
  const saved = names.map((name) => process.listeners(name as "uncaughtException"));
  for (const name of names) process.removeAllListeners(name);
  // For an unhandled rejection the second argument is the promise. For an uncaught exception it is a string.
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
