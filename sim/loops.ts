/**
 * Types for detecting loops that never wait. A guest's runtime counts steps and reports suspicious loops, and
 * run/stuck/endless-loops.ts decides whether they fail the run.
 */

export type LoopSighting = {
  /** The innermost stack frames of the program, such as "main.follow (example/main.go:20)". */
  readonly frames: readonly string[];
  /** The outermost function of the program on the loop's stack. It identifies the loop across runs. */
  readonly place: string;
  /** True if the loop keeps all other code of its process from running, as in Node. */
  readonly isBlocking: boolean;
  /** The time since the loop began, in microseconds. */
  readonly ageUs: number;
};

export type Loop = Omit<LoopSighting, "ageUs"> & {
  readonly host: string;
  readonly output: Output;
  readonly sinceUs: number;
  /** The last time at which the loop was seen running. */
  lastUs: number;
  /** How long the looping goroutine is paused between two iterations. */
  pauseUs: number;
};

/** The interface through which a guest's runtime reports loops that never wait. */
export type LoopWatch = {
  readonly stepsMax: number;
  /**
   * Reports a loop. Returns a function to call at each further iteration, which returns how long to pause. If the loop
   * is blocking, `World.run` returns after this event.
   */
  report(sighting: LoopSighting): () => number;
  /** Blocks the program's thread for `forUs` of virtual time, within the current event. */
  block(forUs: number): void;
};

export const LOOP_PAUSE_US = 10_000;

const CHUNKS_MAX = 32;
const REPEATS_MIN = 4;
const LINE_MAX = 300;

/** Keeps the most recent output that one boot of a program has printed. */
export class Output {
  readonly #chunks: { readonly timeUs: number; readonly text: string }[] = [];

  add(timeUs: number, text: string): void {
    if (this.#chunks.push({ timeUs, text }) > CHUNKS_MAX) this.#chunks.shift();
  }

  /**
   * Returns the retained lines of output, without empty lines and Seedbed's own messages. With `atUs`, returns only the
   * lines printed at that time.
   */
  lines(atUs?: number): string[] {
    const text = this.#chunks.map(({ timeUs, text }) => ((atUs ?? timeUs) === timeUs ? text : "")).join("");
    const lines = text.split("\n").map((line) => line.trimEnd().slice(0, LINE_MAX));
    return lines.filter((line) => line !== "" && !line.startsWith("seedbed: "));
  }

  /**
   * Returns a line that was printed at least `REPEATS_MIN` times at one instant since `sinceUs`, or undefined. Lines
   * that differ only in numbers count as equal.
   */
  repeatedLine(sinceUs: number): string | undefined {
    for (const atUs of new Set(this.#chunks.map(({ timeUs }) => timeUs).filter((timeUs) => timeUs >= sinceUs))) {
      const counts = new Map<string, number>();
      for (const line of this.lines(atUs).filter((each) => !/^\s/.test(each))) {
        const key = line.replace(/\d+/g, "0");
        counts.set(key, (counts.get(key) ?? 0) + 1);
        if (counts.get(key) === REPEATS_MIN) return line;
      }
    }
    return undefined;
  }
}
