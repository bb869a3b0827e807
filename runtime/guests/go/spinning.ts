/**
 * Detects and throttles goroutines that never block. On Linux such a goroutine occupies one CPU while the rest of the
 * program continues, but here it would stop virtual time. So once a program exceeds the step limit without blocking,
 * the running goroutine is paused repeatedly. Go counts the steps, and calls `tick` every few hundred
 * (go/_overlay/runtime.go).
 */
import type { Host } from "../../../sim/host.ts";
import type { LoopWatch } from "../../../sim/loops.ts";
import { goroutineCalls } from "./crash.ts";

/**
 * Mean number of steps between Go's calls of `tick`. The interval varies, or ticks would always hit the same step of a
 * loop.
 */
const TICK_STEPS = 256;
const TICK_SPREAD = 61;
/** Approximate number of steps that a spinning goroutine may run between two pauses. */
const TURN_STEPS = 2 * TICK_STEPS;
/**
 * A goroutine known to spin that has blocked briefly is paused again after this many steps, instead of the full limit.
 */
const RESUMED_STEPS = 20_000;
const RESUMED_WITHIN_US = 200_000;
/** Steps counted for printing output, in addition to those of the system call. */
const PRINT_STEPS = 20;
/** Special results of `tick`, which make the goroutine call `pause`, without or with its stack trace. */
const PAUSE = 0;
const PAUSE_WITH_STACK = -1;

type Spinner = { readonly nextPauseUs: () => number; seenUs: number; steps: number };

export class Spinning {
  readonly #host: Host;
  readonly #watch: LoopWatch;
  /**
   * The spinning goroutines, keyed by the address of their entry function, since a loop may start a new goroutine each
   * time.
   */
  readonly #spinners: Map<number, Spinner> = new Map();
  #atUs = -1;
  /** Steps taken since the program last blocked, excluding those of goroutines already known to spin. */
  #steps = 0;
  #sinceUs = 0;
  #ticks = 0;

  constructor(host: Host, watch: LoopWatch) {
    this.#host = host;
    this.#watch = watch;
  }

  /**
   * Counts steps for the running goroutine, whose entry function is at `entry`. Returns the steps until the next tick,
   * or PAUSE or PAUSE_WITH_STACK.
   */
  tick(entry: number): number {
    const nowUs = this.#now();
    const spinner = this.#spinners.get(entry);
    if (spinner !== undefined && nowUs - spinner.seenUs <= RESUMED_WITHIN_US) {
      spinner.steps += TICK_STEPS;
      if (spinner.steps >= RESUMED_STEPS) return PAUSE;
    } else {
      this.#steps += TICK_STEPS;
      if (this.#steps > this.#watch.stepsMax) return PAUSE_WITH_STACK;
    }
    return TICK_STEPS - (TICK_SPREAD >> 1) + ((this.#ticks++ * 7) % TICK_SPREAD);
  }

  /**
   * Pauses a spinning goroutine, and calls `resume` later. `stack` is empty if the goroutine has been reported before.
   */
  pause(entry: number, stack: string, resume: () => void): void {
    if (stack !== "") {
      const ageUs = this.#now() - this.#sinceUs;
      const nextPauseUs = this.#watch.report({ ...goroutineCalls(stack), isBlocking: false, ageUs });
      this.#spinners.set(entry, { nextPauseUs, seenUs: this.#now(), steps: RESUMED_STEPS });
      // Allow some more steps. Other goroutines may be part of the loop, but any with a little work left must be able
      // to finish.
      this.#steps = this.#watch.stepsMax - RESUMED_STEPS;
    }
    const spinner = this.#spinners.get(entry)!; // `tick` requests a stack for each new spinner
    this.#host.timers.after(spinner.nextPauseUs(), () => {
      spinner.seenUs = this.#now();
      spinner.steps = RESUMED_STEPS - TURN_STEPS;
      resume();
    });
  }

  notePrint(): void {
    this.#now();
    this.#steps += PRINT_STEPS;
  }

  /**
   * Saves the step count during a wait that Seedbed imposes, such as a stall. Call the returned function to restore it.
   */
  suspend(): () => void {
    this.#now();
    const steps = this.#steps;
    const sinceUs = this.#sinceUs;
    this.#steps = 0;
    return () => {
      this.#now();
      this.#steps += steps;
      this.#sinceUs = Math.min(this.#sinceUs, sinceUs);
    };
  }

  /**
   * Returns the current time. If time has advanced, every goroutine must have blocked, so the step counts are reset.
   */
  #now(): number {
    const nowUs = this.#host.clock.monotonicUs();
    if (nowUs === this.#atUs) return nowUs;
    [this.#atUs, this.#sinceUs, this.#steps] = [nowUs, nowUs, 0];
    for (const spinner of this.#spinners.values()) spinner.steps = 0;
    return nowUs;
  }
}
