/**
 * The encoding of stored rows: a version byte, a byte that is 1 if the primary key has ever changed, and the 12-byte
 * row id. Each attribute follows as a varint of its length plus one (0 for null, low bits first), and then its bytes.
 *
 * Updates keep the row id, which distinguishes an updated row from one that was deleted and inserted again.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import { unknownFormat } from "../catalog/definition.ts";
import type { Table } from "../catalog/table.ts";
import type { Found, Row } from "../execution.ts";
import type { Value } from "../types/index.ts";

export type StoredRow = Found & { readonly stored: Bytes };

const VERSION = "\x01";
const HEADER_BYTES = 14;
/** After this many reads of single columns, a scanned row is decoded completely and cached. */
const SINGLE_READS_MAX = 3;
const SINGLE_BYTES_MAX = 64;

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

/** A row that is decoded on demand, since filters and aggregates read few of its columns. */
export class ScannedRow implements StoredRow {
  readonly stored: Bytes;
  readonly #table: Table;
  readonly #slice: Bytes;
  #key: Bytes | null = null;
  #row: Row | null = null;
  #reads = 0;

  constructor(table: Table, key: Bytes, stored: Bytes) {
    if (stored[0] !== VERSION) throw unknownFormat("a row", stored);
    this.#slice = key;
    this.stored = stored;
    this.#table = table;
  }

  /**
   * Returns a copy of the row's key, because V8 compares the sliced string that a scan returns several times more
   * slowly.
   */
  get key(): Bytes {
    return (this.#key ??= this.#slice[0] + this.#slice.slice(1));
  }

  get row(): Row {
    return (this.#row ??= decodeRow(this.#table, this.#slice, this.stored).row);
  }

  valueAt(position: number): Value {
    if (this.#row !== null || this.#reads++ === SINGLE_READS_MAX) return this.row[position]!;
    const { stored } = this;
    const { attribute, type } = this.#table.columns[position]!;
    for (let next = 1, at = HEADER_BYTES; at < stored.length; next++) {
      let size = 0;
      for (let shift = 0, byte = 128; byte > 127; shift += 7) size |= ((byte = stored.charCodeAt(at++)) & 127) << shift;
      if (next === attribute && size <= SINGLE_BYTES_MAX)
        return size === 0 ? null : type.load(stored.slice(at, at + size - 1));
      if (size > 0) at += size - 1;
    }
    return this.row[position]!;
  }
}
