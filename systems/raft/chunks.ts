/**
 * A long byte sequence that is stored as several arrays, to avoid one large allocation. The boundaries between the
 * arrays have no meaning.
 */
import { concatenate } from "../kit/bytes.ts";
import { crc32 } from "../kit/checksum.ts";

export class Chunks {
  readonly parts: readonly Uint8Array[];
  /** The total number of bytes in all parts. */
  readonly length: number;

  constructor(parts: readonly Uint8Array[]) {
    this.parts = parts;
    this.length = parts.reduce((sum, part) => sum + part.length, 0);
  }

  /**
   * Returns the bytes from `start` up to but excluding `end`, limited to the available bytes. It does not copy them.
   */
  slice(start: number, end: number = this.length): Chunks {
    const parts: Uint8Array[] = [];
    let at = 0;
    for (const part of this.parts) {
      if (at >= end) break;
      // Reuse a whole part as it is. Calling `subarray` on a short array would make V8 move its contents off the heap.
      if (at >= start && at + part.length <= end) parts.push(part);
      else if (at + part.length > start) parts.push(part.subarray(Math.max(0, start - at), end - at));
      at += part.length;
    }
    return new Chunks(parts);
  }

  /** Copies the bytes from `start` up to but excluding `end` into one array. */
  read(start: number, end: number): Uint8Array {
    return concatenate(this.slice(start, end).parts);
  }

  /** Yields all bytes in blocks of `blockBytes`. The last block may be shorter. */
  *blocks(blockBytes: number): Generator<Uint8Array> {
    for (let at = 0; at < this.length; at += blockBytes) yield this.read(at, at + blockBytes);
  }

  /** Returns the CRC-32 of all bytes. To continue a checksum, pass the CRC-32 of the preceding bytes as `before`. */
  checksum(before: number = 0): number {
    return this.parts.reduce((crc, part) => crc32(part, crc), before);
  }
}

/** Regroups a stream of byte arrays into blocks of `blockBytes`. The last block may be shorter. */
export async function* blocksOf(
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  blockBytes: number,
): AsyncGenerator<Uint8Array> {
  let rest = new Chunks([]);
  for await (const piece of pieces) {
    rest = new Chunks([...rest.parts, piece]);
    for (; rest.length >= blockBytes; rest = rest.slice(blockBytes)) yield rest.read(0, blockBytes);
  }
  if (rest.length > 0) yield rest.read(0, rest.length);
}
