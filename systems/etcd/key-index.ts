/**
 * The store's in-memory index. For each key it lists the revisions, oldest first, with enough metadata to avoid reading
 * most records. The values are in the engine.
 */
import { type Bytes, detached, FROM_KEY } from "./bytes.ts";
import { SortedKeys } from "./sorted-keys.ts";

/** Identifies one write. All writes of a transaction share the `main` revision, and `sub` numbers them from 0. */
export type Revision = { readonly main: number; readonly sub: number };

/** The state of a key from one write until the next. */
export type KeyState = Revision & {
  /** The revision that created the key, 0 for a deletion. */
  readonly created: number;
  /** The number of writes since the key was created, or 0 for a deletion. */
  readonly version: number;
  /** The size of this write's encoded event in the engine. */
  readonly bytes: number;
};

/**
 * A key range as in etcd's requests: [key, range_end). An empty `range_end` means only `key`, and "\0" means all keys
 * from `key` on.
 */
export type KeyRange = { readonly key: Bytes; readonly range_end: Bytes };

export function isInRange(key: Bytes, range: KeyRange): boolean {
  if (range.range_end === "") return key === range.key;
  return key >= range.key && (range.range_end === FROM_KEY || key < range.range_end);
}

export class KeyIndex {
  // The states of each key. Invariant: no list is empty, and each is in ascending order of revision.
  readonly #states: Map<Bytes, KeyState[]> = new Map();
  // Invariant: contains exactly the keys of #states, in sorted order.
  readonly #keys: SortedKeys = new SortedKeys();

  /**
   * Returns the key's state at the revision `main`, or null if the key does not exist then. That revision must not be
   * compacted.
   */
  at(key: Bytes, main: number): KeyState | null {
    const states = this.#states.get(key);
    if (states === undefined) return null;
    let i = states.length - 1;
    while (i >= 0 && states[i]!.main > main) i -= 1;
    const state = states[i];
    return state === undefined || state.version === 0 ? null : state;
  }

  /** Returns the keys of the range that exist at the revision `main`, with their states, in key order. */
  range(range: KeyRange, main: number): readonly (readonly [Bytes, KeyState])[] {
    const found: (readonly [Bytes, KeyState])[] = [];
    for (const key of this.#keysIn(range)) {
      const state = this.at(key, main);
      if (state !== null) found.push([key, state]);
    }
    return found;
  }

  add(key: Bytes, state: KeyState): void {
    const states = this.#states.get(key);
    if (states === undefined) {
      const kept = detached(key);
      this.#states.set(kept, [state]);
      this.#keys.add(kept);
    } else states.push(state);
  }

  /** Returns up to `limit` indexed keys in order, starting at `from`. Includes deleted keys. */
  keysFrom(from: Bytes, limit: number): readonly Bytes[] {
    return this.#keys.between(from, null, limit);
  }

  /**
   * Removes and returns the states of these keys that no read at revision `main` or later can see.
   *
   * A deletion at `main` itself is kept, because a watch may start at that revision and must receive it
   * (etcd-io/etcd#18089).
   */
  compact(main: number, keys: readonly Bytes[]): readonly KeyState[] {
    const removed: KeyState[] = [];
    for (const key of keys) {
      const states = this.#states.get(key)!; // the caller passes only indexed keys
      let keep = 0;
      while (keep + 1 < states.length && states[keep + 1]!.main <= main) keep += 1;
      const oldest = states[keep]!; // every indexed key has at least one state
      if (oldest.version === 0 && oldest.main < main) keep += 1;
      for (const state of states.splice(0, keep)) removed.push(state);
      if (states.length > 0) continue;
      this.#states.delete(key);
      this.#keys.delete(key);
    }
    return removed;
  }

  clear(): void {
    this.#states.clear();
    this.#keys.clear();
  }

  #keysIn({ key, range_end: end }: KeyRange): readonly Bytes[] {
    if (end === "") return this.#states.has(key) ? [key] : [];
    return end === FROM_KEY ? this.#keys.from(key) : this.#keys.between(key, end);
  }
}
