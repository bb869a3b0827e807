/**
 * A batch as a frame of the log, which memtables store unchanged. Numbers are big-endian.
 *
 *     frame   CRC-32 of the rest, continued from the log's number (4), length of the frame (4),
 *             sequence number of the first change (6), changes
 *     change  kind (1), length of the key (2), length of the value (4), stored key, value
 *
 * The value of a range delete is the stored key at which it ends.
 */
import { getU48, setU48 } from "../../storage/u48.ts";
import { compareRanges } from "../../storage/compare.ts";
import { checkFields, invalid } from "../../storage/arguments.ts";
import type { Change } from "../../../checkers/storage/record.ts";
import { bytesOfArray } from "../../kit/byte-string.ts";
import { getU32, setU32 } from "../../kit/bytes.ts";
import { Slab } from "../../storage/slab.ts";
import { GrowableBuffer, POOL_BYTES } from "../bytes.ts";
import { DELETE, DELETE_RANGE, MERGE, PUT } from "../entry.ts";
import type { Families } from "../families.ts";
import type { Checksum } from "../files.ts";
import { appendData, appendKey } from "../keys.ts";
import { BATCH_BYTES_MAX, VALUE_BYTES_MAX } from "../options.ts";
import type { LsmWrite } from "../types.ts";

export const FRAME_HEADER = 14;
export const CHANGE_HEADER = 7;
/** The encoder discards its buffer after a batch if the buffer has grown beyond this size. */
const KEPT_BYTES_MAX = 1_048_576;
const WRITE_FIELDS = ["key", "value", "family", "type"];
const RANGE_DELETE_FIELDS = ["key", "end", "family", "type"];
/** A string greater than every byte string. Commit records use it as the end of an unbounded range delete. */
const AFTER_ALL_KEYS = "\u0100";

export type Batch = { readonly frame: Uint8Array; readonly changes: number; readonly rangeDeletes: number };

/** Returns the offset where the key ends, and the value begins, in the change that starts at `at`. */
export function keyEndOf(bytes: Uint8Array, at: number): number {
  return at + CHANGE_HEADER + ((bytes[at + 1]! << 8) | bytes[at + 2]!);
}

/** Returns the offset where the value ends, and the next change begins, in the change that starts at `at`. */
export function valueEndOf(bytes: Uint8Array, at: number): number {
  return keyEndOf(bytes, at) + (getU32(bytes, at + 3) | 0);
}

export class BatchEncoder {
  readonly #families: Families;
  readonly #valueBytesMax: number;
  readonly #batchBytesMax: number;
  readonly #pool = new Slab(POOL_BYTES);
  #buffer = new GrowableBuffer();

  constructor(families: Families, bytesMax?: number) {
    this.#families = families;
    this.#valueBytesMax = bytesMax ?? VALUE_BYTES_MAX;
    this.#batchBytesMax = bytesMax ?? BATCH_BYTES_MAX;
  }

  /** Validates a batch, and encodes it as a log frame. `sealFrame` fills in the frame's header later. */
  encode(writes: readonly LsmWrite[], defaultFamily: number): Batch {
    if (!Array.isArray(writes)) throw invalid("A batch must be an array.");
    const buffer = this.#buffer;
    buffer.length = FRAME_HEADER;
    let rangeDeletes = 0;
    try {
      for (const write of writes) {
        if (this.#append(write, defaultFamily) === DELETE_RANGE) rangeDeletes += 1;
        if (buffer.length > this.#batchBytesMax)
          throw invalid(`A batch may have at most ${this.#batchBytesMax} bytes.`);
      }
      return { frame: this.#pool.copy(buffer.bytes, 0, buffer.length), changes: writes.length, rangeDeletes };
    } finally {
      if (buffer.bytes.length > KEPT_BYTES_MAX) this.#buffer = new GrowableBuffer();
    }
  }

  #append(write: LsmWrite, defaultFamily: number): number {
    checkFields(write, write?.type === "delete-range" ? RANGE_DELETE_FIELDS : WRITE_FIELDS, "This change of a batch");
    const family = write.family === undefined ? defaultFamily : this.#families.numberOf(write.family);
    const buffer = this.#buffer;
    const at = buffer.length;
    buffer.reserve(CHANGE_HEADER);
    buffer.length += CHANGE_HEADER;
    appendKey(buffer, family, write.key);
    const keyEnd = buffer.length;
    let kind: number;
    if (write.type === undefined) {
      kind = write.value === null ? DELETE : PUT;
      if (write.value !== null) appendData(buffer, write.value, "value", this.#valueBytesMax);
    } else if (write.type === "merge") {
      kind = MERGE;
      this.#families.checkMerges(family);
      appendData(buffer, write.value, "merge operand", this.#valueBytesMax);
    } else if (write.type === "delete-range") {
      kind = DELETE_RANGE;
      if (write.end === undefined) appendKey(buffer, family + 1, "");
      else appendKey(buffer, family, write.end);
      if (compareRanges(buffer.bytes, at + CHANGE_HEADER, keyEnd, buffer.bytes, keyEnd, buffer.length) > 0)
        throw invalid("The end of a range must not be before its start.");
    } else throw invalid('The type of a change must be "merge", "delete-range" or absent.');
    const { bytes } = buffer;
    const keyLength = keyEnd - at - CHANGE_HEADER;
    bytes[at] = kind;
    bytes[at + 1] = keyLength >>> 8;
    bytes[at + 2] = keyLength;
    setU32(bytes, at + 3, buffer.length - keyEnd);
    return kind;
  }
}

export function sealFrame(frame: Uint8Array, firstSequence: number, log: number, checksum: Checksum): void {
  setU32(frame, 4, frame.length);
  setU48(frame, 8, firstSequence);
  setU32(frame, 0, checksum(frame, 4, frame.length, log >>> 0));
}

export function firstSequenceOf(frame: Uint8Array): number {
  return getU48(frame, 8);
}

/** The frame that starts at `at`; null if it is incomplete or damaged. */
export function frameAt(bytes: Uint8Array, at: number, log: number, checksum: Checksum): Uint8Array | null {
  if (at + FRAME_HEADER > bytes.length) return null;
  const end = at + getU32(bytes, at + 4);
  if (end < at + FRAME_HEADER || end > bytes.length) return null;
  return checksum(bytes, at + 4, end, log >>> 0) === getU32(bytes, at) ? bytes.subarray(at, end) : null;
}

/** Decodes a frame's changes into the form that the commit model (a monitor) checks. */
export function changesOf(frame: Uint8Array, familyNames: readonly string[]): Change[] {
  const changes: Change[] = [];
  const text = (start: number, end: number): string => bytesOfArray(frame.subarray(start, end));
  for (let at = FRAME_HEADER; at < frame.length; at = valueEndOf(frame, at)) {
    const family = frame[at + CHANGE_HEADER]!;
    const keyEnd = keyEndOf(frame, at);
    const end = valueEndOf(frame, at);
    const place = { space: familyNames[family]!, key: text(at + CHANGE_HEADER + 1, keyEnd) };
    if (frame[at] === DELETE) changes.push({ type: "delete", ...place });
    else if (frame[at] === DELETE_RANGE)
      changes.push({
        type: "delete-range",
        ...place,
        end: frame[keyEnd] === family ? text(keyEnd + 1, end) : AFTER_ALL_KEYS,
      });
    else changes.push({ type: frame[at] === PUT ? "put" : "merge", ...place, value: text(keyEnd, end) });
  }
  return changes;
}
