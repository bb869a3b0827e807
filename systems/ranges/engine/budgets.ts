/** Memory budgets shared by all replicas of a node: for cached and prefetched rows, and for unsaved changes. */
import type { Timers } from "../../../sim/host.ts";
import type { Bytes } from "../../kit/byte-string.ts";
import type { Item } from "../sorted-rows.ts";

/** Estimated memory overhead of the JavaScript objects for one row or log entry. */
export const OVERHEAD_BYTES = 256;
/**
 * Maximum size that one row counts against a memory budget. Without this cap, a few huge rows in use would force a save
 * or a cache miss on every request.
 */
const ROW_BYTES_MAX = 1_048_576;

export function weightOf({ bytes }: Item): number {
  return Math.min(bytes, ROW_BYTES_MAX) + OVERHEAD_BYTES;
}

type Generation = Map<object, Map<Bytes, Item>>;

/**
 * A cache of decoded rows in two generations. When the young generation reaches half of the budget, it replaces the old
 * generation. The rows of a table that no longer exists thus age out.
 */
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

/**
 * The rows prefetched for the latest request with many keys. That request reads them in order, so an array suffices.
 */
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

  /**
   * Returns the prefetched row for `key` only if it is the next, the most recently read, or the first of the prefetched
   * rows.
   */
  get(table: object, key: Bytes): Item | undefined {
    if (table !== this.#table) return undefined;
    const items = this.#items;
    const next = (this.#at + 1) % items.length;
    if (items[next]!.key === key) this.#at = next;
    else if (items[this.#at]!.key !== key) return items[0]!.key === key ? items[(this.#at = 0)] : undefined;
    return items[this.#at];
  }

  /**
   * Must be called for every change of a row. If `old` is the most recently read prefetched row, it replaces that row
   * and returns true. Otherwise it discards the table's prefetched rows.
   */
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

  /**
   * Records a replica's current unsaved bytes. If the total exceeds the budget, it requests saves from the largest
   * replicas in a later event, because it is called while a command is being applied.
   */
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
