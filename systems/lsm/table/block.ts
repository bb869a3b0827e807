/**
 * A data block: entries by ascending key, and newest first within a key. All entries of a key are in one block.
 *
 *     entry  bytes shared with the previous key, length of the rest of the key, length of the value,
 *            4 * sequence number + kind (all LEB128), the rest of the key, the value
 *
 * Blocks are short, so they have no restart points. They are decoded only after their checksum has been verified.
 */
import { copyRange } from "../../storage/slab.ts";
import { type GrowableBuffer, NO_BYTES } from "../bytes.ts";

const ENTRY_HEADER_MAX = 20;

/** Appends an entry's header and key suffix to a block. The caller must append the value next. */
export function appendEntryHead(
  to: GrowableBuffer,
  key: GrowableBuffer,
  shared: number,
  valueLength: number,
  sequence: number,
  kind: number,
): void {
  const bytes = to.reserve(ENTRY_HEADER_MAX + key.length);
  let at = writeNumber(bytes, to.length, shared);
  at = writeNumber(bytes, at, key.length - shared);
  at = writeNumber(bytes, at, valueLength);
  at = writeNumber(bytes, at, 4 * sequence + kind);
  copyRange(key.bytes, shared, key.length, bytes, at);
  to.length = at + key.length - shared;
}

function writeNumber(bytes: Uint8Array, start: number, value: number): number {
  let at = start;
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes[at++] = (rest & 127) | 128;
  bytes[at] = rest;
  return at + 1;
}

/** Iterates over the entries of a block. The public fields describe the current entry. */
export class BlockReader {
  bytes: Uint8Array = NO_BYTES;
  shared = 0;
  /** The offset of the key's suffix, which follows the `shared` prefix of the previous key and ends at `valueStart`. */
  restStart = 0;
  valueStart = 0;
  valueEnd = 0;
  sequence = 0;
  kind = 0;
  #at = 0;
  #end = 0;

  open(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.valueEnd = start;
    this.#end = end;
  }

  /** Moves to the next entry. Returns false at the end of the block. */
  next(): boolean {
    if (this.valueEnd >= this.#end) return false;
    this.#at = this.valueEnd;
    this.shared = this.#length();
    const restLength = this.#length();
    const valueLength = this.#length();
    const { bytes } = this;
    let at = this.#at;
    let byte = bytes[at++]!;
    let sequence = (byte & 127) >>> 2;
    this.kind = byte & 3;
    for (let scale = 32; byte >= 128; scale *= 128) {
      byte = bytes[at++]!;
      sequence += (byte & 127) * scale;
    }
    this.sequence = sequence;
    this.restStart = at;
    this.valueStart = at + restLength;
    this.valueEnd = at + restLength + valueLength;
    return true;
  }

  /**
   * Moves to the newest entry of `key`, without reconstructing any key. Call it right after `open`. False if absent.
   */
  find(key: Uint8Array): boolean {
    const { bytes } = this;
    // The previous key is smaller than the wanted one, and has `matched` bytes in common with it.
    for (let matched = 0; this.next() && this.shared >= matched; ) {
      if (this.shared > matched) continue;
      let at = this.restStart;
      for (; at < this.valueStart && matched < key.length && bytes[at] === key[matched]; at++) matched += 1;
      if (matched === key.length) return at === this.valueStart;
      if (at < this.valueStart && bytes[at]! > key[matched]!) return false;
    }
    return false;
  }

  /**
   * Moves to the next entry, and returns true if it has the same key as the current one, whose length is `keyLength`.
   */
  nextOfKey(keyLength: number): boolean {
    return this.next() && this.shared === keyLength && this.restStart === this.valueStart;
  }

  #length(): number {
    let byte = this.bytes[this.#at++]!;
    let value = byte & 127;
    for (let shift = 7; byte >= 128; shift += 7) {
      byte = this.bytes[this.#at++]!;
      value |= (byte & 127) << shift;
    }
    return value;
  }
}
