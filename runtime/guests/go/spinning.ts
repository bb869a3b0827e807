/**
 * Goroutines that never wait. On Linux they take a processor, and the rest of the program goes on. Here they would stop
 * virtual time, so once a program has made the limit of steps without waiting, the goroutine that runs is paused again
 * and again. Go counts the steps itself, and calls `tick` after every few hundred (go/_overlay/runtime.go).
 */
import type { Host } from "../../../sim/host.ts";
import type { LoopWatch } from "../../../sim/loops.ts";
import { goroutineCalls } from "./crash.ts";

/** The mean number of steps between two ticks. It varies, or the ticks would always hit the same step of a loop. */
const TICK_STEPS = 256;
const TICK_SPREAD = 61;
/** A loop makes about this many steps between two pauses. */
const TURN_STEPS = 2 * TICK_STEPS;
/** A loop that has waited briefly for something else is recognized after this many steps. */
const RESUMED_STEPS = 20_000;
const RESUMED_WITHIN_US = 200_000;
/** Besides the system call. */
const PRINT_STEPS = 20;
/** What `tick` returns besides a number of steps. The goroutine then calls `pause`, with its stack or without. */
const PAUSE = 0;
const PAUSE_WITH_STACK = -1;

type Spinner = { readonly goesOn: () => number; seenUs: number; steps: number };

export class Spinning {
  readonly #host: Host;
  readonly #watch: LoopWatch;
  /** By the function that the goroutine began with, since a loop may start a new goroutine for each turn. */
  readonly #spinners: Map<number, Spinner> = new Map();
  #atUs = -1;
  /** Of the goroutines that are no spinners, since the program last waited. */
  #steps = 0;
  #sinceUs = 0;
  #ticks = 0;

  constructor(host: Host, watch: LoopWatch) {
    this.#host = host;
    this.#watch = watch;
  }

  /** The goroutine that began with the function at `entry` is running. Returns the steps until the next tick, or a pause. */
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

  /** `stack` is empty for a known spinner. */
  pause(entry: number, stack: string, resume: () => void): void {
    if (stack !== "") {
      const ageUs = this.#now() - this.#sinceUs;
      const goesOn = this.#watch.report({ ...goroutineCalls(stack), isBlocking: false, ageUs });
      this.#spinners.set(entry, { goesOn, seenUs: this.#now(), steps: RESUMED_STEPS });
      // Other goroutines may be part of the loop, but those that only have some work left must be able to finish it.
      this.#steps = this.#watch.stepsMax - RESUMED_STEPS;
    }
    const spinner = this.#spinners.get(entry)!; // `tick` has asked for the stack of a new one
    this.#host.timers.after(spinner.goesOn(), () => {
      spinner.seenUs = this.#now();
      spinner.steps = RESUMED_STEPS - TURN_STEPS;
      resume();
    });
  }

  notePrint(): void {
    this.#now();
    this.#steps += PRINT_STEPS;
  }

  /** For a wait that the program did not ask for, such as a stall. Call the result at its end: the count goes on. */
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

  /** If time has passed, every goroutine has waited. */
  #now(): number {
    const nowUs = this.#host.clock.monotonicUs();
    if (nowUs === this.#atUs) return nowUs;
    [this.#atUs, this.#sinceUs, this.#steps] = [nowUs, nowUs, 0];
    for (const spinner of this.#spinners.values()) spinner.steps = 0;
    return nowUs;
  }
}
