/**
 * Detects loops that never wait. A loop that blocks its process fails the run at once. A goroutine's loop leaves the
 * rest of its program running, so it fails the run only if it began after a fault, outlasts the deadline, and does not
 * also occur without faults.
 */
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { Control } from "../../sim/control.ts";
import type { Loop } from "../../sim/loops.ts";
import { faultBefore, milliseconds, type Stuck, stuckVerdict } from "./stuck.ts";

export const ENDLESS_LOOP_PROPERTY = "endless-loop";
/**
 * The default number of steps without waiting after which a guest program counts as looping. Three million channel
 * sends, or as many awaits, stay below it.
 */
export const LOOP_STEPS_MAX = 5_000_000;

/**
 * A loop counts as still running if it was detected within this time. A running loop is detected more often than that,
 * even if it stalls at a lock.
 */
const SEEN_WITHIN_US = 200_000;
const STEP_US = 250_000;
/**
 * The pause between two iterations of a goroutine's loop, once the clients are done and nothing depends on the loop's
 * speed.
 */
const IDLE_PAUSE_US = 100_000;

export class EndlessLoops {
  /** The goroutine loops that were still running when the verdict was last computed. */
  runningAtLastCheck: readonly Loop[] = [];
  readonly #control: Control;
  readonly #usualPlaces: readonly string[];

  /** `usualPlaces` names the functions that also loop when the same input runs without its faults. */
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

  /**
   * Advances the simulation until each loop that began after a fault has ended, or has run for `withinUs` since healing
   * and since it began.
   */
  async await(healedUs: number, withinUs: number, runUntil: (timeUs: number) => Promise<boolean>): Promise<void> {
    const endUs = Math.max(healedUs, ...this.#suspects().map(({ sinceUs }) => sinceUs)) + withinUs;
    for (const loop of this.#running()) loop.pauseUs = IDLE_PAUSE_US;
    while (this.#control.nowUs < endUs && this.#suspects().length > 0)
      if (!(await runUntil(Math.min(endUs, this.#control.nowUs + STEP_US)))) return;
  }

  /**
   * Returns the verdict and notes on loops that never wait. A running loop that began by `dueSinceUs` has outlasted the
   * deadline; null means that no deadline has passed.
   */
  check(dueSinceUs: number | null): Stuck {
    const { loops } = this.#control.world;
    this.runningAtLastCheck = this.#running();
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
