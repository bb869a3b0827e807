/**
 * The rows of a range in the storage engine. Changes stay in memory until they are saved, and a cache miss reads from
 * the disk synchronously.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import type { LsmWrite } from "../../lsm/types.ts";
import { RetryError } from "../errors.ts";
import type { Span } from "../keys.ts";
import { ALL_KEYS, firstIn, type Item, type RowTable, SortedRows, type Visit } from "../sorted-rows.ts";
import type { Services } from "../state.ts";
import { weightOf } from "./budgets.ts";
import type { Engine } from "./engine.ts";
import { endOf, NO_VALUE, PENDING, prefixOf, ROWS, SPACE_BYTES, type Space } from "./layout.ts";
import { RowCursor } from "./row-cursor.ts";

/** An unsaved change to one row. A deletion has an undefined `row` and 0 `bytes`. */
type Change = Item & {
  /**
   * True if the engine may hold a row for this key once all started writes finish. `isMarked` means the same for the
   * key's entry in the index of pending rows.
   */
  isStored: boolean;
  isMarked: boolean;
  isSaving: boolean;
  /** True if the change belongs to a request with many keys. Caching such rows would only evict more useful rows. */
  isBulk: boolean;
};

export type Size = { readonly count: number; readonly bytes: number };

/** Cost of a point lookup, in scan steps. A prefetch scans only as long as that is cheaper than looking up each key. */
const STEPS_PER_LOOKUP = 16;
const STEPS_PER_SEEK = 64;
const PREFETCHED_BYTES_MAX = 2_097_152;

export class StoredRows implements RowTable {
  readonly space: Space;
  readonly #engine: Engine;
  readonly #services: Services;
  readonly #rowsPrefix: Bytes;
  /**
   * The identity under which this table's rows are cached. The cache holds only saved rows, so unsaved changes take
   * precedence over it.
   */
  #name: object = {};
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
  /** Estimated memory of the changes made since the last save began. */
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

