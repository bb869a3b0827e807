/** Supplies a memtable's entries to a scan, starting at one end of a key range. The memtable may grow meanwhile. */
import { CHANGE_HEADER, keyEndOf, valueEndOf } from "../log/batch.ts";
import { type Memtable, NO_NODE } from "../memtable.ts";
import type { Run, Source, Span } from "./run.ts";

/**
 * Number of entries in the first batch that a scan reads. It is small because many scans are short, and then doubles.
 */
const ENTRIES_FIRST = 2;
const ENTRIES_MAX = 128;

export class MemtableSource implements Source {
  readonly #memtable: Memtable;
  readonly #isReverse: boolean;
  /** The next skip list node to read. */
  #node: number;
  #entries = ENTRIES_FIRST;

  constructor(memtable: Memtable, { start, end, isReverse }: Span) {
    this.#memtable = memtable;
    this.#isReverse = isReverse;
    this.#node = isReverse
      ? memtable.before(end, 0, end.length)
      : memtable.next(memtable.before(start, 0, start.length));
  }

  fill(run: Run): null {
    const memtable = this.#memtable;
    const { bytes } = memtable;
    run.keys = run.values = bytes;
    run.count = 0;
    while (this.#node !== NO_NODE) {
      const at = memtable.changeOf(this.#node);
      const keyEnd = keyEndOf(bytes, at);
      run.push(at + CHANGE_HEADER, keyEnd, keyEnd, valueEndOf(bytes, at), bytes[at]!, memtable.sequenceOf(this.#node));
      // End the batch only between two keys, so that all entries of a key stay together.
      if (run.count > this.#entries && !run.haveSameKey(run.count - 2, run.count - 1)) {
        run.count -= 1;
        break;
      }
      this.#node = this.#isReverse ? memtable.previous(this.#node) : memtable.next(this.#node);
    }
    this.#entries = Math.min(ENTRIES_MAX, 2 * this.#entries);
    if (this.#isReverse) run.reverseEachKey();
    run.moveTo(0);
    return null;
  }
}
