/** Reads the data of a snapshot from its file, with one block in memory at a time. */
import { DiskError, type File } from "../../sim/host.ts";
import { concatenate } from "../kit/bytes.ts";
import { type DiskHost, readBlock } from "../kit/files.ts";
import { Chunks } from "./chunks.ts";
import type { Snapshot } from "./message.ts";
import type { FiledData } from "./snapshot-data.ts";
import { HEADER_BYTES, snapshotName } from "./snapshot-file.ts";

/** How often a block is read if its checksum does not match. A read can be corrupted although the disk is intact. */
const ATTEMPTS_MAX = 3;

/** Reads one snapshot's data. The file stays open until `close`, so reads work after a newer snapshot replaces it. */
export class SnapshotReader {
  readonly #host: DiskHost;
  readonly #path: string;
  readonly #data: FiledData;
  #file: File | null = null;
  #block: { readonly number: number; readonly bytes: Uint8Array } | null = null;

  constructor(host: DiskHost, directory: string, index: number, data: FiledData) {
    this.#host = host;
    this.#path = `${directory}/${snapshotName(index)}`;
    this.#data = data;
  }

  /**
   * Reads a range within the data. Rejects with DiskError if the file is missing, unreadable or damaged. Calls of this
   * method and of `close` must not overlap.
   */
  async read(start: number, end: number): Promise<Uint8Array> {
    const { blockBytes } = this.#data;
    const parts: Uint8Array[] = [];
    for (let number = Math.floor(start / blockBytes); number * blockBytes < end; number++) {
      if (this.#block?.number !== number) this.#block = { number, bytes: await this.#readBlock(number) };
      const offset = number * blockBytes;
      parts.push(this.#block.bytes.subarray(Math.max(0, start - offset), end - offset));
    }
    return parts.length === 1 ? parts[0]! : concatenate(parts);
  }

  async #readBlock(number: number): Promise<Uint8Array> {
    const { blockBytes, length } = this.#data;
    const offset = number * blockBytes;
    const range = { path: this.#path, start: HEADER_BYTES + offset, size: Math.min(blockBytes, length - offset) };
    this.#file ??= await this.#host.disk.open(this.#path);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const bytes = await readBlock(this.#host, this.#file, range);
      if (this.#data.isIntact(number, bytes)) return bytes;
    }
    throw new DiskError("EIO", `${this.#path} is damaged in the ${range.size} bytes from offset ${range.start}`);
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}

/** Yields the data of a snapshot in blocks. Rejects with DiskError if its file cannot be read. */
export async function* readData(host: DiskHost, directory: string, snapshot: Snapshot): AsyncGenerator<Uint8Array> {
  const { index, data } = snapshot;
  if (data instanceof Chunks) return yield* data.parts;
  const reader = new SnapshotReader(host, directory, index, data);
  try {
    for (let at = 0; at < data.length; at += data.blockBytes)
      yield await reader.read(at, Math.min(at + data.blockBytes, data.length));
  } finally {
    await reader.close();
  }
}

/** Reads all the data of a snapshot into memory. Rejects with DiskError if its file cannot be read. */
export async function loadData(host: DiskHost, directory: string, snapshot: Snapshot): Promise<Chunks> {
  const parts: Uint8Array[] = [];
  for await (const block of readData(host, directory, snapshot)) parts.push(block);
  return new Chunks(parts);
}
