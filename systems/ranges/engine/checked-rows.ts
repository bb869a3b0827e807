/**
 * The row table used with the engine option `isChecked`. It compares every read from the storage engine with a copy of
 * the rows in memory.
 */
import type { Host } from "../../../sim/host.ts";
import { type Bytes, bytesOfArray } from "../../kit/byte-string.ts";
import { encode } from "../../kit/shape.ts";
import { breakInvariant } from "../invariants.ts";
import type { Span } from "../keys.ts";
import { ALL_KEYS, type Item, type RowTable, SortedRows, type Visit } from "../sorted-rows.ts";
import type { Services } from "../state.ts";
import { isPending, type StoredRows } from "./stored-rows.ts";

export class CheckedRows implements RowTable {
  readonly copy: SortedRows;
  readonly #host: Host;
  readonly #services: Services;
  readonly #stored: StoredRows;

  constructor(host: Host, services: Services, stored: StoredRows) {
    this.#host = host;
    this.#services = services;
    this.#stored = stored;
    const { items } = stored;
    this.copy = new SortedRows(items);
    this.#require(items.length === stored.count && this.copy.bytes === stored.bytes, "its size");
  }

  get items(): readonly Item[] {
    const items: Item[] = [];
    this.scan(ALL_KEYS, (item) => void items.push(item), false);
    return items;
  }
  get bytes(): number {
    return this.#stored.bytes;
  }
  get first(): Bytes | undefined {
    return this.#stored.first;
  }
  get last(): Bytes | undefined {
    return this.#stored.last;
  }

  get(key: Bytes): unknown {
    const row = this.#stored.get(key);
    this.#require(this.#isSame(key, row, this.copy.get(key)), "a row");
    return row;
  }

  prefetch(count: number, keyAt: (at: number) => Bytes): void {
    this.#stored.prefetch(count, keyAt);
  }

  put(item: Item): void {
    this.#stored.put(item);
    this.copy.put(item);
    this.#require(this.copy.bytes === this.#stored.bytes, "its size");
  }

  delete(key: Bytes): void {
    this.#stored.delete(key);
    this.copy.delete(key);
  }

  scan(span: Span, visit: Visit, isBackward: boolean): void {
    this.#compare(
      this.#keysIn(span, isBackward, () => true),
      visit,
      (each) => this.#stored.scan(span, each, isBackward),
    );
  }

  scanPending(span: Span, visit: Visit): void {
    const keys = this.#keysIn(span, false, (item) => isPending(this.#services, item));
    this.#compare(keys, visit, (each) => this.#stored.scanPending(span, each));
  }

  cut(key: Bytes): SortedRows {
    const right = this.#stored.cut(key);
    this.#require(right.bytes === this.copy.cut(key).bytes, "a split");
    return right;
  }

  append(right: RowTable): void {
    this.#stored.append(right);
    this.copy.append(right);
  }

  #keysIn(span: Span, isBackward: boolean, isWanted: (item: Item) => boolean): Bytes[] {
    const keys: Bytes[] = [];
    this.copy.scan(span, (item) => void (isWanted(item) && keys.push(item.key)), isBackward);
    return keys;
  }

  #compare(keys: readonly Bytes[], visit: Visit, scan: (each: Visit) => void): void {
    let count = 0;
    let isWhole = true;
    scan((item) => {
      this.#require(item.key === keys[count++] && this.#isSame(item.key, item.row, this.copy.get(item.key)), "a scan");
      isWhole = visit(item) !== false;
      return isWhole;
    });
    this.#require(!isWhole || count === keys.length, "the end of a scan");
  }

  #isSame(key: Bytes, a: unknown, b: unknown): boolean {
    if (a === b || a === undefined || b === undefined) return a === b;
    const { row } = this.#services.get(key.charCodeAt(0))!;
    return bytesOfArray(encode(row, a)) === bytesOfArray(encode(row, b));
  }

  #require(holds: boolean, what: string): void {
    if (!holds) breakInvariant(this.#host, `Range ${this.#stored.space.range}: the engine is wrong about ${what}.`);
  }
}
