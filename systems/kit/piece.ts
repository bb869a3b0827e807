/** A piece of a message that exceeds one datagram, and its encoding. See large-datagrams.ts. */
import { ByteWriter, getU32 } from "./bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "./checksum.ts";

/** `boot` and `number` name a transfer among those of its sender. */
type Place = { readonly boot: number; readonly number: number; readonly offset: number; readonly total: number };

export class Piece {
  readonly place: Place;
  /** Null in the acknowledgement of a piece. */
  readonly bytes: Uint8Array | null;

  constructor(place: Place, bytes: Uint8Array | null) {
    this.place = place;
    this.bytes = bytes;
  }
}

/** Follows the checksum. With it, it tells a piece from the other messages on the same port. */
const MAGIC = 0x9ec3_71ff;

export function encodePiece({ place, bytes }: Piece): Uint8Array {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.u32(MAGIC);
  for (const value of [place.boot, place.number, place.offset, place.total]) writer.uint(value);
  writer.blob(bytes ?? new Uint8Array(0));
  return sealChecksum(writer.finish());
}

/** Returns null for bytes that are not a piece. */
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
