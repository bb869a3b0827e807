/** Merges sources into one sequence of entries, with a binary heap. Within a key, the newest entry comes first. */
import { compareRanges } from "../../storage/compare.ts";
import { Run, type Source, type Wait } from "./run.ts";

export class Merger {
  readonly #heap: Run[];
  readonly #sign: number;

  private constructor(runs: Run[], isReverse: boolean) {
    this.#sign = isReverse ? -1 : 1;
    this.#heap = runs.sort((a, b) => this.#compare(a, b));
  }

  static async open(sources: readonly Source[], isReverse: boolean): Promise<Merger> {
    const runs: Run[] = [];
    for (const source of sources) {
      const run = new Run(source);
      const wait = source.fill(run);
      if (wait !== null) await wait;
      if (run.count > 0) runs.push(run);
    }
    return new Merger(runs, isReverse);
  }

  /** Like `open`, for sources whose `fill` always completes synchronously. */
  static openSync(sources: readonly Source[], isReverse: boolean): Merger {
    const runs = sources.map((source) => new Run(source));
    for (const run of runs) void run.source.fill(run);
    return new Merger(
      runs.filter(({ count }) => count > 0),
      isReverse,
    );
  }

  /** The run whose current entry is next; null at the end. */
  get top(): Run | null {
    return this.#heap.length === 0 ? null : this.#heap[0]!;
  }

  /**
   * True if the top run's current entry still sorts before those of all other runs, after the caller has advanced it.
   */
  get isInOrder(): boolean {
    return this.#heap.slice(1, 3).every((child) => this.#compare(this.#heap[0]!, child) < 0);
  }

  /**
   * Advances to the next entry, which may overwrite the current entry's bytes. Returns a promise if it must wait for a
   * read.
   */
  next(): Wait {
    const run = this.#heap[0]!;
    if (!run.moveTo(run.at + 1)) {
      const wait = run.source.fill(run);
      if (wait !== null) return wait.then(() => this.#settle());
    }
    this.#settle();
    return null;
  }

  /** Restores the heap after its top has changed. */
  #settle(): void {
    const heap = this.#heap;
    const run = heap[0]!.count > 0 ? heap[0]! : heap.pop()!;
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && this.#compare(heap[child + 1]!, heap[child]!) < 0) child += 1;
      if (this.#compare(run, heap[child]!) < 0) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = run;
  }

  #compare(a: Run, b: Run): number {
    if (a.prefix !== b.prefix) return a.prefix < b.prefix ? -this.#sign : this.#sign;
    const order = compareRanges(a.keys, a.keyStart, a.keyEnd, b.keys, b.keyStart, b.keyEnd);
    if (order !== 0) return order * this.#sign;
    return a.sequence > b.sequence ? -1 : 1;
  }
}
