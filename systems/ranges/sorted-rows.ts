/** The rows of one range in the order of their whole keys, and the view that one service has of them. */
import type { Bytes } from "../kit/byte-string.ts";
import { contains, type Span, wholeKey, wholeSpan } from "./keys.ts";
import type { Rows } from "./service.ts";

/** `bytes` is the size of the key and the encoded row. */
export type Item = { readonly key: Bytes; readonly row: unknown; readonly bytes: number };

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

export class SortedRows {
  #items: Item[];
  #bytes: number;

  /** The keys must ascend. */
  constructor(items: readonly Item[]) {
    this.#items = [...items];
    this.#bytes = items.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get items(): readonly Item[] {
    return this.#items;
  }
  get bytes(): number {
    return this.#bytes;
  }

  get(key: Bytes): unknown {
    const item = this.#items[this.#placeOf(key)];
    return item?.key === key ? item.row : undefined;
  }

  put(item: Item): void {
    const place = this.#placeOf(item.key);
    const old = this.#items[place];
    this.#bytes += item.bytes;
    if (old?.key === item.key) {
      this.#bytes -= old.bytes;
      this.#items[place] = item;
    } else this.#items.splice(place, 0, item);
  }

  delete(key: Bytes): void {
    const place = this.#placeOf(key);
    if (this.#items[place]?.key === key) this.#bytes -= this.#items.splice(place, 1)[0]!.bytes;
  }

  scan({ start, end }: Span, visit: (item: Item) => boolean | undefined, isBackward: boolean): void {
    const first = this.#placeOf(start);
    const count = (end === null ? this.#items.length : this.#placeOf(end)) - first;
    for (let i = 0; i < count; i++) if (visit(this.#items[first + (isBackward ? count - 1 - i : i)]!) === false) return;
  }

  /** Removes the rows from a key on, and returns them. */
  cut(key: Bytes): SortedRows {
    const right = new SortedRows(this.#items.splice(this.#placeOf(key)));
    this.#bytes -= right.bytes;
    return right;
  }

  /** Adds rows whose keys are above all of these. */
  append(right: SortedRows): void {
    this.#items = this.#items.concat(right.items);
    this.#bytes += right.bytes;
  }

  #placeOf(key: Bytes): number {
    return countBefore(this.#items, (item) => item.key < key);
  }
}

type Table = { readonly descriptor: Span; readonly rows: SortedRows; readonly thresholds: Map<number, number> };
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
