/** The real clocks and timers. A timer never fires early, because leases depend on that. */
import { assertDelay } from "../../sim/arguments.ts";
import type { Clock, Timer, Timers } from "../../sim/host.ts";
import type { Life } from "./life.ts";

/**
 * The default bound on clock drift: the most that Linux lets a time daemon slew the monotonic clock. chrony slews by up
 * to 83,333 ppm by default.
 */
const DRIFT_PPM_MAX = 100_000;
const DELAY_MS_MAX = 0x7fff_ffff;

type Bounds = { readonly offsetUsMax?: number; readonly driftPpmMax?: number };

export function realClock({ offsetUsMax, driftPpmMax = DRIFT_PPM_MAX }: Bounds = {}): Clock {
  const bootMs = performance.now();
  return {
    wallUs: () => Date.now() * 1_000,
    monotonicUs: () => Math.floor((performance.now() - bootMs) * 1_000),
    driftPpmMax,
    ...(offsetUsMax === undefined ? {} : { offsetUsMax }),
  };
}

export type RealTimers = { readonly timers: Timers; close(): void };

/**
 * Implements a Host's timers with Node's. With `isBackground`, a timer of `after` with a delay does not keep the
 * process alive.
 */
export function realTimers(life: Life, isBackground: boolean): RealTimers {
  const pending = new Set<Timer>();
  const start = (delayUs: number, callback: () => void | Promise<void>, isUnref: boolean): Timer => {
    assertDelay(delayUs);
    let timeout: NodeJS.Timeout | undefined;
    const timer: Timer = {
      cancel: () => {
        pending.delete(timer);
        clearTimeout(timeout);
      },
    };
    if (!life.isAlive) return timer;
    pending.add(timer);
    const fire = (): void => {
      if (pending.delete(timer)) life.call(callback);
    };
    if (delayUs === 0) {
      setImmediate(fire);
      return timer;
    }
    const dueMs = performance.now() + delayUs / 1_000;
    const wait = (leftMs: number): void => {
      timeout = setTimeout(check, Math.min(Math.ceil(leftMs), DELAY_MS_MAX));
      if (isUnref) timeout.unref();
    };
    // Node's timers can fire early, because they count whole milliseconds from the start of the loop iteration. If so,
    // wait again.
    const check = (): void => {
      const leftMs = dueMs - performance.now();
      if (leftMs > 0) wait(leftMs);
      else fire();
    };
    wait(delayUs / 1_000);
    return timer;
  };
  return {
    timers: {
      after: (delayUs, callback) => start(delayUs, callback, isBackground),
      sleep: (delayUs) => new Promise((resolve) => void start(delayUs, resolve, false)),
    },
    close: () => {
      for (const timer of pending) timer.cancel();
    },
  };
}
