/** Loops that never wait. The runtime of a guest counts its steps and reports here; run/stuck/endless-loops.ts decides. */

export type LoopSighting = {
  /** The innermost calls of the program, such as "main.follow (example/main.go:20)". */
  readonly frames: readonly string[];
  /** The function that stands for the loop in every run: the outermost one of the program. */
  readonly place: string;
  /** Nothing else of its process can run, as in Node. */
  readonly isBlocking: boolean;
  /** How long ago it began, in microseconds. */
  readonly ageUs: number;
};

export type Loop = Omit<LoopSighting, "ageUs"> & {
  readonly host: string;
  readonly output: Output;
  readonly sinceUs: number;
  /** When it was last known to run. */
  lastUs: number;
  /** How long a goroutine pauses between two turns of it. */
  pauseUs: number;
};

/** What the runtime of a guest needs of its boot to find loops. */
export type LoopWatch = {
  readonly stepsMax: number;
  /** Returns the function to call at each turn of the loop, which returns its pause. A blocking loop ends `World.run`. */
  report(sighting: LoopSighting): () => number;
  /** Lets time pass within the present event. */
  block(forUs: number): void;
};

export const LOOP_PAUSE_US = 10_000;

const CHUNKS_MAX = 32;
const REPEATS_MIN = 4;
const LINE_MAX = 300;

/** The end of what one boot has printed. */
export class Output {
  readonly #chunks: { readonly timeUs: number; readonly text: string }[] = [];

  add(timeUs: number, text: string): void {
    if (this.#chunks.push({ timeUs, text }) > CHUNKS_MAX) this.#chunks.shift();
  }

  /** Without empty lines, and without Seedbed's own. With `atUs`, only those of that instant. */
  lines(atUs?: number): string[] {
    const text = this.#chunks.map(({ timeUs, text }) => ((atUs ?? timeUs) === timeUs ? text : "")).join("");
    const lines = text.split("\n").map((line) => line.trimEnd().slice(0, LINE_MAX));
    return lines.filter((line) => line !== "" && !line.startsWith("seedbed: "));
  }

  /** A line that was printed several times in one instant, apart from its numbers. */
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
