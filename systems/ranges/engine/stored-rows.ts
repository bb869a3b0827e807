/** The rows of a range in the engine. Changes stay in memory until they are saved, and a miss blocks on the disk. */
import type { Bytes } from "../../kit/byte-string.ts";
import { ByteWriter } from "../../kit/bytes.ts";
import { decode } from "../../kit/shape.ts";
import type { LsmWrite } from "../../lsm/types.ts";
import { RetryError } from "../errors.ts";
import type { Span } from "../keys.ts";
import { type Item, type RowTable, SortedRows, type Visit } from "../sorted-rows.ts";
import type { Services } from "../state.ts";
import { weightOf } from "./budgets.ts";
import type { Engine } from "./engine.ts";
import { endOf, NO_VALUE, PENDING, prefixOf, ROWS, SPACE_BYTES, type Space, wholeKeyOf } from "./layout.ts";

/** An item without a row, and of no bytes, stands for an absent key. */
type Change = Item & {
  /** Whether the engine may have the key's row, and its pending mark, once the writes so far are done. */
  isStored: boolean;
  isMarked: boolean;
  isSaving: boolean;
};

export type Size = { readonly count: number; readonly bytes: number };

export const ALL_KEYS: Span = { start: "", end: null };

export class StoredRows implements RowTable {
  readonly space: Space;
  readonly #engine: Engine;
  readonly #services: Services;
  readonly #rowsPrefix: Bytes;
  /** Names these rows in the cache. That has what the engine holds, so a change hides it. */
  readonly #name: object = {};
  #changes: SortedRows = new SortedRows([]);
  #changeCount = 0;
  #count: number;
  #bytes: number;
  #unsavedBytes = 0;
  #isRetired = false;

  constructor(engine: Engine, services: Services, space: Space, { count, bytes }: Size) {
    this.space = space;
    this.#engine = engine;
    this.#services = services;
    this.#rowsPrefix = prefixOf(ROWS, space);
    this.#count = count;
    this.#bytes = bytes;
  }

  get items(): readonly Item[] {
    return this.#itemsIn(ALL_KEYS);
  }
  get count(): number {
    return this.#count;
  }
  get bytes(): number {
    return this.#bytes;
  }
  /** The memory of the changes that no save has taken. */
  get unsavedBytes(): number {
    return this.#unsavedBytes;
  }
  get first(): Bytes | undefined {
    return firstIn(this, ALL_KEYS, false)?.key;
  }
  get last(): Bytes | undefined {
    return firstIn(this, ALL_KEYS, true)?.key;
  }

  get(key: Bytes): unknown {
    return this.#itemOf(key).row;
  }

  put({ key, row, bytes }: Item): void {
    this.#change(key, row, bytes, this.#itemOf(key));
  }

  delete(key: Bytes): void {
    this.#change(key, undefined, 0, this.#itemOf(key));
  }

  scan(span: Span, visit: Visit, isBackward: boolean): void {
    if (span.end === `${span.start}\0`) {
      const item = this.#itemOf(span.start);
      if (item.row !== undefined) visit(item);
    } else this.#merge(ROWS, span, visit, isBackward);
  }

  scanPending(span: Span, visit: Visit): void {
    this.#merge(PENDING, span, (item) => !isPending(this.#services, item) || visit(item), false);
  }

  cut(key: Bytes): SortedRows {
    const items = this.#itemsIn({ start: key, end: null });
    for (const item of items) this.#change(item.key, undefined, 0, item);
    return new SortedRows(items);
  }

  append(right: RowTable): void {
    for (const item of right.items) this.put(item);
  }

  /** The engine is about to delete these rows. Work of an ended tenure may still read them, and gets RetryError. */
  retire(): void {
    this.#isRetired = true;
  }

  /** Writes the changes so far, atomically with `head`. They stay readable meanwhile. One save at a time. */
  async save(head: LsmWrite): Promise<void> {
    const saved = this.#changes.items as Change[];
    this.#unsavedBytes = 0;
    await this.#engine.write([...this.#take(saved), head], { sync: true });
    for (const { key, row, bytes } of saved) this.#engine.cache.set(this.#name, { key, row, bytes });
    this.#changes = new SortedRows((this.#changes.items as Change[]).filter(({ isSaving }) => !isSaving));
  }

