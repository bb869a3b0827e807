/**
 * Cursors in a document's lists. A cursor is the dot of an element together with a side of that element, or an end of
 * the list. Its position depends only on the state, so all documents with the same updates resolve it identically.
 *
 * The encoding is a CRC-32, the format version, a CRC-32 of the list's path, the side, and the dot if there is one.
 * Every list numbers its own dots, so without the path a cursor could resolve in the wrong list.
 */
import { ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { isBytes, refuse } from "../arguments.ts";
import { readDot, writeDot } from "../causal/clock.ts";
import { checkRange } from "../lists/lists.ts";
import type { OriginList } from "../lists/origin-list.ts";
import { CrdtError, violation } from "../violation.ts";
import type { Place } from "./place.ts";
import type { ListShape } from "./shape.ts";

/**
 * The side on which a cursor is anchored: `"before"` the element that follows its position, or `"after"` the element
 * that precedes it.
 */
export type CursorSide = "before" | "after";

const FORMAT = 1;
/**
 * The byte that encodes a cursor's side. The values differ from `KIND` in format.ts, so that a document's other
 * encodings are never mistaken for a cursor.
 */
const SIDE = { before: 3, after: 4 } as const;

export function cursorAt(place: Place, position: number, side: CursorSide): Uint8Array {
  const list = listAt(place);
  checkRange(position, 0, list.length);
  if (side !== "before" && side !== "after") refuse(side, 'the side of a cursor, "before" or "after"');
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.byte(FORMAT);
  writer.u32(checksumOfPath(place));
  writer.byte(SIDE[side]);
  const element = side === "before" ? position : position - 1;
  if (element >= 0 && element < list.length) writeDot(writer, list.rangesAt(element, 1)[0]!);
  return sealChecksum(writer.finish());
}

export function positionOf(place: Place, cursor: Uint8Array | ArrayBuffer): number | null {
  const list = listAt(place);
  if (typeof cursor?.byteLength !== "number") throw new TypeError("Expected a Uint8Array or an ArrayBuffer.");
  const reader = openChecksum(isBytes(cursor) ? cursor : new Uint8Array(cursor));
  const format = reader.byte("the format");
  if (format !== FORMAT) reader.failBefore(`the cursor has format ${format}; this library reads format ${FORMAT}.`);
  const path = reader.u32("the path");
  const side = reader.byte("the side");
  if (side !== SIDE.before && side !== SIDE.after) reader.failBefore("expected the result of cursorAt().");
  const dot = reader.remaining === 0 ? null : readDot(reader);
  reader.end();
  if (path !== checksumOfPath(place)) {
    const message = `the cursor is not one of ${JSON.stringify(place.names())}. Pass it to the field that made it.`;
    throw new CrdtError(violation("foreign-context", message));
  }
  if (dot === null) return side === SIDE.before ? list.length : 0;
  const [span] = list.spansOf({ ...dot, length: 1 });
  if (span === undefined) return null;
  return side === SIDE.after && span.content !== null ? span.position + 1 : span.position;
}

function listAt(place: Place): OriginList<unknown> {
  const { family, type } = place.shape as ListShape;
  if (family !== "origin") throw new TypeError(`The type ${type.name} has no cursors. Use a Fugue or RGA list.`);
  return place.get();
}

function checksumOfPath(place: Place): number {
  const writer = new ByteWriter();
  writer.text(JSON.stringify(place.names()));
  return crc32(writer.finish());
}
