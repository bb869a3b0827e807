/**
 * Framing of payloads in files and on connections. Each frame starts with the payload's length (4 bytes, big-endian).
 *
 * In a file, a frame is the length, the CRC-32 of length and payload, and the payload. The checksum covers the length,
 * so that zeros, which a power loss may leave after an append, are not a valid frame. On a connection, frames have no
 * checksum: there are no torn writes, and every message has its own checksum.
 */
import { ByteWriter, getU32, setU32 } from "./bytes.ts";
import { CHECKSUM_BYTES, crc32, crc32OfRange, crc32WithParts } from "./checksum.ts";
import { DecodeError } from "./decode-error.ts";
import type { ReusedBuffer } from "./reused-buffer.ts";
import type { Shape } from "./shape.ts";

const LENGTH_BYTES = 4;
export const FRAME_HEADER = 8;
/** Default limit on the length of a frame on a connection. A longer frame is corrupt, or does not come from a peer. */
export const STREAM_FRAME_BYTES_MAX: number = 16_777_216;
/** Up to this length, a copy is cheaper than a view, because V8 keeps such an array on its heap. */
const COPIED_BYTES_MAX = 64;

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

/**
 * Encodes a value as a frame with its length and checksum. The result equals that of `seal` (sealed.ts) followed by
 * `streamFrame`, but needs one copy less. With `buffer`, the result is valid only until that buffer's next use.
 */
export function sealedFrame<T>(shape: Shape<T>, value: T, buffer?: ReusedBuffer): Uint8Array {
  const start = LENGTH_BYTES + CHECKSUM_BYTES;
  const length = start + shape.size(value);
  const writer = new ByteWriter(buffer?.take(length) ?? length);
  writer.skip(start);
  shape.write(writer, value);
  const bytes = writer.finish();
  setU32(bytes, 0, bytes.length - LENGTH_BYTES);
  setU32(bytes, LENGTH_BYTES, crc32WithParts(bytes, start, bytes.length, writer.checkedParts));
  return bytes;
}

/**
 * Splits the bytes received on a connection into the payloads of their frames. It copies each byte at most once. With
 * `buffer`, a payload is valid only until the pushed bytes change or that buffer is used again.
 */
export class StreamFrames {
  readonly #bytesMax: number;
  readonly #buffer: ReusedBuffer | undefined;
  /** The current frame's length prefix, of which only `#lengthBytes` bytes may have arrived so far. */
  #length = 0;
  #lengthBytes = 0;
  /** The received part of the current frame's payload, or null if none has arrived. */
  #partial: ByteWriter | null = null;

  constructor(bytesMax: number = STREAM_FRAME_BYTES_MAX, buffer?: ReusedBuffer) {
    this.#bytesMax = bytesMax;
    this.#buffer = buffer;
  }

  /**
   * Adds received bytes, and returns the payloads of the frames that are now complete. Throws DecodeError if a frame
   * exceeds the length limit.
   */
  push(bytes: Uint8Array): readonly Uint8Array[] {
    const wasPartial = this.#partial !== null;
    const payloads = this.#split(bytes);
    // Give the memory back only now, because the start of the next partial frame must not overwrite this payload.
    if (wasPartial && payloads.length > 0) this.#buffer?.giveBack(payloads[0]!);
    return payloads;
  }

  #split(bytes: Uint8Array): readonly Uint8Array[] {
    const payloads: Uint8Array[] = [];
    for (let at = 0; ; ) {
      for (; this.#lengthBytes < LENGTH_BYTES; this.#lengthBytes++) {
        if (at === bytes.length) return payloads;
        this.#length = this.#length * 256 + bytes[at++]!;
      }
      const length = this.#length;
      if (length > this.#bytesMax)
        throw new DecodeError(Math.max(0, at - LENGTH_BYTES), `a frame of ${length} bytes is too long.`);
      const end = at + length - (this.#partial?.length ?? 0);
      if (end > bytes.length) {
        // The length prefix may be corrupt, so limit the first allocation. The buffer grows as more bytes arrive.
        const capacity = Math.min(length, STREAM_FRAME_BYTES_MAX);
        this.#partial ??= new ByteWriter(this.#buffer?.borrow(capacity) ?? capacity);
        this.#partial.raw(bytes.subarray(at));
        return payloads;
      }
      this.#partial?.raw(bytes.subarray(at, end));
      const isCopied = this.#buffer === undefined || length <= COPIED_BYTES_MAX;
      payloads.push(this.#partial?.finish() ?? (isCopied ? bytes.slice(at, end) : bytes.subarray(at, end)));
      this.#partial = null;
      this.#length = 0;
      this.#lengthBytes = 0;
      at = end;
    }
  }
}
