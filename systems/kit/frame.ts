/**
 * Framing of payloads in files and on connections. Each frame starts with the payload's length (4 bytes, big-endian).
 *
 * In a file, a frame is the length, the CRC-32 of length and payload, and the payload. The checksum covers the length,
 * so that zeros, which a power loss may leave after an append, are not a valid frame. On a connection, frames have no
 * checksum: there are no torn writes, and every message has its own checksum.
 */
import { concatenate, getU32, setU32 } from "./bytes.ts";
import { crc32, crc32OfRange } from "./checksum.ts";
import { DecodeError } from "./decode-error.ts";

const LENGTH_BYTES = 4;
export const FRAME_HEADER = 8;
/** Default limit on the length of a frame on a connection. A longer frame is corrupt, or does not come from a peer. */
export const STREAM_FRAME_BYTES_MAX: number = 16_777_216;

/** Encodes a payload as a frame for a file, with its length and a checksum. */
export function frame(payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(FRAME_HEADER + payload.length);
  setU32(bytes, 0, payload.length);
  setU32(bytes, LENGTH_BYTES, crc32(payload, crc32OfRange(bytes, 0, LENGTH_BYTES)));
  bytes.set(payload, FRAME_HEADER);
  return bytes;
}

/**
 * Returns the payloads of the frames before the first torn or damaged frame. `isWhole` is true if all bytes belonged to
 * intact frames.
 */
export function readFrames(bytes: Uint8Array): { readonly payloads: readonly Uint8Array[]; readonly isWhole: boolean } {
  const payloads: Uint8Array[] = [];
  let offset = 0;
  for (let payload = payloadAt(bytes, 0); payload !== null; payload = payloadAt(bytes, offset)) {
    payloads.push(payload);
    offset += FRAME_HEADER + payload.length;
  }
  return { payloads, isWhole: offset === bytes.length };
}

/** Returns the payload of the frame at `offset`, or null if no intact frame starts there. */
export function payloadAt(bytes: Uint8Array, offset: number): Uint8Array | null {
  if (offset + FRAME_HEADER > bytes.length) return null;
  const end = offset + FRAME_HEADER + getU32(bytes, offset);
  if (end > bytes.length) return null;
  const payload = bytes.slice(offset + FRAME_HEADER, end);
  const checksum = crc32(payload, crc32OfRange(bytes, offset, offset + LENGTH_BYTES));
  return checksum === getU32(bytes, offset + LENGTH_BYTES) ? payload : null;
}

/** Encodes a payload as a frame for a connection, with its length and no checksum. */
export function streamFrame(payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(LENGTH_BYTES + payload.length);
  setU32(bytes, 0, payload.length);
  bytes.set(payload, LENGTH_BYTES);
  return bytes;
}

/** Splits the bytes received on a connection into the payloads of their frames. */
export class StreamFrames {
  readonly #bytesMax: number;
  /**
   * The received parts of an incomplete frame. To avoid repeated copies, they are joined only until the frame's length
   * is known, and again when the frame is complete.
   */
  #pending: Uint8Array[] = [];
  #missingBytes = 0;

  constructor(bytesMax: number = STREAM_FRAME_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Adds received bytes, and returns the payloads of the frames that are now complete. Throws DecodeError if a frame
   * exceeds the length limit.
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
