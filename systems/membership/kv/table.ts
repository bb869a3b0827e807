/**
 * A node's entries of the replicated map, with a local sequence number for each change. Anti-entropy uses these numbers
 * to find what a neighbour has not been sent.
 */
import type { Knob } from "../../kit/knob.ts";
import type { KvEntry } from "./entry.ts";
import { RangeHashes } from "./range-hashes.ts";

/** A node of the table's linked list of entries. The list is ordered by `change`, the number of a key's last change. */
type Slot = { entry: KvEntry; change: number; older: Slot | null; newer: Slot | null };

/** Up to this many new keys are inserted into the sorted keys one by one. For more, sorting again is faster. */
export const INSERTED_MAX: Knob = { value: 64 };

export class EntryTable {
  readonly #slots: Map<string, Slot> = new Map();
  #newest: Slot | null = null;
  #sortedKeys: string[] = [];
  /** The keys that are not yet in `#sortedKeys`. Keys are never removed. */
  #newKeys: string[] = [];
  #hashes: RangeHashes | null = null;

  /** The sequence number of the last change, or 0 if there was none. Numbering restarts at each boot. */
  get lastChange(): number {
    return this.#newest?.change ?? 0;
  }

  /** The hash tree of the entries, for anti-entropy. It is built on first use, so a small map never has one. */
  get hashes(): RangeHashes {
    if (this.#hashes === null) {
      this.#hashes = new RangeHashes();
      for (const { entry } of this.#slots.values()) this.#hashes.toggle(entry);
    }
    return this.#hashes;
  }

  get(key: string): KvEntry | undefined {
    return this.#slots.get(key)?.entry;
  }

  put(entry: KvEntry): void {
    const slot: Slot = { entry, change: this.lastChange + 1, older: this.#newest, newer: null };
    if (this.#newest !== null) this.#newest.newer = slot;
    this.#newest = slot;
    const replaced = this.#slots.get(entry.key);
    this.#slots.set(entry.key, slot);
    this.#hashes?.toggle(entry);
    if (replaced === undefined) {
      this.#newKeys.push(entry.key);
      return;
    }
    this.#hashes?.toggle(replaced.entry);
    replaced.newer!.older = replaced.older; // the new slot, at least, is newer
    if (replaced.older !== null) replaced.older.newer = replaced.newer;
  }

  /** Returns the entries whose last change has a number above `change`, oldest first. */
  changedAfter(change: number): KvEntry[] {
    const entries: KvEntry[] = [];
    for (let slot = this.#newest; slot !== null && slot.change > change; slot = slot.older) entries.push(slot.entry);
    return entries.reverse();
  }

  /** Returns the entries whose last change has a number of at most `change`. */
  unchangedSince(change: number): KvEntry[] {
    return this.entries().slice(0, this.#slots.size - this.changedAfter(change).length);
  }

  /** Returns the keys that start with `prefix`, sorted. */
  keys(prefix: string): string[] {
    if (this.#newKeys.length > INSERTED_MAX.value) this.#sortedKeys = this.#sortedKeys.concat(this.#newKeys).sort();
    else for (const key of this.#newKeys) this.#sortedKeys.splice(this.#countBelow(key), 0, key);
    this.#newKeys = [];
    const start = this.#countBelow(prefix);
    let end = start;
    while (this.#sortedKeys[end]?.startsWith(prefix) === true) end += 1;
    return this.#sortedKeys.slice(start, end);
  }

  /** Returns all entries, oldest first. */
  entries(): KvEntry[] {
    return this.changedAfter(0);
  }

  #countBelow(key: string): number {
    let [low, high] = [0, this.#sortedKeys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#sortedKeys[middle]! < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
