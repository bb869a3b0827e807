/**
 * Supplies the entries of non-overlapping tables to a scan, one block at a time, starting at one end of a key range.
 */
import { copyRange } from "../../storage/slab.ts";
import { GrowableBuffer, NO_BYTES } from "../bytes.ts";
import { BlockReader } from "../table/block.ts";
import { SyncFiles } from "../table/sync-files.ts";
import type { Table, TableIndex } from "../table/table.ts";
import type { TableFiles } from "../table/table-files.ts";
import type { Run, Source, Span, Wait } from "./run.ts";

const READ_AHEAD_BYTES_MAX = 65_536;

export class TableSource implements Source {
  readonly #files: TableFiles | SyncFiles;
  /** The tables that remain to be read, in reverse order: the current table is last. */
  readonly #tables: Table[];
  readonly #span: Span;
  #index: TableIndex | null = null;
  /** The index of the next block to decode in the current table. */
  #block = 0;
  /**
   * True until the first block is decoded. Only that block can hold keys before the scan's range, which must be
   * skipped.
   */
  #isSeeking = true;
  /** The bytes last read from the current table: its blocks [#chunkFirst, #chunkEnd). */
  #chunk = NO_BYTES;
  #chunkFirst = 0;
  #chunkEnd = 0;
  /**
   * The minimum size of the next read, which doubles with each read. Of the asynchronous reads, only a scan's first is
   * cached, so that a long scan does not evict other blocks.
   */
  #readAheadBytes: number;
  readonly #cachedBlock = new GrowableBuffer();
  readonly #keys = new GrowableBuffer();
  readonly #reader = new BlockReader();

  /**
   * `tables` must be in ascending key order. `readsAll` starts with the maximum read-ahead, as a compaction needs. With
   * SyncFiles, `fill` never returns a promise.
   */
  constructor(files: TableFiles | SyncFiles, tables: readonly Table[], span: Span, readsAll: boolean) {
    this.#files = files;
    this.#tables = span.isReverse ? [...tables] : tables.toReversed();
    this.#span = span;
    this.#readAheadBytes = readsAll ? READ_AHEAD_BYTES_MAX : 0;
  }

  fill(run: Run): Wait {
    const wait = this.#fillOrLoad(run);
    return wait === null ? null : this.#fillAfter(wait, run);
  }

  async #fillAfter(first: Promise<void>, run: Run): Promise<void> {
    for (let wait: Wait = first; wait !== null; wait = this.#fillOrLoad(run)) await wait;
  }

  /**
   * Fills the run from memory and returns null, or starts the disk read that is needed first and returns its promise.
   */
  #fillOrLoad(run: Run): Wait {
    for (let table = this.#tables.at(-1); table !== undefined; table = this.#tables.at(-1)) {
      if (this.#index === null) {
        const loaded = table.index ?? this.#files.loadIndex(table);
        if (loaded instanceof Promise) return loaded.then((index) => this.#enter(index));
        this.#enter(loaded);
      }
      const index = this.#index!;
      const block = this.#block;
      if (block < 0 || block === index.blocks) {
        this.#tables.pop();
        this.#index = null;
        continue;
      }
      if (!this.#openBlock(index, block)) {
        const wait = this.#read(table, index, block);
        if (wait !== null) return wait;
        continue;
      }
      this.#block += this.#span.isReverse ? -1 : 1;
      if (this.#decode(run)) return null;
    }
    run.count = 0;
    return null;
  }

  #enter(index: TableIndex): void {
    const { start, end, isReverse } = this.#span;
    this.#index = index;
    this.#block = isReverse ? Math.min(index.blockOf(end), index.blocks - 1) : index.blockOf(start);
    this.#chunkFirst = this.#chunkEnd = 0;
  }

  /**
   * Positions the block reader at a block in the last chunk read or in the cache. Returns false if it is in neither.
   */
  #openBlock(index: TableIndex, block: number): boolean {
    const length = index.lengthOf(block);
    if (block >= this.#chunkFirst && block < this.#chunkEnd) {
      const start = index.startOf(block) - index.startOf(this.#chunkFirst);
      this.#reader.open(this.#chunk, start, start + length);
      return true;
    }
    const { cache } = this.#files;
    const start = cache.find(index, block);
    if (start < 0) return false;
    this.#cachedBlock.assign(cache.bytes, start, start + length);
    this.#reader.open(this.#cachedBlock.bytes, 0, length);
    return true;
  }

  #read(table: Table, index: TableIndex, block: number): Wait {
    let first = block;
    let end = block + 1;
    while (index.startOf(end) - index.startOf(first) < this.#readAheadBytes) {
      if (this.#span.isReverse ? first === 0 : end === index.blocks) break;
      if (this.#span.isReverse) first -= 1;
      else end += 1;
    }
    const keep = (chunk: Uint8Array): void => {
      this.#chunk = chunk;
      this.#chunkFirst = first;
      this.#chunkEnd = end;
      // Always cache blocking reads, because an update scans, locks and then writes the same rows.
      const isKept = this.#readAheadBytes === 0 || this.#files instanceof SyncFiles;
      for (let each = first, at = 0; isKept && each < end; each++)
        this.#files.cache.add(index, each, chunk.subarray(at, (at += index.lengthOf(each))));
      this.#readAheadBytes = Math.min(READ_AHEAD_BYTES_MAX, 2 * Math.max(this.#readAheadBytes, chunk.length));
    };
    const chunk = this.#files.readBlocks(table, first, end);
    if (chunk instanceof Promise) return chunk.then(keep);
    keep(chunk);
    return null;
  }

  /** Decodes the open block into `run`, skipping entries before the span. Returns false if no entry is left. */
  #decode(run: Run): boolean {
    const reader = this.#reader;
    const keys = this.#keys;
    keys.length = run.count = 0;
    for (let previous = 0; reader.next(); ) {
      const start = keys.length;
      const { shared, restStart, valueStart } = reader;
      const bytes = keys.reserve(shared + valueStart - restStart);
      copyRange(bytes, previous, previous + shared, bytes, start);
      copyRange(reader.bytes, restStart, valueStart, bytes, start + shared);
      keys.length += shared + valueStart - restStart;
      run.push(start, keys.length, reader.valueStart, reader.valueEnd, reader.kind, reader.sequence);
      previous = start;
    }
    run.keys = keys.bytes;
    run.values = reader.bytes;
    const { start, end, isReverse } = this.#span;
    if (isReverse) {
      run.reverse(0, run.count);
      run.reverseEachKey();
    }
    let hasEntry = run.moveTo(0);
    while (this.#isSeeking && hasEntry && (isReverse ? run.compareKey(end) >= 0 : run.compareKey(start) < 0))
      hasEntry = run.moveTo(run.at + 1);
    this.#isSeeking = false;
    return hasEntry;
  }
}