  prefetch(count: number, keyAt: (at: number) => Bytes): void {
    const { prefetched, settings } = this.#engine;
    if (count < settings.prefetchKeysMin || prefetched.has(this.space, keyAt(0), count)) return;
    const end = `${keyAt(count - 1)}\0`;
    const items: Item[] = [];
    let cursor = this.#open(ROWS, { start: keyAt(0), end }, false);
    for (
      let credit = 4 * STEPS_PER_SEEK, bytes = 0;
      items.length < count && credit > 0 && bytes < PREFETCHED_BYTES_MAX;
    ) {
      const key = keyAt(items.length);
      if (key >= end || (items.length > 0 && key <= items[items.length - 1]!.key)) return;
      for (let steps = 0; cursor.key !== null && cursor.key < key; credit--) {
        if (++steps < STEPS_PER_SEEK) cursor.advance(false);
        else cursor = this.#open(ROWS, { start: key, end }, false);
      }
      const item = cursor.key === key ? this.#itemAt(cursor) : absent(key);
      items.push(item);
      bytes += item.bytes;
      credit += STEPS_PER_LOOKUP;
    }
    prefetched.set(this.space, items);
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

  /**
   * Called before the engine deletes these rows. Later reads, by work left over from an ended lease period, throw
   * RetryError.
   */
  retire(): void {
    this.#isRetired = true;
  }

  /**
   * Writes all unsaved changes to the engine, atomically with the replica's header. The changes stay readable during
   * the write. Only one save may run at a time.
   */
  async save(head: LsmWrite): Promise<void> {
    const saved = this.#changes.items as Change[];
    this.#unsavedBytes = 0;
    await this.#engine.write([...this.#take(saved), head], { sync: true });
    const single = saved.filter(({ isBulk }) => !isBulk);
    const isBulk = 2 * single.length < saved.length;
    // A new cache identity invalidates all cached rows of this table, including those that the save has made stale.
    if (isBulk) this.#name = {};
    for (const { key, row, bytes } of isBulk ? single : saved) this.#engine.cache.set(this.#name, { key, row, bytes });
    this.#changes = new SortedRows((this.#changes.items as Change[]).filter(({ isSaving }) => !isSaving));
  }

  #take(changes: readonly Change[]): LsmWrite[] {
    // Use one buffer for all keys and values: allocating an array for each would cost more than the rest of the save.
    const buffer = new ArrayBuffer(
      changes.reduce((sum, { key, bytes }) => sum + 2 * (SPACE_BYTES + key.length) + bytes, 0),
    );
    const writer = new ByteWriter(new Uint8Array(buffer));
    const since = (start: number): Uint8Array => new Uint8Array(buffer, start, writer.length - start);
    const keyOf = (prefix: Bytes, key: Bytes): Uint8Array => {
      writer.byteString(prefix);
      writer.byteString(key);
      return since(writer.length - SPACE_BYTES - key.length);
    };
    const pendingPrefix = prefixOf(PENDING, this.space);
    // Collect the pending marks and the rows separately, because the LSM tree inserts ascending keys faster.
    const marks: LsmWrite[] = [];
    const writes: LsmWrite[] = [];
    for (const change of changes) {
      const { key, row } = change;
      const isMarked = isPending(this.#services, change);
      if (isMarked !== change.isMarked)
        marks.push({ key: keyOf(pendingPrefix, key), value: isMarked ? NO_VALUE : null });
      const stored = keyOf(this.#rowsPrefix, key);
      const start = writer.length;
      if (row !== undefined) this.#services.get(key.charCodeAt(0))!.row.write(writer, row);
      writes.push({ key: stored, value: row === undefined ? null : since(start) });
      change.isStored = true;
      change.isMarked = isMarked;
      change.isSaving = true;
    }
    return marks.concat(writes);
  }

  #checkReadable(): void {
    this.#engine.checkHealthy();
    if (this.#isRetired) throw new RetryError("The replica has been replaced or removed.");
  }

  #itemOf(key: Bytes): Item {
    const engine = this.#engine;
    this.#checkReadable();
    const known =
      engine.prefetched.get(this.space, key) ?? this.#changes.itemOf(key) ?? engine.cache.get(this.#name, key);
    if (known !== undefined) return known;
    const value = engine.get(this.#rowsPrefix + key);
    const item = value === undefined ? absent(key) : this.#decode(key, value, 0, value.length);
    engine.cache.set(this.#name, item);
    return item;
  }

  #itemAt({ key, change, run }: RowCursor): Item {
    return change ?? this.#decode(key!, run!.values, run!.valueStart, run!.valueEnd);
  }

  #decode(key: Bytes, bytes: Uint8Array, start: number, end: number): Item {
    const service = this.#services.get(key.charCodeAt(0));
    if (service === undefined) throw new RangeError(`This node has no service ${key.charCodeAt(0)}.`);
    const reader = new ByteReader(bytes, start, end);
    const row: unknown = service.row.read(reader);
    reader.end();
    return { key, row, bytes: key.length + end - start };
  }

  /**
   * Records an unsaved change to a key. `old` must be the key's current item, and an undefined `row` deletes the key.
   */
  #change(key: Bytes, row: unknown, bytes: number, old: Item | Change): void {
    const isChange = "isStored" in old;
    const isStored = isChange ? old.isStored : old.row !== undefined;
    const isMarked = isChange ? old.isMarked : isPending(this.#services, old);
    const change: Change = { key, row, bytes, isStored, isMarked, isSaving: false, isBulk: false };
    change.isBulk = this.#engine.prefetched.replace(this.space, old, change);
    this.#changeCount += 1;
    this.#count += Number(row !== undefined) - Number(old.row !== undefined);
    this.#bytes += bytes - old.bytes;
    if (isChange && !old.isSaving) this.#unsavedBytes -= weightOf(old);
    if (row === undefined && !isStored) {
      this.#changes.delete(key);
      // This deletion needs no save. It may remain among the prefetched rows, so mark it as not counted in the unsaved
      // bytes.
      change.isSaving = true;
    } else {
      this.#changes.put(change);
      this.#unsavedBytes += weightOf(change);
    }
  }

  #itemsIn(span: Span): Item[] {
    const items: Item[] = [];
    this.#merge(ROWS, span, (item) => void items.push(item), false);
    return items;
  }

  /**
   * Visits, in key order, the unsaved changes merged with the engine's rows or pending rows. `visit` may overwrite
   * rows.
   */
  #merge(kind: typeof ROWS | typeof PENDING, span: Span, visit: Visit, isBackward: boolean): void {
    if (span.end !== null && span.end <= span.start) return;
    for (const cursor = this.#open(kind, span, isBackward); cursor.key !== null; ) {
      const item = kind === ROWS ? this.#itemAt(cursor) : (cursor.change ?? this.#itemOf(cursor.key));
      const changeCount = this.#changeCount;
      if (item.row !== undefined && visit(item) === false) return;
      cursor.advance(changeCount !== this.#changeCount);
    }
  }

  #open(kind: typeof ROWS | typeof PENDING, span: Span, isBackward: boolean): RowCursor {
    this.#checkReadable();
    const prefix = prefixOf(kind, this.space);
    const end = span.end === null ? endOf(kind, this.space) : prefix + span.end;
    const scan = this.#engine.openScan({ start: prefix + span.start, end, isBackward });
    return new RowCursor(this.#engine, scan, this.#changes, span, isBackward);
  }
}

function absent(key: Bytes): Item {
  return { key, row: undefined, bytes: 0 };
}

export function isPending(services: Services, { key, row }: Item): boolean {
  return row !== undefined && services.get(key.charCodeAt(0))!.isPending?.(row) === true;
}
