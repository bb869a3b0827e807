/** libuv's one timer and its check phase, over the timers of the host. Node's own timer lists run on top. */
import { behavioursOn } from "../../../sim/behaviours.ts";
import type { Host, Timer } from "../../../sim/host.ts";
import { eventHooks } from "../../engine/event-hooks.ts";
import { ImmediateChain } from "../../guards/immediate-chain.ts";
import { current } from "../../guards/kit.ts";
import type { DueTimer } from "../../../sim/engine.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

/** Where Node counts the immediates that wait (src/env.h, ImmediateInfo). */
const COUNT = 0;
const REFERENCED = 1;

export type TimerCallbacks = {
  /** Runs what is due; the time of the next one, negative when it keeps no process alive, or 0. */
  readonly processTimers: (nowMs: number) => number;
  readonly processImmediate: () => void;
  /** The timers that `processTimers` would run at this time of the host's monotonic clock. */
  readonly dueTimers: (nowUs: number) => readonly DueTimer[];
};

export type TimersBinding = { readonly binding: Internal; connect(callbacks: TimerCallbacks): void };

export function makeTimers({ host, internals, waiting }: Boot): TimersBinding {
  const { clearAsyncIdStack } = internals.requireBuiltin("internal/async_hooks");
  let callbacks: TimerCallbacks | null = null;
  let pending: Timer | null = null;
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
    current()?.reportDueTimers?.(() => callbacks!.dueTimers(host.clock.monotonicUs()));
    const nextMs = goingOn(
      () => callbacks!.processTimers(nowMs()),
      () => at(0),
    );
    // Unreferenced immediates do not wake the loop: they run when something else has.
    if (immediateInfo[COUNT]! > 0) scheduleImmediates();
    if (nextMs !== 0) schedule(Math.abs(nextMs) - nowMs());
  };
  const scheduleImmediates: () => void = turnsOf(host, immediateInfo, () =>
    goingOn(() => callbacks!.processImmediate(), scheduleImmediates),
  );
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

/** Returns the function that schedules the next turn of the loop, unless one is due already. */
function turnsOf(host: Host, immediateInfo: Uint32Array, runImmediates: () => void): () => void {
  const chain = new ImmediateChain();
  let nextTurn: Timer | null = null;
  let isTurning = false;
  const schedule = (): void => {
    nextTurn ??= host.timers.after(chain.nextTurnUs(host.clock.monotonicUs()), () => {
      nextTurn = null;
      isTurning = true;
      runImmediates();
      if (immediateInfo[COUNT]! > 0) schedule();
    });
  };
  // Only once the promises have run is it known whether the chain goes on.
  const followChain = (): void => {
    if (isTurning) chain.turned(immediateInfo[COUNT]!);
    else chain.woken();
    if (!isTurning && nextTurn !== null && chain.isWaiting) {
      nextTurn.cancel();
      nextTurn = null;
      schedule();
    }
    isTurning = false;
  };
  if (behavioursOn(host).hastensImmediates) eventHooks().afterEvent.push(followChain);
  return schedule;
}
