/**
 * A map that is sorted by its byte-string keys. Each search starts where the previous search ended, so access in
 * ascending order takes constant time and, unlike a large hash table, stays in the CPU cache.
 */
import type { Bytes } from "./byte-string.ts";

/** Maximum number of entries in a leaf, which also limits how many entries an insertion moves. */
const LEAF_ENTRIES_MAX = 256;

type Leaf<Value> = { readonly keys: Bytes[]; readonly values: Value[] };

export class SortedMap<Value> {
  /** The leaves, in key order. A leaf is empty only if the whole map is. */
  readonly #leaves: Leaf<Value>[] = [{ keys: [], values: [] }];
  /**
   * The separators between leaves. `#bounds[i]` is at least every key of leaf i, and less than every key of leaf i + 1.
   */
  readonly #bounds: Bytes[] = [];
  /**
   * The index of the leaf in which the latest search ended. `#place` is the number of keys in that leaf below the
   * searched key.
   */
  #at = 0;
  #place = 0;

  get(key: Bytes): Value | undefined {
    return this.#seek(key) ? this.#leaves[this.#at]!.values[this.#place] : undefined;
  }

  /** Sets the value of a key. Returns the previous value, or undefined if the key is new. */
  set(key: Bytes, value: Value): Value | undefined {
    const isFound = this.#seek(key);
    const { keys, values } = this.#leaves[this.#at]!;
    const place = this.#place;
    const old = isFound ? values[place] : undefined;
    if (!isFound) {
      insert(keys, place, key);
      insert(values, place, value);
    } else values[place] = value;
    if (keys.length > LEAF_ENTRIES_MAX) {
      const half = LEAF_ENTRIES_MAX / 2;
      const left = { keys: keys.splice(0, half), values: values.splice(0, half) };
      this.#leaves.splice(this.#at, 0, left);
      this.#bounds.splice(this.#at, 0, left.keys[half - 1]!);
    }
    return old;
  }

  /** Removes a key. Returns its value, or undefined if it was absent. */
  delete(key: Bytes): Value | undefined {
    if (!this.#seek(key)) return undefined;
    const { keys, values } = this.#leaves[this.#at]!;
    remove(keys, this.#place);
    if (keys.length === 0 && this.#bounds.length > 0) {
      this.#leaves.splice(this.#at, 1);
      this.#at = Math.max(0, this.#at - 1);
      this.#bounds.splice(this.#at, 1);
    }
    return remove(values, this.#place);
  }

  /**
   * Visits the keys from `start` up to but excluding `end` (null means no limit), until `visit` returns false. `visit`
   * must not add or delete keys.
   */
  scan(
    start: Bytes,
    end: Bytes | null,
    visit: (value: Value, key: Bytes) => unknown,
    isBackward: boolean = false,
  ): void {
    const leaves = this.#leaves;
    // U+0100 sorts after every byte string, so it stands for an unlimited `end`.
    this.#seek(isBackward ? (end ?? "\u0100") : start);
    const first = this.#at;
    const place = this.#place;
    const step = isBackward ? -1 : 1;
    for (let at = first; at >= 0 && at < leaves.length; at += step) {
      const { keys, values } = leaves[at]!;
      const from = at === first ? place : isBackward ? keys.length : 0;
      for (let i = isBackward ? from - 1 : from; i >= 0 && i < keys.length; i += step) {
        const isBeyond = isBackward ? keys[i]! < start : end !== null && keys[i]! >= end;
        if (isBeyond || visit(values[i]!, keys[i]!) === false) return;
      }
    }
  }

  /** Returns a new array with all keys in order. */
  keys(): Bytes[] {
    return this.#leaves.flatMap(({ keys }) => keys);
  }

  /** Moves the search position to `key`, or to where it would be inserted. Returns true if the map has the key. */
  #seek(key: Bytes): boolean {
    const bounds = this.#bounds;
    let { keys } = this.#leaves[this.#at]!;
    let place = Math.min(this.#place, keys.length);
    const isAbove = place < keys.length && keys[place]! < key;
    if (isAbove) place += 1;
    this.#place = place;
    if (place < keys.length && keys[place] === key) return true;
    const low = place > 0 ? keys[place - 1]! : this.#at > 0 ? bounds[this.#at - 1]! : null;
    const high = place < keys.length ? keys[place]! : this.#at < bounds.length ? bounds[this.#at]! : null;
    if ((isAbove || low === null || low < key) && (high === null || key < high)) return false;
    this.#at = countBelow(bounds, key);
    keys = this.#leaves[this.#at]!.keys;
    this.#place = countBelow(keys, key);
    return this.#place < keys.length && keys[this.#place] === key;
  }
}

function countBelow(keys: readonly Bytes[], key: Bytes): number {
  let low = 0;
  for (let high = keys.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Inserts an item at `place`. Near the end of the array, a loop is faster than `splice`. */
function insert<T>(items: T[], place: number, item: T): void {
  if (items.length - place > 8) items.splice(place, 0, item);
  else for (let i = items.push(item) - 1; i >= place; i--) items[i] = i > place ? items[i - 1]! : item;
}

function remove<T>(items: T[], place: number): T {
  return place === 0 ? items.shift()! : items.splice(place, 1)[0]!;
}
