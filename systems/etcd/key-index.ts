/**
 * The index of the store: for each key its revisions, oldest first, with what is needed to decide without reading a
 * record. Values are in the engine.
 */
import { type Bytes, detached, FROM_KEY } from "./bytes.ts";
import { SortedKeys } from "./sorted-keys.ts";

/** A transaction has one main revision; the sub-revision counts its writes. */
export type Revision = { readonly main: number; readonly sub: number };

/** A key from one write to the next. */
export type KeyState = Revision & {
  /** The revision that created the key, 0 for a deletion. */
  readonly created: number;
  /** Writes since it was created, 0 for a deletion. */
  readonly version: number;
  /** Of its event in the engine. */
  readonly bytes: number;
};

/** A range of keys as requests name it: one key, all in [key, range_end), or with "\0" all from the key on. */
export type KeyRange = { readonly key: Bytes; readonly range_end: Bytes };

export function isInRange(key: Bytes, range: KeyRange): boolean {
  if (range.range_end === "") return key === range.key;
  return key >= range.key && (range.range_end === FROM_KEY || key < range.range_end);
}

export class KeyIndex {
  // Invariant: no list is empty, and revisions ascend in each.
  readonly #states: Map<Bytes, KeyState[]> = new Map();
  // Invariant: the keys of #states.
  readonly #keys: SortedKeys = new SortedKeys();

  /** As of a main revision, which must not be compacted; null where the key is absent. */
  at(key: Bytes, main: number): KeyState | null {
    const states = this.#states.get(key);
    if (states === undefined) return null;
    let i = states.length - 1;
    while (i >= 0 && states[i]!.main > main) i -= 1;
    const state = states[i];
    return state === undefined || state.version === 0 ? null : state;
  }

  /** All keys of the range that are there as of a main revision, in order. */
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

  /** Present or not, in order. */
  keysFrom(from: Bytes, limit: number): readonly Bytes[] {
    return this.#keys.between(from, null, limit);
  }

  /**
   * Forgets what no read of these keys at `main` or later can see, and returns it.
   *
   * A deletion at `main` itself stays: a watch may begin there, and has to be told (etcd-io/etcd#18089).
   */
  compact(main: number, keys: readonly Bytes[]): readonly KeyState[] {
    const removed: KeyState[] = [];
    for (const key of keys) {
      const states = this.#states.get(key)!; // #keys has no others
      let keep = 0;
      while (keep + 1 < states.length && states[keep + 1]!.main <= main) keep += 1;
      const oldest = states[keep]!; // no list is empty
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
