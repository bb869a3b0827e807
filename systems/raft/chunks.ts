/** A long run of bytes that is never held in one array. Where one chunk ends and the next begins means nothing. */
import { concatenate } from "../kit/bytes.ts";
import { crc32 } from "../kit/checksum.ts";

export class Chunks {
  readonly parts: readonly Uint8Array[];
  /** Bytes in all. */
  readonly length: number;

  constructor(parts: readonly Uint8Array[]) {
    this.parts = parts;
    this.length = parts.reduce((sum, part) => sum + part.length, 0);
  }

  /** The bytes from `start` up to `end`, as far as there are any. Nothing is copied. */
  slice(start: number, end: number = this.length): Chunks {
    const parts: Uint8Array[] = [];
    let at = 0;
    for (const part of this.parts) {
      if (at >= end) break;
      // A subarray would move a short part out of the heap.
      if (at >= start && at + part.length <= end) parts.push(part);
      else if (at + part.length > start) parts.push(part.subarray(Math.max(0, start - at), end - at));
      at += part.length;
    }
    return new Chunks(parts);
  }

  /** The same in one array. */
  read(start: number, end: number): Uint8Array {
    return concatenate(this.slice(start, end).parts);
  }

  /** All bytes, in blocks of this length; the last may be shorter. */
  *blocks(blockBytes: number): Generator<Uint8Array> {
    for (let at = 0; at < this.length; at += blockBytes) yield this.read(at, at + blockBytes);
  }

  /** CRC-32. `before` is that of what precedes these bytes. */
  checksum(before: number = 0): number {
    return this.parts.reduce((crc, part) => crc32(part, crc), before);
  }
}

/** The same bytes in blocks of this length; the last may be shorter. */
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
