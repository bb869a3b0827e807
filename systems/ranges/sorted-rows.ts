/** The in-memory rows of one range, sorted by key, and the view of them that each service gets. */
import type { Bytes } from "../kit/byte-string.ts";
import { SortedMap } from "../kit/sorted-map.ts";
import { contains, type Span, wholeKey, wholeSpan } from "./keys.ts";
import type { Rows } from "./service.ts";

/**
 * A row with its key, which includes the service's prefix byte. `bytes` is the size of the key plus the encoded row.
 */
export type Item = { readonly key: Bytes; readonly row: unknown; readonly bytes: number };

export type Visit = (item: Item) => boolean | undefined;

/** The rows of a range, in memory or in an engine. */
export type RowTable = Pick<SortedRows, "items" | "bytes" | "first" | "last" | "put" | "delete" | "scan" | "cut"> & {
  get(key: Bytes): unknown;
  append(right: RowTable): void;
  /**
   * Loads the rows of `count` ascending keys ahead of their use. Only a table in the storage engine has this method and
   * `scanPending`.
   */
  prefetch?(count: number, keyAt: (at: number) => Bytes): void;
  scanPending?(span: Span, visit: Visit): void;
  /**
   * An in-memory copy of the rows, if there is one. A monitor can read it without affecting the node's cache or disk.
   */
  readonly copy?: SortedRows;
};

/**
 * Returns, by binary search, the number of leading items for which `isBefore` is true. It must be false for all later
 * items.
 */
export function countBefore<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

export const ALL_KEYS: Span = { start: "", end: null };

export class SortedRows {
  readonly #items = new SortedMap<Item>();
  #bytes = 0;

  constructor(items: readonly Item[]) {
    for (const item of items) this.put(item);
  }

  /** All rows in key order, as a new array. */
  get items(): readonly Item[] {
    const items: Item[] = [];
    this.#items.scan("", null, (item) => items.push(item));
    return items;
  }
  get bytes(): number {
    return this.#bytes;
  }
  get first(): Bytes | undefined {
    return firstIn(this, ALL_KEYS, false)?.key;
  }
  get last(): Bytes | undefined {
    return firstIn(this, ALL_KEYS, true)?.key;
  }

  get(key: Bytes): unknown {
    return this.itemOf(key)?.row;
  }

  itemOf(key: Bytes): Item | undefined {
    return this.#items.get(key);
  }

  put(item: Item): void {
    this.#bytes += item.bytes - (this.#items.set(item.key, item)?.bytes ?? 0);
  }

  delete(key: Bytes): void {
    this.#bytes -= this.#items.delete(key)?.bytes ?? 0;
  }

  scan({ start, end }: Span, visit: Visit, isBackward: boolean): void {
    this.#items.scan(start, end, visit, isBackward);
  }

  /** Removes the rows at or after `key`, and returns them. */
  cut(key: Bytes): SortedRows {
    const right = this.items.filter((item) => item.key >= key);
    for (const item of right) this.delete(item.key);
    return new SortedRows(right);
  }

  /** Adds the rows of `right`, whose keys must all sort after this table's keys. */
  append(right: RowTable): void {
    for (const item of right.items) this.put(item);
  }
}

export function firstIn(rows: Pick<RowTable, "scan">, span: Span, isBackward: boolean): Item | undefined {
  let first: Item | undefined;
  const take = (item: Item): boolean => {
    first = item;
    return false;
  };
  rows.scan(span, take, isBackward);
  return first;
}

type Table = { readonly descriptor: Span; readonly rows: RowTable; readonly thresholds: Map<number, number> };
type Owner = { readonly prefix: number; readonly row: { size(row: unknown): number } };

export class ServiceRows implements Rows<unknown> {
  /** The keys that were written or deleted through this view, including the service's prefix byte. */
  readonly written: Bytes[] = [];
  readonly #table: Table;
  readonly #owner: Owner;

  constructor(table: Table, owner: Owner) {
    this.#table = table;
    this.#owner = owner;
  }

  get threshold(): number {
    return this.#table.thresholds.get(this.#owner.prefix) ?? 0;
  }

  raiseThreshold(threshold: number): void {
    if (threshold > this.threshold) this.#table.thresholds.set(this.#owner.prefix, threshold);
  }

  get(key: Bytes): unknown {
    return this.#table.rows.get(wholeKey(this.#owner.prefix, key));
  }

  prefetch(items: readonly (Bytes | { readonly key: Bytes })[]): void {
    this.#table.rows.prefetch?.(items.length, (at) => {
      const item = items[at]!;
      return wholeKey(this.#owner.prefix, typeof item === "string" ? item : item.key);
    });
  }

  scan(span: Span, visit: (key: Bytes, row: unknown) => boolean | undefined, isBackward: boolean = false): void {
    this.#table.rows.scan(wholeSpan(this.#owner.prefix, span), ({ key, row }) => visit(key.slice(1), row), isBackward);
  }

  scanPending(span: Span, visit: (key: Bytes, row: unknown) => boolean | undefined): void {
    const { rows } = this.#table;
    if (rows.scanPending === undefined) this.scan(span, visit);
    else rows.scanPending(wholeSpan(this.#owner.prefix, span), ({ key, row }) => visit(key.slice(1), row));
  }

  put(own: Bytes, row: unknown): void {
    const key = wholeKey(this.#owner.prefix, own);
    if (!contains(this.#table.descriptor, key)) throw new RangeError(`${JSON.stringify(key)} is outside the range.`);
    this.#table.rows.put({ key, row, bytes: key.length + this.#owner.row.size(row) });
    this.written.push(key);
  }

  delete(own: Bytes): void {
    const key = wholeKey(this.#owner.prefix, own);
    this.#table.rows.delete(key);
    this.written.push(key);
  }
}
