/**
 * The data of a snapshot. Up to one block stays in memory. Longer data is only in the snapshot's file, and is read a
 * block at a time (snapshot-reader.ts).
 */
import { crc32 } from "../kit/checksum.ts";
import { Chunks } from "./chunks.ts";
import type { Snapshot } from "./message.ts";
import type { RaftOptions } from "./options.ts";
import { PIECE_BYTES } from "./pieces.ts";

export type SnapshotData = Chunks | FiledData;

/** Returns the size of the blocks in which a node encodes, writes and reads its snapshots. */
export function blockBytesOf({ chunkBytes }: Pick<RaftOptions, "chunkBytes">): number {
  return Math.min(2 * chunkBytes, PIECE_BYTES.value);
}

/** Describes the data in a snapshot's file. It has a checksum for each block, so that no read returns damaged bytes. */
export class FiledData {
  readonly blockBytes: number;
  length: number = 0;
  /** For each block, the CRC-32 of the data up to its end. */
  readonly #checksums: number[] = [];

  constructor(blockBytes: number) {
    this.blockBytes = blockBytes;
  }

  /** Records the next block. Only the last may be shorter than `blockBytes`. */
  add(block: Uint8Array): void {
    this.#checksums.push(crc32(block, this.checksum()));
    this.length += block.length;
  }

  /** Returns the CRC-32 of all the data. */
  checksum(): number {
    return this.#checksums.at(-1) ?? 0;
  }

  isIntact(number: number, block: Uint8Array): boolean {
    return crc32(block, this.#checksums[number - 1] ?? 0) === this.#checksums[number];
  }

  /**
   * Returns zeros in place of the data from `start` to `end`. The Raft core does no I/O, so it builds a chunk from
   * these zeros, and snapshot-sender.ts replaces them with the data from the file.
   */
  placeholder(start: number, end: number): Uint8Array {
    return new Uint8Array(Math.max(0, Math.min(end, this.length) - start));
  }
}

/** Returns the data of a snapshot, and throws if that data is only in a file. */
export function chunksOf({ index, data }: Snapshot): Chunks {
  if (data instanceof Chunks) return data;
  throw new Error(`The data of snapshot ${index} is not in memory.`);
}

/**
 * Frees memory by returning a stored snapshot with block checksums in place of its data. A snapshot whose data fits in
 * one block is returned unchanged.
 */
export function withoutLongData(snapshot: Snapshot, blockBytes: number): Snapshot {
  if (!(snapshot.data instanceof Chunks) || snapshot.data.length <= blockBytes) return snapshot;
  const data = new FiledData(blockBytes);
  for (const block of snapshot.data.blocks(blockBytes)) data.add(block);
  return { ...snapshot, data };
}
