/**
 * What the simulator needs from the JavaScript engine it runs in. runtime/ hands in Node's; a browser could have its
 * own.
 */
import type { LoopWatch } from "./loops.ts";

/** Hears an error that nothing caught; for an unhandled rejection with the promise. */
export type StrayErrorListener = (error: unknown, rejected?: Promise<unknown>) => void;

export type Engine = {
  /**
   * Calls `step` until it returns false. Between two calls every queue of the engine (microtasks, ticks, rejections) is
   * empty; unhandled rejections and errors of stray callbacks reach `onStrayError` before the next call. `beforeTurn`
   * is called, with the queues empty, before the engine lets anything from outside the simulation run.
   */
  drive(step: () => boolean, onStrayError: StrayErrorListener, beforeTurn: () => void): Promise<void>;
  /** Which simulated host the guarded globals (Date, timers, …) belong to; null while no event runs. */
  setCurrent(globals: HostGlobals | null): void;
  /** Counts the jobs that the engine has run from its queues; null unless the sampled claims check is on. */
  readonly jobCount: (() => number) | null;
  /**
   * The callback, bound to the asynchronous context (AsyncLocalStorage) of the caller, as the engine's own callbacks
   * are; itself while no context is in use. Absent: contexts are not kept.
   */
  readonly bindContext?: <F extends (...args: never[]) => unknown>(callback: F) => F;
  /** True once a context is in use: events then run one by one, each from the context of the engine. */
  readonly usesContexts?: () => boolean;
  /** Gets the virtual time now and then, between events. It must not change the simulation. */
  readonly noteTime?: (nowUs: number) => void;
};

/** The `code` point after each reading of a clock by a Node guest. Those of Go are named after functions. */
export const CLOCK_POINT = "clock";

/** What Seedbed has refused to do for a Node guest. */
export type Refusal = {
  readonly cause: string;
  /** What the program can do instead. */
  readonly advice: string;
  readonly isOfAddOn?: boolean;
  /** The program is ending by this error, or by one that it has caused. */
  readonly isUncaught?: boolean;
};

/** The host state that the guarded globals use during an event of that host. */
export type HostGlobals = {
  /** The host's name, or a description of the scenario code for error messages. */
  readonly hostName: string;
  /** True for code of the scenario itself, which runs on no host. */
  readonly isTestSide?: boolean;
  /** The number of the boot. */
  readonly incarnation: number;
  wallUs(): number;
  monotonicUs(): number;
  uint32(): number;
  after(delayUs: number, callback: () => void): { cancel(): void };
  /** What the program wrote to its standard output or error. */
  print(stream: "stdout" | "stderr", text: string): void;
  /** An error of a stray callback (nextTick, queueMicrotask, a guarded timer). */
  uncaught(error: unknown): void;
  /** Mixes a word into the digest, for data that comes from outside of the simulation. */
  readonly note?: (word: number) => void;
  /** Whether the run has a host of this name. */
  readonly hasHost?: ((name: string) => boolean) | undefined;
  /** Records something that the host's program asked for and did not get. It does not change the run. */
  readonly deny?: (kind: "refused" | "optional" | "unresolved", what: string, refusal?: Refusal) => void;
  /** Records what a limit of Seedbed keeps this run from testing, for the line `untested:`. */
  readonly leaveOut?: (what: string) => void;
  /** A Node or Go program begins. Returns null if the run does not look for stuck guests. */
  readonly startGuest?: (kind: "service" | "script") => LoopWatch | null;
  /** Offers a `code` point, and returns the length of the pause that begins there, or 0. Absent if none is awaited. */
  reach?: (name: string) => number;
  /** See `WorldConfig.stableSeed`. It is absent on the test side. */
  readonly stableSeed?: string;
  /** @deprecated False in repros of 0.4.0. Seedbed reads the behaviour of this name. */
  readonly followsLinux?: boolean;
  /** @deprecated False in repros of 0.5.0 and earlier. Seedbed reads the behaviour of this name. */
  readonly spreadsStalls?: boolean;
  /** @deprecated Null in repros of 0.5.0 and earlier. Use `stableSeed`. */
  readonly redisSeed?: string | null;
  /** Reports the duration of a timer that a guest keeps in its own lists. It does not change the simulation. */
  readonly reportTimer?: (delayUs: number) => void;
  /** Reports the timers of a guest that are about to fire. `list` is called only if the run follows them. */
  readonly reportDueTimers?: (list: () => readonly DueTimer[]) => void;
  /** Registers the function that lists the durations of those timers while they are pending. */
  readonly listTimersWith?: (delaysUs: () => readonly number[]) => void;
};

/** A timer that a guest keeps in its own lists. `ageUs` is the time since it was set, or up to 1 ms more. */
export type DueTimer = {
  readonly ageUs: number;
  readonly delayMs: number;
  readonly callback: { readonly name: string };
};
