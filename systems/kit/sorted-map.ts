/**
 * A map in the order of its keys. Each search starts where the previous one ended, so ascending keys take constant time
 * and stay within the processor's cache, which those of a large hash table do not.
 */
import type { Bytes } from "./byte-string.ts";

/** An insertion moves at most this many entries. */
const LEAF_ENTRIES_MAX = 256;

type Leaf<Value> = { readonly keys: Bytes[]; readonly values: Value[] };

export class SortedMap<Value> {
  /** In order. A leaf is empty only if it is the only one. */
  readonly #leaves: Leaf<Value>[] = [{ keys: [], values: [] }];
  /** Between each leaf and the next: at or above all keys of the one, and below those of the other. */
  readonly #bounds: Bytes[] = [];
  /** The leaf of the latest search, and the number of smaller keys in it. */
  #at = 0;
  #place = 0;

  get(key: Bytes): Value | undefined {
    return this.#seek(key) ? this.#leaves[this.#at]!.values[this.#place] : undefined;
  }

  /** Returns the value that it replaces. */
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

  /** Returns the value that it removes. */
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

  /** From `start` to below `end` (null: no bound), until `visit` returns false. It must not add or delete keys. */
  scan(
    start: Bytes,
    end: Bytes | null,
    visit: (value: Value, key: Bytes) => unknown,
    isBackward: boolean = false,
  ): void {
    const leaves = this.#leaves;
    // U+0100 is in no byte string.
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

  /** A copy. */
  keys(): Bytes[] {
    return this.#leaves.flatMap(({ keys }) => keys);
  }

  /** Returns whether the map has the key. */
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

/** Near the ends of an array, these two avoid the cost of calling `splice`. */
function insert<T>(items: T[], place: number, item: T): void {
  if (items.length - place > 8) items.splice(place, 0, item);
  else for (let i = items.push(item) - 1; i >= place; i--) items[i] = i > place ? items[i - 1]! : item;
}

function remove<T>(items: T[], place: number): T {
  return place === 0 ? items.shift()! : items.splice(place, 1)[0]!;
}
