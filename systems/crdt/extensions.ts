/**
 * Markers that extend the encodings of CRDT states and operations. Documents need the extensions to erase data, and to
 * record what an undo has restored.
 *
 * A marker is the bytes 0x80 0x00 and a positive number. Those two bytes are not a valid LEB128 number or kind byte, so
 * a marker can precede either. Data that uses no extension has no marker, so it is encoded exactly as outside a
 * document. Only an `ExtendedReader` accepts markers, so a CRDT outside a document refuses them.
 */
import { recognizeCopies } from "../../sim/copies.ts";
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { NameTable } from "../kit/name-table.ts";

/** A reader that accepts the extension markers described above, which only documents may contain. */
export class ExtendedReader extends ByteReader {
  static {
    recognizeCopies(ExtendedReader, "ExtendedReader");
  }

  /**
   * Keeps one instance of each short-lived encoding class alive. Without any instance, a full garbage collection drops
   * V8's hidden class for it, which deoptimizes all code that edits a document.
   */
  static readonly residents: readonly object[] = [
    new ExtendedReader(new Uint8Array()),
    new ByteWriter(),
    new NameTable(),
  ];

  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array, offset?: number, end?: number) {
    super(bytes, offset, end);
    this.#bytes = bytes;
  }

  get isAtMarker(): boolean {
    return this.#bytes[this.offset] === 0x80 && this.#bytes[this.offset + 1] === 0;
  }
}

/** Writes a marker with the number `value`, or nothing if `value` is 0. */
export function writeMarker(writer: ByteWriter, value: number): void {
  if (value === 0) return;
  writer.u16(0x8000);
  writer.uint(value);
}

/** Returns the number of the marker at the reader's offset, or 0 if there is none. `what` names it in errors. */
export function readMarker(reader: ByteReader, what: string, max: number = Number.MAX_SAFE_INTEGER): number {
  if (!(reader instanceof ExtendedReader && reader.isAtMarker)) return 0;
  reader.u16(what);
  const value = reader.uint(what);
  if (value === 0 || value > max) reader.fail(`${what} is ${value}, expected 1 to ${max}.`);
  return value;
}
