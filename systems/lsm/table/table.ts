/**
 * A sorted table: data blocks, then an index. The manifest has the checksum of the index, and the index has those of
 * the blocks, so a block that is stale or misplaced is detected like one that is damaged.
 *
 *     index  format version (1), probes of the Bloom filter (1), number of blocks (4), a record for each block,
 *            the separator of each block, the Bloom filter
 *     record end of the block (4), CRC-32 of the block (4), end of its separator among the separators (4)
 *
 * A separator is a short key that is not below any key of its block, and is below all keys of the next one.
 */
import { compareRanges } from "../../storage/compare.ts";
import { getU32 } from "../../kit/bytes.ts";
import { mayContain } from "./bloom.ts";

export const INDEX_HEADER = 6;
export const RECORD_BYTES = 12;

/** The metadata that the manifest stores for each table. */
export type TableInfo = {
  readonly number: number;
  readonly bytes: number;
  readonly indexStart: number;
  readonly indexChecksum: number;
  readonly firstKey: Uint8Array;
  readonly lastKey: Uint8Array;
  readonly sequenceMin: number;
  readonly sequenceMax: number;
  /** All range deletes up to this sequence number are already applied: the table has no entry that they hide. */
  readonly sweptSequence: number;
};

export class Table {
  readonly info: TableInfo;
  /** The number of versions that contain this table. Its file is deleted when the last of them is released. */
  versions = 0;
  /** The table's index while it is loaded; otherwise null. */
  index: TableIndex | null = null;
  /** The reference bit of the clock algorithm: set by reads, and cleared by the search for a table to close. */
  wasUsed = false;

  constructor(info: TableInfo) {
    this.info = info;
  }
}

/** Accesses a table's index directly in its encoded bytes, whose checksum must have been verified. */
export class TableIndex {
  readonly blocks: number;
  /** For each block, its position in the block cache; 0 if it was never there. */
  readonly cachePositions: Float64Array;
  readonly #bytes: Uint8Array;
  readonly #keysStart: number;
  readonly #filter: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.blocks = getU32(bytes, 2);
    this.cachePositions = new Float64Array(this.blocks);
    this.#keysStart = INDEX_HEADER + this.blocks * RECORD_BYTES;
    this.#filter = bytes.subarray(this.#keyEnd(this.blocks - 1));
  }

  get memoryBytes(): number {
    return this.#bytes.length + this.cachePositions.byteLength;
  }

  mayContain(hash: number): boolean {
    return mayContain(this.#filter, this.#bytes[1]!, hash);
  }

  /**
   * Returns the only block that can contain `key`: the first whose separator is at least `key`, or `blocks` if none is.
   */
  blockOf(key: Uint8Array): number {
    let low = 0;
    for (let high = this.blocks; low < high; ) {
      const middle = (low + high) >>> 1;
      const order = compareRanges(this.#bytes, this.#keyEnd(middle - 1), this.#keyEnd(middle), key, 0, key.length);
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Where a block starts in the file, which is where the previous one ends. */
  startOf(block: number): number {
    return block === 0 ? 0 : this.#field(block - 1, 0);
  }

  lengthOf(block: number): number {
    return this.#field(block, 0) - this.startOf(block);
  }

  checksumOf(block: number): number {
    return this.#field(block, 4);
  }

  #keyEnd(block: number): number {
    return this.#keysStart + (block < 0 ? 0 : this.#field(block, 8));
  }

  #field(block: number, offset: number): number {
    return getU32(this.#bytes, INDEX_HEADER + block * RECORD_BYTES + offset);
  }
}
