/** A piece of a message that exceeds one datagram, and its encoding. See large-datagrams.ts. */
import { ByteWriter, getU32 } from "./bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "./checksum.ts";

/**
 * The position of a piece. `boot` and `number` identify the transfer at its sender, `offset` is the piece's first byte,
 * and `total` is the message's length.
 */
type Place = { readonly boot: number; readonly number: number; readonly offset: number; readonly total: number };

export class Piece {
  readonly place: Place;
  /** The data of the piece, or null if this is an acknowledgement. */
  readonly bytes: Uint8Array | null;

  constructor(place: Place, bytes: Uint8Array | null) {
    this.place = place;
    this.bytes = bytes;
  }
}

/**
 * The number that follows a piece's checksum. Together they distinguish a piece from other messages on the same port.
 */
const MAGIC = 0x9ec3_71ff;

export function encodePiece({ place, bytes }: Piece): Uint8Array {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.u32(MAGIC);
  for (const value of [place.boot, place.number, place.offset, place.total]) writer.uint(value);
  writer.blob(bytes ?? new Uint8Array(0));
  return sealChecksum(writer.finish());
}

/** Decodes a piece. Returns null if the bytes are not a valid piece. */
export function decodePiece(encoded: Uint8Array): Piece | null {
  if (encoded.length < CHECKSUM_BYTES + 4 || getU32(encoded, CHECKSUM_BYTES) !== MAGIC) return null;
  try {
    const reader = openChecksum(encoded);
    reader.u32("the magic number");
    const boot = reader.uint("a boot");
    const number = reader.uint("a transfer");
    const offset = reader.uint("an offset");
    const total = reader.uint("a length");
    const bytes = reader.blob("a piece");
    reader.end();
    if (offset + bytes.length > total) return null;
    return new Piece({ boot, number, offset, total }, bytes.length === 0 ? null : bytes);
  } catch {
    return null;
  }
}
