/** Reads tables with blocking calls. It keeps no file open, and has its own budget for the indexes that it loads. */
import { concatenate } from "../../kit/bytes.ts";
import { type Context, corruption, hasCode, numberedPath } from "../files.ts";
import type { BlockCache } from "./block-cache.ts";
import type { Table, TableIndex } from "./table.ts";
import { verifiedBlocks, verifiedIndex } from "./table-files.ts";

const READ_ATTEMPTS_MAX = 5;

export class SyncFiles {
  readonly cache: BlockCache;
  readonly #context: Context;
  /** The table indexes that this reader has loaded, oldest first. */
  readonly #indexes = new Map<Table, TableIndex>();
  #indexBytes = 0;

  /** Creates a reader that shares `cache`. The host's disk must have `readSync`. */
  constructor(context: Context, cache: BlockCache) {
    this.#context = context;
    this.cache = cache;
  }

  loadIndex(table: Table): TableIndex {
    const { number, indexStart, bytes } = table.info;
    const path = numberedPath(this.#context.directory, number, "table");
    const index =
      this.#indexes.get(table) ?? verifiedIndex(this.#context, path, table, this.#read(path, indexStart, bytes));
    if (!this.#indexes.has(table)) this.#keep(table, index);
    table.index = index;
    return index;
  }

  /** Reads and verifies the blocks from `first` up to `end`, which is excluded. */
  readBlocks(table: Table, first: number, end: number): Uint8Array {
    const index = table.index ?? this.loadIndex(table);
    const path = numberedPath(this.#context.directory, table.info.number, "table");
    return verifiedBlocks(
      this.#context,
      path,
      index,
      first,
      this.#read(path, index.startOf(first), index.startOf(end)),
    );
  }

  /**
   * Retains a table's index. First evicts the indexes of removed tables, and the oldest others while over the budget.
   */
  #keep(table: Table, index: TableIndex): void {
    this.#indexBytes += index.memoryBytes;
    for (const [other, its] of this.#indexes) {
      if (other.versions > 0 && this.#indexBytes <= this.#context.settings.indexBytes) continue;
      this.#indexes.delete(other);
      this.#indexBytes -= its.memoryBytes;
      if (other.index === its) other.index = null;
    }
    this.#indexes.set(table, index);
  }

  #read(path: string, start: number, end: number): Uint8Array {
    const { host, directory } = this.#context;
    const parts: Uint8Array[] = [];
    for (let offset = start, failures = 0; offset < end; ) {
      try {
        const part = host.disk.readSync!(path, { offset, length: end - offset });
        if (part.length === 0) throw corruption(path, `it ends before byte ${end}`);
        parts.push(part);
        offset += part.length;
      } catch (error) {
        if (hasCode(error, "ENOENT")) throw corruption(directory, `the table ${path} is missing`);
        if (!hasCode(error, "EIO") || ++failures === READ_ATTEMPTS_MAX) throw error;
      }
    }
    return parts.length === 1 ? parts[0]! : concatenate(parts);
  }
}
