/** Encodes one sorted table into a buffer, from which the caller drains complete blocks to the file. */
import { getU32, setU32 } from "../../kit/bytes.ts";
import { assertInvariant } from "../../storage/invariant.ts";
import { GrowableBuffer, NO_BYTES } from "../bytes.ts";
import { type Context, FORMAT_VERSION } from "../files.ts";
import { appendEntryHead } from "./block.ts";
import { addToFilter, hashKey, newFilter, probesFor } from "./bloom.ts";
import { INDEX_HEADER, RECORD_BYTES, type TableInfo } from "./table.ts";

/** Maximum number of keys in a block. It bounds the linear search in a block of small entries. */
const BLOCK_KEYS_MAX = 64;

export class TableBuilder {
  readonly #context: Context;
  readonly #output: GrowableBuffer;
  /** The number of bytes already drained from `#output` to the file. */
  #taken = 0;
  /** The offset in `#output` at which the unfinished block starts. */
  #blockStart = 0;
  #blockKeys = 0;
  #firstKey = NO_BYTES;
  /** The key last added. Invariant: keys are added in ascending order, and one key's sequence numbers descend. */
  readonly #lastKey = new GrowableBuffer();
  #lastSequence = 0;
  readonly #records = new GrowableBuffer();
  readonly #separators = new GrowableBuffer();
  readonly #hashes = new GrowableBuffer();
  #sequenceMin = Number.MAX_SAFE_INTEGER;
  #sequenceMax = 0;

  constructor(context: Context, output: GrowableBuffer) {
    this.#context = context;
    this.#output = output;
    output.length = 0;
  }

  get bytes(): number {
    return this.#taken + this.#output.length;
  }

  add(
    key: GrowableBuffer,
    sequence: number,
    kind: number,
    value: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    const last = this.#lastKey;
    const limit = Math.min(key.length, last.length);
    let shared = 0;
    while (shared < limit && key.bytes[shared] === last.bytes[shared]) shared += 1;
    const isInOrder =
      shared < key.length
        ? shared === last.length || key.bytes[shared]! > last.bytes[shared]!
        : shared === last.length && sequence < this.#lastSequence;
    assertInvariant(this.#context.host, isInOrder, "the entries of a table are in order");
    this.#lastSequence = sequence;
    if (shared < key.length) {
      if (last.length === 0) this.#firstKey = key.bytes.slice(0, key.length);
      const length = this.#output.length - this.#blockStart;
      if (length >= this.#context.settings.blockBytes || this.#blockKeys === BLOCK_KEYS_MAX) {
        if (shared + 1 < key.length) this.#endBlock(key.bytes, shared + 1);
        else this.#endBlock(last.bytes, last.length);
      }
      last.length = shared;
      last.append(key.bytes, shared, key.length);
      appendU32(this.#hashes, hashKey(key.bytes, 0, key.length));
      if (this.#blockKeys++ === 0) shared = 0;
    }
    appendEntryHead(this.#output, key, shared, valueEnd - valueStart, sequence, kind);
    this.#output.append(value, valueStart, valueEnd);
    this.#sequenceMin = Math.min(this.#sequenceMin, sequence);
    this.#sequenceMax = Math.max(this.#sequenceMax, sequence);
  }

  /** Passes the complete blocks to `write`. Nothing may be added meanwhile. */
  async drain(write: (offset: number, bytes: Uint8Array) => Promise<void>): Promise<void> {
    const output = this.#output;
    const length = this.#blockStart;
    if (length === 0) return;
    await write(this.#taken, output.bytes.subarray(0, length));
    output.bytes.copyWithin(0, length, output.length);
    output.length -= length;
    this.#taken += length;
    this.#blockStart = 0;
  }

  /** Ends the table, which must not be empty, by appending its index. The next `drain` writes all remaining bytes. */
  finish(number: number, sweptSequence: number): TableInfo {
    const { settings, checksum } = this.#context;
    const output = this.#output;
    this.#endBlock(this.#lastKey.bytes, this.#lastKey.length);
    const indexStart = this.bytes;
    const at = output.length;
    const probes = probesFor(settings.bloomBitsPerKey);
    const filter = newFilter(this.#hashes.length / 4, settings.bloomBitsPerKey);
    for (let i = 0; i < this.#hashes.length; i += 4) addToFilter(filter, probes, getU32(this.#hashes.bytes, i) | 0);
    const header = new Uint8Array(INDEX_HEADER);
    header.set([FORMAT_VERSION, probes]);
    setU32(header, 2, this.#records.length / RECORD_BYTES);
    for (const part of [header, this.#records.view(), this.#separators.view(), filter])
      output.append(part, 0, part.length);
    this.#blockStart = output.length;
    return {
      number,
      bytes: this.bytes,
      indexStart,
      indexChecksum: checksum(output.bytes, at, output.length, 0),
      firstKey: this.#firstKey,
      lastKey: this.#lastKey.view().slice(),
      sequenceMin: this.#sequenceMin,
      sequenceMax: this.#sequenceMax,
      sweptSequence,
    };
  }

  #endBlock(separator: Uint8Array, length: number): void {
    const output = this.#output;
    this.#separators.append(separator, 0, length);
    appendU32(this.#records, this.bytes);
    appendU32(this.#records, this.#context.checksum(output.bytes, this.#blockStart, output.length, 0));
    appendU32(this.#records, this.#separators.length);
    this.#blockStart = output.length;
    this.#blockKeys = 0;
  }
}

function appendU32(to: GrowableBuffer, value: number): void {
  setU32(to.reserve(4), to.length, value);
  to.length += 4;
}
