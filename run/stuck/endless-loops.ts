/**
 * Loops that never wait. One that blocks its process fails the run at once. A goroutine's loop leaves the rest of its
 * program running, so it fails the run only if it began after a fault, outlasts the deadline, and is not usual: part of
 * how the program runs without faults.
 */
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { Control } from "../../sim/control.ts";
import type { Loop } from "../../sim/loops.ts";
import { faultBefore, milliseconds, type Stuck, stuckVerdict } from "./stuck.ts";

export const ENDLESS_LOOP_PROPERTY = "endless-loop";
/** Three million channel sends, or as many awaits, stay below it. */
export const LOOP_STEPS_MAX = 5_000_000;

/** A running loop shows itself more often than this, even if it stalls at a lock. */
const SEEN_WITHIN_US = 200_000;
const STEP_US = 250_000;
/** Once the clients are done, nothing depends on the speed of a loop. */
const IDLE_PAUSE_US = 100_000;

export class EndlessLoops {
  /** The loops of goroutines that still ran at the last call of `judge`. */
  judged: readonly Loop[] = [];
  readonly #control: Control;
  readonly #usualPlaces: readonly string[];

  /** `usualPlaces` are those of the loops that the same input has without its faults. */
  constructor(control: Control, usualPlaces: readonly string[]) {
    this.#control = control;
    this.#usualPlaces = usualPlaces;
  }

  get isBlocked(): boolean {
    return this.#control.world.loops.some(({ isBlocking }) => isBlocking);
  }

  #running(): Loop[] {
    const { world, nowUs } = this.#control;
    return world.loops.filter(({ isBlocking, lastUs }) => !isBlocking && nowUs - lastUs <= SEEN_WITHIN_US);
  }

  /** Runs on until each suspect loop has ended, or has had `withinUs` without faults. */
  async await(healedUs: number, withinUs: number, runUntil: (timeUs: number) => Promise<boolean>): Promise<void> {
    const endUs = Math.max(healedUs, ...this.#suspects().map(({ sinceUs }) => sinceUs)) + withinUs;
    for (const loop of this.#running()) loop.pauseUs = IDLE_PAUSE_US;
    while (this.#control.nowUs < endUs && this.#suspects().length > 0)
      if (!(await runUntil(Math.min(endUs, this.#control.nowUs + STEP_US)))) return;
  }

  /** A loop that runs now and began by `dueSinceUs` has outlasted the deadline. Null: no deadline has passed. */
  judge(dueSinceUs: number | null): Stuck {
    const { loops } = this.#control.world;
    this.judged = this.#running();
    const due = this.#suspects().filter(({ sinceUs }) => dueSinceUs !== null && sinceUs <= dueSinceUs);
    const failing = loops.find(({ isBlocking }) => isBlocking) ?? due[0];
    const others = new Map(loops.filter(({ place }) => place !== failing?.place).map((loop) => [loop.place, loop]));
    const notes = [...others.values()].map(
      ({ host, place }) => `${host} ran a loop that never waits, in ${place}. It was slowed down after ${this.#limit}.`,
    );
    return { verdict: failing && this.#verdict(failing), notes };
  }

  get #limit(): string {
    return `${this.#control.world.config.loopStepsMax} steps (limits.loopStepsMax)`;
  }

  #suspects(): Loop[] {
    const [first] = injectedFaults(this.#control);
    if (first === undefined) return [];
    const early = this.#control.world.loops.filter(
      ({ sinceUs, lastUs }) => sinceUs < first.startUs && first.startUs - lastUs <= SEEN_WITHIN_US,
    );
    const usual = [...this.#usualPlaces, ...early.map(({ place }) => place)];
    return this.#running().filter(({ place, sinceUs }) => sinceUs >= first.startUs && !usual.includes(place));
  }

  #verdict({ host, place, frames, isBlocking, sinceUs, output }: Loop): Stuck["verdict"] {
    const fault = faultBefore(this.#control, host, sinceUs);
    const repeated = output.repeatedLine(sinceUs);
    const effect = isBlocking ? "It blocks the process" : `It still ran at ${milliseconds(this.#control.nowUs)}`;
    return stuckVerdict(ENDLESS_LOOP_PROPERTY, `a loop never waits, in ${place}`, [
      `${host} is in a loop that never waits since ${milliseconds(sinceUs)}, ${fault === null ? "without any fault" : `after ${fault}`}.`,
      ...frames.map((frame) => `    in ${frame}`),
      ...(repeated === undefined ? [] : [`It prints again and again: ${repeated}`]),
      `${effect}. If it does end, raise the limit of ${this.#limit}.`,
    ]);
  }
}
