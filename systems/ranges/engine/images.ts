/**
 * Streams a range's Raft snapshot out of and into the storage engine, piece by piece, in the format of `StateCodec`.
 */
import { arrayOfBytes, type Bytes, bytesOfArray } from "../../kit/byte-string.ts";
import { ByteReader, ByteWriter, concatenate } from "../../kit/bytes.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import type { LsmWrite, Snapshot } from "../../lsm/types.ts";
import type { NodeContext } from "../context.ts";
import type { Descriptor } from "../descriptor.ts";
import { checkNextKey, FRONT } from "../state.ts";
import type { Engine } from "./engine.ts";
import { endOf, NO_VALUE, PENDING, prefixOf, ROWS, readHead, SPACE_BYTES, type Space } from "./layout.ts";
import { isPending } from "./stored-rows.ts";

/**
 * Returns the size of one piece of a streamed snapshot. It is small, because hundreds of ranges may be in transfer at
 * once, each holding one piece in memory.
 */
function pieceBytesOf({ settings }: Engine): number {
  return Math.ceil(settings.unsavedBytes / 256);
}

/**
 * Yields a range's snapshot in pieces. Each piece uses a separate scan, so that a slow transfer does not keep a
 * memtable in memory.
 */
export async function* readImage(engine: Engine, space: Space, snapshot: Snapshot): AsyncGenerator<Uint8Array> {
  yield await engine.guard(() => readHead(engine, space.range, snapshot)!.front);
  const end = endOf(ROWS, space);
  let start: Bytes | null = prefixOf(ROWS, space);
  const readPiece = (from: Bytes): Uint8Array => {
    const next = engine.scan({ start: from, end }, snapshot);
    const writer = new ByteWriter();
    start = null;
    for (let entry = next(); entry !== undefined; entry = next()) {
      writer.blob(entry[0].subarray(SPACE_BYTES));
      writer.raw(entry[1]);
      if (writer.length < pieceBytesOf(engine)) continue;
      start = `${bytesOfArray(entry[0])}\0`;
      break;
    }
    return writer.finish();
  };
  while (start !== null) yield await engine.guard(() => readPiece(start!));
}

/** Parses an incoming snapshot, in chunks of any size, into engine writes to an empty storage area of the range. */
export class ImageParser {
  readonly #context: Pick<NodeContext, "codec" | "services">;
  readonly #space: Space;
  readonly #pieceBytes: number;
  #parts: Uint8Array[] = [];
  #length = 0;
  /**
   * The buffered length at which to parse next. It is at least twice the length left unparsed, so that a large
   * incomplete row is not parsed again for every chunk.
   */
  #dueLength: number;
  #front: { readonly bytes: Uint8Array; readonly descriptor: Descriptor } | null = null;
  #rowsLeft = 0;
  #rowBytes = 0;
  #lastKey: Bytes | undefined = undefined;
  /** The error that stopped the last parse, or null. Usually it only means that the data is still incomplete. */
  #error: DecodeError | null = null;

  constructor(context: Pick<NodeContext, "codec" | "services">, engine: Engine, space: Space) {
    this.#context = context;
    this.#space = space;
    this.#pieceBytes = pieceBytesOf(engine);
    this.#dueLength = this.#pieceBytes;
  }

  /**
   * Adds a chunk of the snapshot, and returns the writes that are ready. It does not throw for malformed data, because
   * the snapshot's checksum has not been verified yet.
   */
  add(bytes: Uint8Array): LsmWrite[] {
    this.#parts.push(bytes);
    this.#length += bytes.length;
    return this.#length < this.#dueLength ? [] : this.#parse();
  }

  /**
   * Returns the remaining writes, the encoded state without rows (`front`), and the total size of the rows. Throws
   * DecodeError unless the chunks formed exactly one complete snapshot.
   */
  finish(): { writes: LsmWrite[]; front: Uint8Array; bytes: number } {
    const writes = this.#parse();
    if (this.#error !== null) throw this.#error;
    if (this.#length > 0) throw new DecodeError(0, `${this.#length} bytes follow the rows of a range.`);
    return { writes, front: this.#front!.bytes, bytes: this.#rowBytes };
  }

  #parse(): LsmWrite[] {
    const bytes = concatenate(this.#parts);
    const reader = new ByteReader(bytes);
    const writes: LsmWrite[] = [];
    let parsed = 0;
    this.#error = null;
    try {
      if (this.#front === null) {
        const { descriptor, rowCount } = FRONT.read(reader);
        parsed = reader.offset;
        this.#front = { bytes: bytes.slice(0, parsed), descriptor };
        this.#rowsLeft = rowCount;
      }
      for (; this.#rowsLeft > 0; this.#rowsLeft--, parsed = reader.offset) this.#parseRow(reader, bytes, writes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#error = error;
    }
    this.#parts = [bytes.slice(parsed)];
    this.#length = bytes.length - parsed;
    this.#dueLength = Math.max(this.#pieceBytes, 2 * this.#length);
    return writes;
  }

  #parseRow(reader: ByteReader, bytes: Uint8Array, writes: LsmWrite[]): void {
    const item = this.#context.codec.item.read(reader);
    const { key } = item;
    checkNextKey(this.#front!.descriptor, this.#lastKey, key);
    this.#lastKey = key;
    this.#rowBytes += item.bytes;
    const value = bytes.subarray(reader.offset - (item.bytes - key.length), reader.offset);
    writes.push({ key: arrayOfBytes(prefixOf(ROWS, this.#space) + key), value });
    if (isPending(this.#context.services, item))
      writes.push({ key: arrayOfBytes(prefixOf(PENDING, this.#space) + key), value: NO_VALUE });
  }
}
