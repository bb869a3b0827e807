/**
 * Frames: payloads one behind the other, each after its length (4 bytes, most significant first).
 *
 * At rest a frame also has a checksum: length, CRC-32 of length and payload, payload. The checksum covers the length,
 * so that a run of zeros, which is what a power loss may leave of an append, is not a frame. On a connection there is
 * none: nothing can be torn off there, and every message has a checksum of its own.
 */
import { concatenate, getU32, setU32 } from "./bytes.ts";
import { crc32, crc32OfRange } from "./checksum.ts";
import { DecodeError } from "./decode-error.ts";

const LENGTH_BYTES = 4;
export const FRAME_HEADER = 8;
/** A longer frame on a connection is damage, or does not come from a peer. */
export const STREAM_FRAME_BYTES_MAX: number = 16_777_216;

/** A frame with a checksum. */
export function frame(payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(FRAME_HEADER + payload.length);
  setU32(bytes, 0, payload.length);
  setU32(bytes, LENGTH_BYTES, crc32(payload, crc32OfRange(bytes, 0, LENGTH_BYTES)));
  bytes.set(payload, FRAME_HEADER);
  return bytes;
}

/** The payloads of the frames up to the first that is torn or damaged, and whether all bytes were used. */
export function readFrames(bytes: Uint8Array): { readonly payloads: readonly Uint8Array[]; readonly isWhole: boolean } {
  const payloads: Uint8Array[] = [];
  let offset = 0;
  for (let payload = payloadAt(bytes, 0); payload !== null; payload = payloadAt(bytes, offset)) {
    payloads.push(payload);
    offset += FRAME_HEADER + payload.length;
  }
  return { payloads, isWhole: offset === bytes.length };
}

/** Null unless an intact frame begins at the offset. */
export function payloadAt(bytes: Uint8Array, offset: number): Uint8Array | null {
  if (offset + FRAME_HEADER > bytes.length) return null;
  const end = offset + FRAME_HEADER + getU32(bytes, offset);
  if (end > bytes.length) return null;
  const payload = bytes.slice(offset + FRAME_HEADER, end);
  const checksum = crc32(payload, crc32OfRange(bytes, offset, offset + LENGTH_BYTES));
  return checksum === getU32(bytes, offset + LENGTH_BYTES) ? payload : null;
}

/** A frame for a connection. */
export function streamFrame(payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(LENGTH_BYTES + payload.length);
  setU32(bytes, 0, payload.length);
  bytes.set(payload, LENGTH_BYTES);
  return bytes;
}

/** Cuts what comes on a connection into the payloads of its frames. */
export class StreamFrames {
  readonly #bytesMax: number;
  /** The parts of an unfinished frame. They are joined only when its length, or its end, has arrived. */
  #pending: Uint8Array[] = [];
  #missingBytes = 0;

  constructor(bytesMax: number = STREAM_FRAME_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Takes the next bytes; returns the payloads that are complete now. Throws DecodeError for a length beyond the limit.
   */
  push(bytes: Uint8Array): readonly Uint8Array[] {
    if (bytes.length < this.#missingBytes) {
      this.#missingBytes -= bytes.length;
      this.#pending.push(new Uint8Array(bytes));
      return [];
    }
    const all = this.#pending.length === 0 ? bytes : concatenate([...this.#pending.splice(0), bytes]);
    const payloads: Uint8Array[] = [];
    let at = 0;
    while (all.length - at >= LENGTH_BYTES) {
      const length = getU32(all, at);
      if (length > this.#bytesMax) throw new DecodeError(at, `a frame of ${length} bytes is too long.`);
      if (all.length - at - LENGTH_BYTES < length) break;
      payloads.push(all.slice(at + LENGTH_BYTES, at + LENGTH_BYTES + length));
      at += LENGTH_BYTES + length;
    }
    const left = all.length - at;
    if (left > 0) this.#pending.push(new Uint8Array(all.subarray(at)));
    this.#missingBytes = left < LENGTH_BYTES ? 0 : LENGTH_BYTES + getU32(all, at) - left;
    return payloads;
  }
}
