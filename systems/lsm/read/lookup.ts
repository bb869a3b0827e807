/** A point lookup of one key. It searches the memtables, level 0 and the deeper levels, from newest to oldest. */
import { compareRanges } from "../../storage/compare.ts";
import { compareKeys } from "../bytes.ts";
import { MERGE, PUT } from "../entry.ts";
import { publicError } from "../files.ts";
import { CHANGE_HEADER, keyEndOf, valueEndOf } from "../log/batch.ts";
import { type Memtable, NO_NODE } from "../memtable.ts";
import { hashKey } from "../table/bloom.ts";
import type { SyncFiles } from "../table/sync-files.ts";
import type { Table } from "../table/table.ts";
import type { Tree } from "../tree.ts";
import { firstReaching } from "../version.ts";
import type { View } from "../view.ts";

export class Lookup {
  readonly #tree: Tree;
  readonly #view: View;
  readonly #key: Uint8Array;
  readonly #hash: number;
  readonly #sequence: number;
  /** Entries below this sequence number are hidden by a range delete. 0 if no range delete covers the key. */
  readonly #floor: number;
  /** The index of the next sorted run to search, in `version.runs`. */
  #run = 0;
  #isDone = false;
  #value: Uint8Array | undefined = undefined;
  /** The merge operands found so far, newest first, or null if there are none. */
  #operands: Uint8Array[] | null = null;

  constructor(tree: Tree, view: View, key: Uint8Array, sequence: number) {
    this.#tree = tree;
    this.#view = view;
    this.#key = key;
    this.#hash = hashKey(key, 0, key.length);
    this.#sequence = sequence;
    this.#floor = view.covering(key, 0, key.length, sequence);
    for (const memtable of view.memtables) if (!this.#isDone) this.#searchMemtable(memtable);
  }

  /**
   * Continues the search without disk reads. Returns the table that must be read next, or null if the result is known.
   */
  advance(): Table | null {
    const key = this.#key;
    const { runs } = this.#view.version;
    const { cache } = this.#tree.files;
    while (!this.#isDone && this.#run < runs.length) {
      const tables = runs[this.#run++]!;
      const table = tables[firstReaching(tables, key)];
      if (table === undefined || compareKeys(table.info.firstKey, key) > 0) continue;
      const { index } = table;
      if (index === null) return table;
      table.wasUsed = true;
      if (!index.mayContain(this.#hash)) continue;
      const block = index.blockOf(key);
      const start = cache.find(index, block);
      if (start < 0) return table;
      this.#searchBlock(cache.bytes, start, start + index.lengthOf(block));
    }
    return null;
  }

  /** Completes the search, beginning with the table that `advance` returned. */
  async finish(first: Table): Promise<Uint8Array | undefined> {
    const { files } = this.#tree;
    const { version } = this.#view;
    version.retain();
    try {
      for (let table: Table | null = first; table !== null; table = this.advance()) {
        const index = table.index ?? (await files.loadIndex(table));
        if (!index.mayContain(this.#hash)) continue;
        const block = index.blockOf(this.#key);
        const bytes = await files.readBlocks(table, block, block + 1);
        files.cache.add(index, block, bytes);
        this.#searchBlock(bytes, 0, bytes.length);
      }
      return this.result();
    } catch (error) {
      throw publicError(error);
    } finally {
      version.release();
    }
  }

  /** Completes the search with blocking reads, and returns the value. */
  finishSync(files: SyncFiles): Uint8Array | undefined {
    for (let table = this.advance(); table !== null; table = this.advance()) {
      const index = table.index ?? files.loadIndex(table);
      if (!index.mayContain(this.#hash)) continue;
      const block = index.blockOf(this.#key);
      const bytes = files.readBlocks(table, block, block + 1);
      files.cache.add(index, block, bytes);
      this.#searchBlock(bytes, 0, bytes.length);
    }
    return this.result();
  }

  result(): Uint8Array | undefined {
    return this.#operands === null ? this.#value : this.#tree.families.merge(this.#key, this.#value, this.#operands);
  }

  #searchMemtable(memtable: Memtable): void {
    const key = this.#key;
    const { bytes } = memtable;
    let node = memtable.next(memtable.before(key, 0, key.length));
    for (; node !== NO_NODE && !this.#isDone; node = memtable.next(node)) {
      const at = memtable.changeOf(node);
      const keyEnd = keyEndOf(bytes, at);
      if (compareRanges(bytes, at + CHANGE_HEADER, keyEnd, key, 0, key.length) !== 0) return;
      this.#take(memtable.sequenceOf(node), bytes[at]!, bytes, keyEnd, valueEndOf(bytes, at));
    }
  }

  #searchBlock(bytes: Uint8Array, start: number, end: number): void {
    const reader = this.#tree.blockReader;
    reader.open(bytes, start, end);
    if (!reader.find(this.#key)) return;
    do this.#take(reader.sequence, reader.kind, bytes, reader.valueStart, reader.valueEnd);
    while (!this.#isDone && reader.nextOfKey(this.#key.length));
  }

  #take(sequence: number, kind: number, bytes: Uint8Array, start: number, end: number): void {
    if (sequence > this.#sequence) return;
    const isHidden = sequence < this.#floor;
    if (!isHidden && kind === MERGE) (this.#operands ??= []).push(this.#tree.pool.copy(bytes, start, end));
    else this.#isDone = true;
    if (!isHidden && kind === PUT) this.#value = this.#tree.pool.copy(bytes, start, end);
  }
}
