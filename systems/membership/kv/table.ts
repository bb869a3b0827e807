/**
 * A node's entries of the replicated map, with a local sequence number for each change. Anti-entropy uses these numbers
 * to find what a neighbour has not been sent.
 */
import type { KvEntry } from "./entry.ts";

export class EntryTable {
  // The entries by key. Invariant: the map's insertion order is the order of their `change` numbers.
  readonly #entries: Map<string, { readonly entry: KvEntry; readonly change: number }> = new Map();
  #sortedKeys: readonly string[] = [];
  #last = 0;

  /** The sequence number of the last change, or 0 if there was none. Numbering restarts at each boot. */
  get lastChange(): number {
    return this.#last;
  }

  get(key: string): KvEntry | undefined {
    return this.#entries.get(key)?.entry;
  }

  put(entry: KvEntry): void {
    this.#last += 1;
    this.#entries.delete(entry.key);
    this.#entries.set(entry.key, { entry, change: this.#last });
  }

  /** Returns the keys whose last change has a number above `change`, oldest first. */
  changedAfter(change: number): string[] {
    return [...this.#entries.values()].filter((one) => one.change > change).map(({ entry }) => entry.key);
  }

  /** Returns the entries whose last change has a number of at most `change`. */
  unchangedSince(change: number): KvEntry[] {
    return [...this.#entries.values()].filter((one) => one.change <= change).map(({ entry }) => entry);
  }

  /** Returns the keys that start with `prefix`, sorted. */
  keys(prefix: string): string[] {
    // Keys are never removed, so the cached list is stale only if it is shorter than the map.
    if (this.#sortedKeys.length < this.#entries.size)
      this.#sortedKeys = [...this.#entries.keys()].sort((a, b) => (a < b ? -1 : 1));
    return this.#sortedKeys.filter((key) => key.startsWith(prefix));
  }

  entries(): KvEntry[] {
    return [...this.#entries.values()].map(({ entry }) => entry);
  }
}
