/** Reads tables. It opens them on demand, and closes those not used recently to stay within the limits. */
import type { File } from "../../../sim/host.ts";
import {
  type Context,
  checkVersion,
  closedError,
  closeQuietly,
  corruption,
  hasCode,
  numberedPath,
  readExactly,
} from "../files.ts";
import { Signal } from "../waiting.ts";
import { BlockCache } from "./block-cache.ts";
import { type Table, TableIndex } from "./table.ts";

type Opened = { readonly file: File; readonly index: TableIndex };
type Handle = { readonly opening: Promise<Opened>; opened: Opened | null; readers: number };

export class TableFiles {
  readonly cache: BlockCache;
  indexBytes = 0;
  readonly #context: Context;
  /** The open tables, in the order in which they are considered for closing. */
  readonly #handles = new Map<Table, Handle>();
  readonly #idle = new Signal();
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
    this.cache = new BlockCache(context.settings.cacheBytes);
  }

  get openTables(): number {
    return this.#handles.size;
  }

  /** Returns a table's index, opening the table if necessary. The index stays usable after the table is closed. */
  async loadIndex(table: Table): Promise<TableIndex> {
    const handle = this.#acquire(table);
    try {
      return (await handle.opening).index;
    } finally {
      this.#release(table, handle);
    }
  }

  /** Reads and verifies the blocks from `first` up to `end`, which is excluded. */
  async readBlocks(table: Table, first: number, end: number): Promise<Uint8Array> {
    const handle = this.#acquire(table);
    try {
      const { file, index } = handle.opened ?? (await handle.opening);
      const offset = index.startOf(first);
      const bytes = await readExactly(file, offset, index.startOf(end) - offset);
      return verifiedBlocks(this.#context, file.path, index, first, bytes);
    } finally {
      this.#release(table, handle);
    }
  }

  /** Closes a table that is not being read. */
  async close(table: Table): Promise<void> {
    const opened = this.#handles.get(table)?.opened;
    if (opened === undefined || opened === null) return;
    this.#handles.delete(table);
    this.indexBytes -= opened.index.memoryBytes;
    table.index = null;
    await closeQuietly(opened.file);
  }

  /** Refuses further reads, and waits for those in progress. */
  async closeAll(): Promise<void> {
    this.#isClosed = true;
    await this.#idle.until(() => [...this.#handles.values()].every(({ readers }) => readers === 0));
    for (const table of [...this.#handles.keys()]) await this.close(table);
  }

  #acquire(table: Table): Handle {
    if (this.#isClosed) throw closedError();
    let handle = this.#handles.get(table);
    if (handle === undefined) {
      handle = { opening: this.#open(table), opened: null, readers: 0 };
      this.#handles.set(table, handle);
    }
    handle.readers += 1;
    table.wasUsed = true;
    return handle;
  }

  #release(table: Table, handle: Handle): void {
    handle.readers -= 1;
    // If opening failed, drop the handle so that the next read tries again.
    if (handle.opened === null && handle.readers === 0) this.#handles.delete(table);
    if (this.#isClosed) this.#idle.notify();
    else if (this.#isOverLimit()) this.#closeSome();
  }

  #isOverLimit(): boolean {
    const { openTables, indexBytes } = this.#context.settings;
    return this.#handles.size > openTables || this.indexBytes > indexBytes;
  }

  /**
   * Closes idle tables until the limits are met, by the clock algorithm: a recently used table gets a second chance.
   */
  #closeSome(): void {
    for (const [table, handle] of this.#handles) {
      if (!this.#isOverLimit()) return;
      if (handle.readers > 0) continue;
      this.#context.host.sometimes(!table.wasUsed, "lsm: a table is closed to stay within the limits");
      if (!table.wasUsed) void this.close(table);
      else {
        table.wasUsed = false;
        this.#handles.delete(table);
        this.#handles.set(table, handle);
      }
    }
  }

  async #open(table: Table): Promise<Opened> {
    const { host, directory } = this.#context;
    const { info } = table;
    const path = numberedPath(directory, info.number, "table");
    const file = await host.disk.open(path).catch((error: unknown) => {
      throw hasCode(error, "ENOENT") ? corruption(directory, `the table ${path} is missing`) : error;
    });
    try {
      const bytes = await readExactly(file, info.indexStart, info.bytes - info.indexStart);
      table.index = verifiedIndex(this.#context, path, table, bytes);
    } catch (error) {
      await closeQuietly(file);
      throw error;
    }
    this.indexBytes += table.index.memoryBytes;
    return (this.#handles.get(table)!.opened = { file, index: table.index });
  }
}

export function verifiedIndex({ checksum }: Context, path: string, { info }: Table, bytes: Uint8Array): TableIndex {
  if (checksum(bytes, 0, bytes.length, 0) !== info.indexChecksum)
    throw corruption(path, "its index fails its checksum");
  checkVersion(path, bytes[0]!);
  return new TableIndex(bytes);
}

/** Checks the checksums of the whole blocks in `bytes`, which start with block `first`. Returns `bytes` or throws. */
export function verifiedBlocks(
  { checksum }: Context,
  path: string,
  index: TableIndex,
  first: number,
  bytes: Uint8Array,
): Uint8Array {
  for (let block = first, at = 0; at < bytes.length; at += index.lengthOf(block++)) {
    if (checksum(bytes, at, at + index.lengthOf(block), 0) !== index.checksumOf(block))
      throw corruption(path, `the block at byte ${index.startOf(block)} fails its checksum`);
  }
  return bytes;
}
