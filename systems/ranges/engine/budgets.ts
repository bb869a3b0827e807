/** The limits on what all replicas of a node keep in memory: decoded rows, and what they have not saved. */
import type { Timers } from "../../../sim/host.ts";
import type { Bytes } from "../../kit/byte-string.ts";
import type { Item } from "../sorted-rows.ts";

/** What the objects of a row or a log entry take. */
export const OVERHEAD_BYTES = 256;
/** A larger row counts as this. Otherwise a few huge rows that are in use would be written or read for each request. */
const ROW_BYTES_MAX = 1_048_576;

export function weightOf({ bytes }: Item): number {
  return Math.min(bytes, ROW_BYTES_MAX) + OVERHEAD_BYTES;
}

type Generation = Map<object, Map<Bytes, Item>>;

/** Two generations: when the young one has half of the budget, the old one is dropped. So a table that is gone ages out. */
export class RowCache {
  readonly #bytesMax: number;
  #young: Generation = new Map();
  #old: Generation = new Map();
  #youngBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get(table: object, key: Bytes): Item | undefined {
    const young = this.#young.get(table)?.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(table)?.get(key);
    if (old !== undefined) this.set(table, old);
    return old;
  }

  set(table: object, item: Item): void {
    const items = this.#young.get(table) ?? new Map<Bytes, Item>();
    if (items.size === 0) this.#young.set(table, items);
    items.set(item.key, item);
    this.#youngBytes += weightOf(item);
    if (2 * this.#youngBytes < this.#bytesMax) return;
    [this.#old, this.#young, this.#youngBytes] = [this.#young, new Map(), 0];
  }
}

/** The current items of the latest request with many keys. It reads them in order, so they need no hash table. */
export class Prefetched {
  #table: object | null = null;
  #items: Item[] = [];
  #at = 0;

  set(table: object | null, items: Item[]): void {
    [this.#table, this.#items, this.#at] = [table, items, 0];
  }

  has(table: object, first: Bytes, count: number): boolean {
    return this.#items.length === count && this.get(table, first) !== undefined;
  }

  /** Finds only the next item, the latest and the first. */
  get(table: object, key: Bytes): Item | undefined {
    if (table !== this.#table) return undefined;
    const items = this.#items;
    const next = (this.#at + 1) % items.length;
    if (items[next]!.key === key) this.#at = next;
    else if (items[this.#at]!.key !== key) return items[0]!.key === key ? items[(this.#at = 0)] : undefined;
    return items[this.#at];
  }

  /** Must follow every change of a row. Returns whether `old` is the latest item. */
  replace(table: object, old: Item, item: Item): boolean {
    if (table !== this.#table) return false;
    const isLatest = this.#items[this.#at] === old;
    if (isLatest) this.#items[this.#at] = item;
    else this.set(null, []);
    return isLatest;
  }
}

export type Saver = { requestSave(): void };

export class Unsaved {
  readonly #timers: Timers;
  readonly #bytesMax: number;
  readonly #bytes: Map<Saver, number> = new Map();
  #total = 0;
  #isDue = false;

  constructor(timers: Timers, bytesMax: number) {
    this.#timers = timers;
    this.#bytesMax = bytesMax;
  }

  /** Records what a replica holds now. It is called from `apply`, so saves are requested in a later event. */
  set(saver: Saver, bytes: number): void {
    this.#total += bytes - (this.#bytes.get(saver) ?? 0);
    if (bytes === 0) this.#bytes.delete(saver);
    else this.#bytes.set(saver, bytes);
    if (this.#total <= this.#bytesMax || this.#isDue) return;
    this.#isDue = true;
    this.#timers.after(0, () => this.#saveLargest());
  }

  #saveLargest(): void {
    this.#isDue = false;
    let excess = this.#total - this.#bytesMax;
    for (const [saver, bytes] of [...this.#bytes].sort((a, b) => b[1] - a[1])) {
      if (excess <= 0) return;
      excess -= bytes;
      saver.requestSave();
    }
  }
}
