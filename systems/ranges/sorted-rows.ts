/** The rows of one range in the order of their whole keys, and the view that one service has of them. */
import type { Bytes } from "../kit/byte-string.ts";
import { contains, type Span, wholeKey, wholeSpan } from "./keys.ts";
import type { Rows } from "./service.ts";

/** `bytes` is the size of the key and the encoded row. */
export type Item = { readonly key: Bytes; readonly row: unknown; readonly bytes: number };

export type Visit = (item: Item) => boolean | undefined;

/** The rows of a range, in memory or in an engine. */
export type RowTable = Pick<SortedRows, "items" | "bytes" | "first" | "last" | "put" | "delete" | "scan" | "cut"> & {
  get(key: Bytes): unknown;
  append(right: RowTable): void;
  /** Only rows in an engine have it. */
  scanPending?(span: Span, visit: Visit): void;
  /** The same rows in memory, which a monitor can read without an effect on the node. */
  readonly copy?: SortedRows;
};

/** The number of items before the first for which `isBefore` is false. It must hold for a prefix of them. */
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

/** An insertion moves at most this many items. */
const LEAF_ITEMS_MAX = 256;

export class SortedRows {
  /** In order, and none is empty. */
  #leaves: Item[][] = [];
  /** Between each leaf and the next: above all keys of the one, and at or below those of the other. */
  #bounds: Bytes[] = [];
  #bytes = 0;
  #recent = 0;

  /** The keys must ascend. */
  constructor(items: readonly Item[]) {
    this.#fill(items);
  }

  /** A copy. */
  get items(): readonly Item[] {
    const items: Item[] = [];
    for (const leaf of this.#leaves) items.push(...leaf);
    return items;
  }
  get bytes(): number {
    return this.#bytes;
  }
  get first(): Bytes | undefined {
    return this.#leaves[0]?.[0]?.key;
  }
  get last(): Bytes | undefined {
    return this.#leaves.at(-1)?.at(-1)?.key;
  }

  get(key: Bytes): unknown {
    return this.itemOf(key)?.row;
  }

  itemOf(key: Bytes): Item | undefined {
    const leaf = this.#leaves[this.#leafOf(key)];
    const item = leaf?.[placeOf(leaf, key)];
    return item?.key === key ? item : undefined;
  }

  put(item: Item): void {
    const at = this.#leafOf(item.key);
    this.#leaves[at] ??= [];
    const leaf = this.#leaves[at];
    const place = placeOf(leaf, item.key);
    const old = leaf[place];
    this.#bytes += item.bytes;
    if (old?.key === item.key) {
      this.#bytes -= old.bytes;
      leaf[place] = item;
    } else leaf.splice(place, 0, item);
    if (leaf.length <= LEAF_ITEMS_MAX) return;
    const right = leaf.splice(LEAF_ITEMS_MAX / 2);
    this.#leaves.splice(at + 1, 0, right);
    this.#bounds.splice(at, 0, right[0]!.key);
  }

  delete(key: Bytes): void {
    const at = this.#leafOf(key);
    const leaf = this.#leaves[at] ?? [];
    const place = placeOf(leaf, key);
    if (leaf[place]?.key !== key) return;
    this.#bytes -= leaf.splice(place, 1)[0]!.bytes;
    if (leaf.length > 0) return;
    this.#leaves.splice(at, 1);
    this.#bounds.splice(Math.max(0, at - 1), 1);
  }

  scan({ start, end }: Span, visit: Visit, isBackward: boolean): void {
    const leaves = this.#leaves;
    const from = isBackward ? end : start;
    const first = from === null ? leaves.length - 1 : this.#leafOf(from);
    const step = isBackward ? -1 : 1;
    for (let at = first; at >= 0 && at < leaves.length; at += step) {
      const leaf = leaves[at]!;
      const place = at === first && from !== null ? placeOf(leaf, from) : isBackward ? leaf.length : 0;
      for (let i = isBackward ? place - 1 : place; i >= 0 && i < leaf.length; i += step) {
        const item = leaf[i]!;
        const isBeyond = isBackward ? item.key < start : end !== null && item.key >= end;
        if (isBeyond || visit(item) === false) return;
      }
    }
  }

  /** Removes the rows from a key on, and returns them. */
  cut(key: Bytes): SortedRows {
    const { items } = this;
    const place = placeOf(items, key);
    this.#fill(items.slice(0, place));
    return new SortedRows(items.slice(place));
  }

  /** Adds rows whose keys are above all of these. */
  append(right: RowTable): void {
    this.#fill(this.items.concat(right.items));
  }

  #fill(items: readonly Item[]): void {
    this.#leaves = [];
    for (let at = 0; at < items.length; at += LEAF_ITEMS_MAX) this.#leaves.push(items.slice(at, at + LEAF_ITEMS_MAX));
    this.#bounds = this.#leaves.slice(1).map((leaf) => leaf[0]!.key);
    this.#bytes = items.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** The leaf in which a key belongs. */
  #leafOf(key: Bytes): number {
    const bounds = this.#bounds;
    const recent = this.#recent;
    // Most calls are for the key of the call before, or for one near it.
    const isAbove = recent === 0 || (recent <= bounds.length && bounds[recent - 1]! <= key);
    if (!isAbove || (recent < bounds.length && key >= bounds[recent]!)) {
      let low = 0;
      for (let high = bounds.length; low < high; ) {
        const middle = (low + high) >>> 1;
        if (bounds[middle]! <= key) low = middle + 1;
        else high = middle;
      }
      this.#recent = low;
    }
    return this.#recent;
  }
}

/** As `countBefore`, without the calls of a callback. */
function placeOf(items: readonly Item[], key: Bytes): number {
  let low = 0;
  for (let high = items.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if (items[middle]!.key < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

type Table = { readonly descriptor: Span; readonly rows: RowTable; readonly thresholds: Map<number, number> };
type Owner = { readonly prefix: number; readonly row: { size(row: unknown): number } };

export class ServiceRows implements Rows<unknown> {
  /** The whole keys that were put or deleted through this view. */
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
