/** A range's snapshot, in the bytes of `StateCodec`, as it is read from the engine and written to it piece by piece. */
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

/** Hundreds of ranges may be in transfer at a time, and each holds one piece. */
function pieceBytesOf({ settings }: Engine): number {
  return Math.ceil(settings.unsavedBytes / 256);
}

/** Each piece is a scan of its own, so a slow transfer keeps no memtable alive. */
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

/** Turns the bytes of a snapshot, cut anywhere, into writes to an empty space. */
export class ImageParser {
  readonly #context: Pick<NodeContext, "codec" | "services">;
  readonly #space: Space;
  readonly #pieceBytes: number;
  #parts: Uint8Array[] = [];
  #length = 0;
  /** What could not be parsed is tried again when it has doubled. */
  #dueLength: number;
  #front: { readonly bytes: Uint8Array; readonly descriptor: Descriptor } | null = null;
  #rowsLeft = 0;
  #rowBytes = 0;
  #lastKey: Bytes | undefined = undefined;
  /** Why the rest could not be parsed. Usually it is only incomplete. */
  #error: DecodeError | null = null;

  constructor(context: Pick<NodeContext, "codec" | "services">, engine: Engine, space: Space) {
    this.#context = context;
    this.#space = space;
    this.#pieceBytes = pieceBytesOf(engine);
    this.#dueLength = this.#pieceBytes;
  }

  /** Never throws: the bytes have not been verified yet. */
  add(bytes: Uint8Array): LsmWrite[] {
    this.#parts.push(bytes);
    this.#length += bytes.length;
    return this.#length < this.#dueLength ? [] : this.#parse();
  }

  /** The last writes, the front and the size of the rows. Throws DecodeError unless the bytes were a whole state. */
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
