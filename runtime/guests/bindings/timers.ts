/** libuv's one timer and its check phase, over the timers of the host. Node's own timer lists run on top. */
import type { Timer } from "../../../sim/host.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

/** Where Node counts the immediates that wait (src/env.h, ImmediateInfo). */
const COUNT = 0;
const REFERENCED = 1;

/**
 * A program that waits in a loop of immediates must see the clock move, or it would wait forever: after so many turns in
 * a row each one takes time.
 */
const TURNS_FREE = 1_000;
const TURN_US = 100;

export type TimerCallbacks = {
  /** Runs what is due; the time of the next one, negative when it keeps no process alive, or 0. */
  readonly processTimers: (nowMs: number) => number;
  readonly processImmediate: () => void;
};

export type TimersBinding = { readonly binding: Internal; connect(callbacks: TimerCallbacks): void };

export function makeTimers({ host, internals, waiting }: Boot): TimersBinding {
  const { clearAsyncIdStack } = internals.requireBuiltin("internal/async_hooks");
  let callbacks: TimerCallbacks | null = null;
  let pending: Timer | null = null;
  let isImmediateDue = false;
  const nowMs = (): number => Math.floor(host.clock.monotonicUs() / 1000);
  const immediateInfo = new Uint32Array(3);
  const timeoutInfo = new Int32Array(1);
  waiting.add({ hasRef: () => timeoutInfo[0]! > 0 || immediateInfo[REFERENCED]! > 0 });

  const at = (delayUs: number): void => {
    pending?.cancel();
    pending = host.timers.after(delayUs, fire);
  };
  const schedule = (delayMs: number): void => at(Math.max(1, Math.ceil(delayMs)) * 1000);
  const fire = (): void => {
    pending = null;
    const nextMs = goingOn(
      () => callbacks!.processTimers(nowMs()),
      () => at(0),
    );
    // Unreferenced immediates do not wake the loop: they run when something else has.
    if (immediateInfo[COUNT]! > 0) scheduleImmediates();
    if (nextMs !== 0) schedule(Math.abs(nextMs) - nowMs());
  };
  let turns = 0;
  let turnedUs = 0;
  const turnUs = (): number => {
    const nowUs = host.clock.monotonicUs();
    turns = nowUs <= turnedUs + 2 * TURN_US ? turns + 1 : 0;
    turnedUs = nowUs;
    return turns > TURNS_FREE ? TURN_US : 0;
  };
  const scheduleImmediates = (): void => {
    if (isImmediateDue) return;
    isImmediateDue = true;
    host.timers.after(turnUs(), () => {
      isImmediateDue = false;
      goingOn(() => callbacks!.processImmediate(), scheduleImmediates);
      if (immediateInfo[COUNT]! > 0) scheduleImmediates();
    });
  };
  /** An error leaves the callbacks behind it undone: they are for the next event, if the program outlives the error. */
  const goingOn = <T>(run: () => T, again: () => void): T => {
    try {
      return run();
    } catch (error) {
      clearAsyncIdStack();
      again();
      throw error;
    }
  };
  return {
    binding: {
      immediateInfo,
      timerInfo: new Int32Array(1),
      timeoutInfo,
      setupTimers: () => {},
      toggleTimerRef: () => {},
      getLibuvNow: nowMs,
      scheduleTimer: schedule,
      toggleImmediateRef: (isNeeded: boolean) => {
        if (isNeeded) scheduleImmediates();
      },
    },
    connect: (given) => {
      callbacks = given;
    },
  };
}
