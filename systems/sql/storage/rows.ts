/**
 * Stored rows: a version byte, a byte that says whether the primary key has ever changed, the row id, and then for each
 * attribute its length plus one (0 for null; seven bits a byte, low ones first) and its bytes.
 *
 * Updates keep the id, which distinguishes an updated row from one that was deleted and inserted again.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import { unknownFormat } from "../catalog/definition.ts";
import type { Table } from "../catalog/table.ts";
import type { Found, Row } from "../execution.ts";
import type { Value } from "../types/index.ts";

export type StoredRow = Found & { readonly stored: Bytes };

const VERSION = "\x01";
const HEADER_BYTES = 14;

export function rowIdOf(stored: Bytes): Bytes {
  return stored.slice(2, HEADER_BYTES);
}

export function hasMoved(stored: Bytes): boolean {
  return stored[1] === "\x01";
}

export function encodeRow({ columns }: Table, row: Row, id: Bytes, isMoved: boolean): Bytes {
  let stored = VERSION + (isMoved ? "\x01" : "\0") + id;
  let attribute = 1;
  for (let at = 0; at < columns.length; at++, attribute++) {
    const column = columns[at]!;
    for (; attribute < column.attribute; attribute++) stored += "\0";
    const value = row[at]!;
    const bytes = value === null ? "" : column.type.store(value);
    let size = value === null ? 0 : bytes.length + 1;
    for (; size > 127; size >>>= 7) stored += String.fromCharCode(128 | (size & 127));
    stored += String.fromCharCode(size) + bytes;
  }
  return stored;
}

export function decodeRow({ columns }: Table, key: Bytes, stored: Bytes): StoredRow {
  if (stored[0] !== VERSION) throw unknownFormat("a row", stored);
  const row: Value[] = [];
  for (let attribute = 1, at = HEADER_BYTES; row.length < columns.length; attribute++) {
    const column = columns[row.length]!;
    if (at >= stored.length) {
      row.push(column.missing === null ? null : column.type.load(column.missing));
      continue;
    }
    let size = 0;
    for (let shift = 0, byte = 128; byte > 127; shift += 7) size |= ((byte = stored.charCodeAt(at++)) & 127) << shift;
    const end = size === 0 ? at : at + size - 1;
    if (attribute === column.attribute) row.push(size === 0 ? null : column.type.load(stored.slice(at, end)));
    at = end;
  }
  return { key, row, stored };
}
