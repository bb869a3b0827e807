/**
 * The Raft log in memory: the entries after a base, which is the last entry that was compacted or replaced by a
 * snapshot.
 *
 * It has no notion of commits or durability. The core decides what may be truncated.
 */
import type { Entry } from "./message.ts";
import type { RaftOptions } from "./options.ts";

/**
 * The value that `termAt` returns for an index outside the log. Real terms are at least 0, which is the term before the
 * first entry.
 */
export const UNKNOWN_TERM: number = -1;

/**
 * Returns the entries after `prevIndex` for one append message, within `batchEntriesMax` and `batchBytesMax`. The first
 * entry is included even if it exceeds the size limit.
 */
export function batchAfter(
  log: Pick<RaftLog, "at" | "slice">,
  { prevIndex, lastIndex }: { readonly prevIndex: number; readonly lastIndex: number },
  options: RaftOptions,
): readonly Entry[] {
  const lastPossible = Math.min(lastIndex, prevIndex + options.batchEntriesMax);
  let bytes = 0;
  let last = prevIndex;
  while (last < lastPossible) {
    bytes += log.at(last + 1).data.length;
    if (bytes > options.batchBytesMax && last > prevIndex) break;
    last += 1;
  }
  return log.slice(prevIndex + 1, last);
}

export class RaftLog {
  // Invariant: #entries[i].index === #baseIndex + 1 + i, and terms never decrease.
  #entries: Entry[] = [];
  #baseIndex: number;
  #baseTerm: number;
  #bytes = 0;

  constructor(base: { readonly index: number; readonly term: number }, entries: readonly Entry[]) {
    this.#baseIndex = base.index;
    this.#baseTerm = base.term;
    for (const entry of entries) this.append(entry);
  }

  /** The index of the last compacted entry, or 0 if nothing has been compacted. */
  get baseIndex(): number {
    return this.#baseIndex;
  }

  get baseTerm(): number {
    return this.#baseTerm;
  }

  /** The total size in bytes of the data of all entries in the log. */
  get bytes(): number {
    return this.#bytes;
  }

  get lastIndex(): number {
    return this.#baseIndex + this.#entries.length;
  }

  get lastTerm(): number {
    const { length } = this.#entries;
    return length === 0 ? this.#baseTerm : this.#entries[length - 1]!.term;
  }

  /**
   * Returns the term of the entry at `index`, or `UNKNOWN_TERM` if the index is below the base or above the last entry.
   */
  termAt(index: number): number {
    const offset = index - this.#baseIndex - 1;
    if (offset === -1) return this.#baseTerm;
    return offset < 0 || offset >= this.#entries.length ? UNKNOWN_TERM : this.#entries[offset]!.term;
  }

  /** Returns the entry at `index`. Throws RangeError if it is compacted or beyond the end of the log. */
  at(index: number): Entry {
    const entry = this.#entries[index - this.#baseIndex - 1];
    if (entry === undefined) {
      throw new RangeError(`The log holds entries ${this.#baseIndex + 1} to ${this.lastIndex}, not ${index}.`);
    }
    return entry;
  }

  /** Returns the entries from index `from` to index `to`, inclusive. They must not be compacted. */
  slice(from: number, to: number): readonly Entry[] {
    return this.#entries.slice(from - this.#baseIndex - 1, to - this.#baseIndex);
  }

  append(entry: Entry): void {
    if (entry.index !== this.lastIndex + 1) {
      throw new RangeError(`Entry ${entry.index} cannot follow entry ${this.lastIndex}.`);
    }
    this.#entries.push(entry);
    this.#bytes += entry.data.length;
  }

  /** Removes the entry at index `from` and all later entries. */
  truncateFrom(from: number): void {
    this.#bytes -= bytesOf(this.#entries.splice(from - this.#baseIndex - 1));
  }

  /**
   * Discards the entries up to and including `index`, which becomes the new base. Throws RangeError if it is outside
   * the log.
   */
  compactTo(index: number): void {
    const term = this.termAt(index);
    if (term === UNKNOWN_TERM)
      throw new RangeError(`Index ${index} is outside of the log, which cannot be compacted to it.`);
    this.#bytes -= bytesOf(this.#entries.splice(0, index - this.#baseIndex));
    this.#baseIndex = index;
    this.#baseTerm = term;
  }

  /** Discards all entries, and sets the base to the index and term of an installed snapshot. */
  reset(base: { readonly index: number; readonly term: number }): void {
    this.#entries = [];
    this.#bytes = 0;
    this.#baseIndex = base.index;
    this.#baseTerm = base.term;
  }

  /**
   * Returns true if a log that ends with `lastTerm` and `lastIndex` is at least as up to date as this log. This is the
   * election restriction (Raft paper, section 5.4.1).
   */
  isCoveredBy(lastTerm: number, lastIndex: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /**
   * Returns the largest index, not above `index`, whose term is at most `term`. That is the last index at which this
   * log may agree with another, so a whole conflicting term is skipped at once (Raft paper, end of section 5.3). A
   * result below the base means that the entries needed to decide are compacted.
   */
  lastAtMostTerm(index: number, term: number): number {
    let at = Math.min(index, this.lastIndex);
    // The loop stops just below the base at the latest, where `termAt` returns -1.
    while (this.termAt(at) > term) at -= 1;
    return at;
  }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + data.length, 0);
}
