/**
 * Installs the guards, which replace Node's functions for time, randomness and I/O. While an event of a simulated host
 * runs, each such function is either simulated for that host, or throws an error that names an alternative. Outside of
 * events it behaves as usual. surface.ts lists all of them.
 *
 * The guards are installed for the duration of a run. A process that loads users' files keeps them installed, so that a
 * reference that a module saves at load time (`const later = setTimeout`) is guarded too. A reference saved earlier is
 * not guarded; --verify-determinism detects its use.
 */
import { syncBuiltinESMExports } from "node:module";
import * as v8 from "node:v8";
import { guardBlobs } from "./blobs.ts";
import { guardRandomness } from "./randomness.ts";
import { guardClocks } from "./clocks.ts";
import { guardContexts } from "./contexts.ts";
import {
  abandoned,
  type AnyFunction,
  current,
  copyProperties,
  makeReplace,
  type Replace,
  setCurrent,
  simulate,
} from "./kit.ts";
import { guardMachine } from "./machine.ts";
import { guardMemory, takePool } from "./memory.ts";
import "./originals.ts";
import { guardOutside } from "./outside.ts";
import { guardPerformance } from "./performance.ts";
import { countStep, STEPS } from "./steps.ts";
import { guardTimerPromises } from "./timer-promises.ts";
import { guardTimers, startTimeout } from "./timers.ts";
import { refusePlugAndPlay } from "../packages/plug-and-play.ts";

export { bindContext, usesContexts } from "./contexts.ts";
export { GuardError, runAs, setCurrent } from "./kit.ts";

/** The key under which a proxy that records the reads of `process.env` returns the real object. */
export const UNWATCHED: unique symbol = Symbol("unwatched");

let installed: (() => void) | null = null;
let depth = 0;

/** Installs the guards, and returns a function that removes them. Calls may be nested. */
export function installGuards(): () => void {
  refusePlugAndPlay();
  const restoreEnvironment = takeEnvironment();
  if (depth++ === 0) installed = install();
  let isOver = false;
  return () => {
    if (isOver) return;
    isOver = true;
    restoreEnvironment();
    if (--depth > 0) return;
    installed?.();
    installed = null;
    setCurrent(null);
  };
}

function install(): () => void {
  // Node loads these classes at first access, and their modules save globals. Load them while the globals are still
  // real.
  void [globalThis.Response, globalThis.Blob];
  // Node 20 and 22 create a VM context when a stream reader is first released, so do that before the guards forbid it.
  // They also capture a stack trace, whose frames would load source maps.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  new ReadableStream().getReader().releaseLock();
  Error.stackTraceLimit = stackTraceLimit;
  const { replace, undo } = makeReplace();
  guardOutside(replace);
  guardClocks(replace);
  guardTimers(replace, guardTimerPromises(replace));
  guardJobs(replace);
  guardPerformance(replace);
  guardRandomness(replace);
  guardContexts(replace);
  guardMachine(replace);
  guardMemory(replace);
  guardBlobs(replace);
  const restorePool = takePool();
  syncBuiltinESMExports();
  return () => {
    undo();
    restorePool();
    syncBuiltinESMExports();
  };
}

/**
 * Sets the time zone to UTC (V8 notices each assignment to TZ), so that runs do not depend on the machine's zone.
 * Returns a function that restores `process.env`, which also undoes the changes that programs made.
 */
function takeEnvironment(): () => void {
  const environment = (): NodeJS.ProcessEnv => Reflect.get(process.env, UNWATCHED) ?? process.env;
  const before = { ...environment() };
  if (before["TZ"] !== "UTC") process.env["TZ"] = "UTC";
  return () => {
    const env = environment();
    for (const name of Object.keys(env)) if (!(name in before)) delete env[name];
    for (const [name, value] of Object.entries(before)) if (env[name] !== value) env[name] = value;
  };
}

/**
 * Guards `queueMicrotask` and `process.nextTick`, so that an error in a callback is reported to the host that queued
 * it. The callbacks still use Node's real queues. Also simulates `AbortSignal.timeout`.
 */
function guardJobs(replace: Replace): void {
  const caught = (real: AnyFunction, isCounted: boolean): AnyFunction =>
    copyProperties(function (this: unknown, callback: unknown, ...rest: unknown[]) {
      const owner = current();
      if (owner === null || typeof callback !== "function") return real.call(this, callback, ...rest);
      if (isCounted) countStep(STEPS.job);
      return real.call(this, () => {
        jobsSeen++;
        if (abandoned.has(owner)) return;
        try {
          (callback as AnyFunction).apply(undefined, rest);
        } catch (error) {
          owner.uncaught(error);
        }
      });
    }, real);
  replace(globalThis, "queueMicrotask", (real) => caught(real, true));
  replace(process, "nextTick", (real) => caught(real, false));
  replace(
    AbortSignal,
    "timeout",
    simulate((owner, self, args, real) => {
      const [delay] = args;
      if (!Number.isSafeInteger(delay) || (delay as number) < 0) return real.apply(self, args);
      const controller = new AbortController();
      const reason = (): unknown => new DOMException("The operation was aborted due to timeout", "TimeoutError");
      startTimeout(owner, () => controller.abort(reason()), delay);
      return controller.signal;
    }),
  );
}

let jobsSeen = 0;

/**
 * Starts counting promise reactions, along with microtasks and ticks. The simulator uses the count to check that
 * handlers declared as synchronous queue no such work.
 */
export function startJobCount(): { readonly count: () => number; stop(): void } {
  const stop = v8.promiseHooks.onBefore(() => {
    jobsSeen++;
  }) as () => void;
  return { count: () => jobsSeen, stop };
}