  #take(changes: readonly Change[]): LsmWrite[] {
    // One buffer for all keys and values: an array for each would cost more than the rest of the save.
    const buffer = new Uint8Array(
      changes.reduce((sum, { key, bytes }) => sum + 2 * (SPACE_BYTES + key.length) + bytes, 0),
    );
    const writer = new ByteWriter(buffer);
    const keyOf = (prefix: Bytes, key: Bytes): Uint8Array => {
      writer.byteString(prefix);
      writer.byteString(key);
      return buffer.subarray(writer.length - SPACE_BYTES - key.length, writer.length);
    };
    const pendingPrefix = prefixOf(PENDING, this.space);
    const writes: LsmWrite[] = [];
    for (const change of changes) {
      const { key, row } = change;
      const isMarked = isPending(this.#services, change);
      if (isMarked !== change.isMarked)
        writes.push({ key: keyOf(pendingPrefix, key), value: isMarked ? NO_VALUE : null });
      const stored = keyOf(this.#rowsPrefix, key);
      const start = writer.length;
      if (row !== undefined) this.#services.get(key.charCodeAt(0))!.row.write(writer, row);
      writes.push({ key: stored, value: row === undefined ? null : buffer.subarray(start, writer.length) });
      change.isStored = true;
      change.isMarked = isMarked;
      change.isSaving = true;
    }
    return writes;
  }

  #checkReadable(): void {
    this.#engine.checkHealthy();
    if (this.#isRetired) throw new RetryError("The replica has been replaced or removed.");
  }

  #itemOf(key: Bytes): Item {
    const engine = this.#engine;
    this.#checkReadable();
    const change = this.#changes.itemOf(key);
    if (change !== undefined) return change;
    const cached = engine.cache.get(this.#name, key);
    if (cached !== undefined) return cached;
    const item = this.#decode(key, engine.get(this.#rowsPrefix + key));
    engine.cache.set(this.#name, item);
    return item;
  }

  #decode(key: Bytes, value: Uint8Array | undefined): Item {
    if (value === undefined) return { key, row: undefined, bytes: 0 };
    const service = this.#services.get(key.charCodeAt(0));
    if (service === undefined) throw new RangeError(`This node has no service ${key.charCodeAt(0)}.`);
    return { key, row: decode(service.row, value), bytes: key.length + value.length };
  }

  /** `old` is the key's present item. */
  #change(key: Bytes, row: unknown, bytes: number, old: Item | Change): void {
    const isChange = "isStored" in old;
    const isStored = isChange ? old.isStored : old.row !== undefined;
    const isMarked = isChange ? old.isMarked : isPending(this.#services, old);
    const change: Change = { key, row, bytes, isStored, isMarked, isSaving: false };
    this.#changeCount += 1;
    this.#count += Number(row !== undefined) - Number(old.row !== undefined);
    this.#bytes += bytes - old.bytes;
    if (isChange && !old.isSaving) this.#unsavedBytes -= weightOf(old);
    if (row === undefined && !isStored) this.#changes.delete(key);
    else {
      this.#changes.put(change);
      this.#unsavedBytes += weightOf(change);
    }
  }

  #itemsIn(span: Span): Item[] {
    const items: Item[] = [];
    this.#merge(ROWS, span, (item) => void items.push(item), false);
    return items;
  }

  /** Visits the changes and the engine's entries of one kind, in order. `visit` may replace rows. */
  #merge(kind: typeof ROWS | typeof PENDING, span: Span, visit: Visit, isBackward: boolean): void {
    this.#checkReadable();
    if (span.end !== null && span.end <= span.start) return;
    const prefix = prefixOf(kind, this.space);
    const end = span.end === null ? endOf(kind, this.space) : prefix + span.end;
    const next = this.#engine.scan({ start: prefix + span.start, end, isBackward });
    let entry = next();
    let stored = entry && wholeKeyOf(entry[0]);
    let change = firstIn(this.#changes, span, isBackward);
    while (change !== undefined || stored !== undefined) {
      const isChange =
        stored === undefined || (change !== undefined && (isBackward ? change.key >= stored : change.key <= stored));
      const item = isChange ? change! : kind === ROWS ? this.#decode(stored!, entry![1]) : this.#itemOf(stored!);
      const changeCount = this.#changeCount;
      if (item.row !== undefined && visit(item) === false) return;
      const { key } = item;
      if (isChange || changeCount !== this.#changeCount) {
        const rest = isBackward ? { start: span.start, end: key } : { start: `${key}\0`, end: span.end };
        change = firstIn(this.#changes, rest, isBackward);
      }
      if (key !== stored) continue;
      entry = next();
      stored = entry && wholeKeyOf(entry[0]);
    }
  }
}

export function isPending(services: Services, { key, row }: Item): boolean {
  return row !== undefined && services.get(key.charCodeAt(0))!.isPending?.(row) === true;
}

function firstIn(rows: Pick<RowTable, "scan">, span: Span, isBackward: boolean): Item | undefined {
  let first: Item | undefined;
  const take = (item: Item): boolean => {
    first = item;
    return false;
  };
  rows.scan(span, take, isBackward);
  return first;
}
