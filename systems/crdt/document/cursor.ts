/**
 * Cursors in a document's lists. A cursor is the dot of an element together with a side of that element, or an end of
 * the list. Its position depends only on the state, so all documents with the same updates resolve it identically.
 *
 * The encoding is a CRC-32, the format version, a CRC-32 of the list's path, the side, and the dot if there is one.
 * Every list numbers its own dots, so without the path a cursor could resolve in the wrong list. The dots start again
 * after an erasure, so version 2 adds a CRC-32 of the path's generations. It is written only if one of them is not 0.
 */
import { ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { isBytes, refuse } from "../arguments.ts";
import { type Dot, readDot, writeDot } from "../causal/clock.ts";
import type { Copy } from "../lists/copies.ts";
import { checkRange } from "../lists/lists.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { Span } from "../lists/span.ts";
import { CrdtError, violation } from "../violation.ts";
import { checksumOfJson, generationsOf } from "./erasure.ts";
import type { Place } from "./place.ts";
import type { ListShape } from "./shape.ts";

/**
 * The side on which a cursor is anchored: `"before"` the element that follows its position, or `"after"` the element
 * that precedes it.
 */
export type CursorSide = "before" | "after";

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
  const generations = checksumOfGenerations(place);
  writer.byte(generations === null ? 1 : 2);
  writer.u32(checksumOfJson(place.names()));
  if (generations !== null) writer.u32(generations);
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
  if (format !== 1 && format !== 2)
    reader.failBefore(`the cursor has format ${format}; this library reads formats 1 and 2.`);
  const path = reader.u32("the path");
  const generations = format === 1 ? null : reader.u32("the generations");
  const side = reader.byte("the side");
  if (side !== SIDE.before && side !== SIDE.after) reader.failBefore("expected the result of cursorAt().");
  const dot = reader.remaining === 0 ? null : readDot(reader);
  reader.end();
  if (path !== checksumOfJson(place.names())) {
    const message = `the cursor is not one of ${JSON.stringify(place.names())}. Pass it to the field that made it.`;
    throw new CrdtError(violation("foreign-context", message));
  }
  if (generations !== checksumOfGenerations(place)) return null;
  if (dot === null) return side === SIDE.before ? list.length : 0;
  const span = follow(list, dot);
  if (span === undefined) return null;
  return side === SIDE.after && span.content !== null ? span.position + 1 : span.position;
}

/**
 * Returns the element that stands for `dot` now: the element itself, or its latest copy if it was deleted and restored.
 * If several users have restored it, a visible copy is preferred, and then the first one in the list.
 */
function follow(list: OriginList<unknown>, dot: Dot): Span<unknown> | undefined {
  const latest: Span<unknown>[] = [];
  const visited = new Set<Copy>();
  const queue = [dot];
  for (const { actor, counter } of queue) {
    const [span] = list.spansOf({ actor, counter, length: 1 });
    const copies = span?.content === null ? (list.copies?.of(span).filter((copy) => !visited.has(copy)) ?? []) : [];
    if (span !== undefined && copies.length === 0) latest.push(span);
    for (const copy of copies) {
      visited.add(copy);
      queue.push({ actor: copy.actor, counter: copy.counter + counter - copy.source.counter });
    }
  }
  return latest.sort((a, b) => Number(a.content === null) - Number(b.content === null) || a.position - b.position)[0];
}

function listAt(place: Place): OriginList<unknown> {
  const { family, type } = place.shape as ListShape;
  if (family !== "origin") throw new TypeError(`The type ${type.name} has no cursors. Use a Fugue or RGA list.`);
  return place.get();
}

/**
 * Returns a checksum of the generations (erasure counts) of the keys and items on the path to `place`. Returns null if
 * none of them was ever erased.
 */
function checksumOfGenerations(place: Place): number | null {
  const generations = generationsOf(place);
  return generations.some((generation) => generation > 0) ? checksumOfJson(generations) : null;
}
