/**
 * The layout of the SQL layer's keys in the transactional store. Ids have four bytes.
 *
 *     sql/b                              the name of the database; absent until a session creates or uses a table
 *     sql/c <id>                         the counter of a sequence; counter 0 allocates ids
 *     sql/d <table> <primary key>        a row; without a primary key: 03 <row id>
 *     sql/d <index> <values>             a unique index's entry without nulls; its value is the row's key suffix
 *     sql/d <index> <values> <row's key> any other index entry, with the same value
 *     sql/m <table> <row id>             the current key of a row whose primary key has changed
 *     sql/n <schema> 00 <name>           the definition of a relation or a type; its lock is the table lock
 *     sql/s <schema>                     a schema other than public
 */
import { type Bytes, bytesOfText } from "../../kit/byte-string.ts";
import type { RelationName } from "../catalog/definition.ts";
import type { SqlType, Value } from "../types/index.ts";

export const DATABASE_NAME = "sql/b";
export const RELATIONS = "sql/n";
export const SCHEMAS = "sql/s";
export const DATA = "sql/d";

/** The first byte of a non-null value in a key. It is lower than ABSENT, the byte for null, so that nulls sort last. */
export const PRESENT = "\x01";
export const ABSENT = "\x02";
/**
 * The first byte of a row key that holds a row id instead of a primary key. It differs from PRESENT and ABSENT, because
 * existing rows keep their keys when a table's primary key is dropped.
 */
export const HIDDEN = "\x03";

export function bytesOfId(id: number): Bytes {
  return String.fromCharCode(id >>> 24, (id >>> 16) & 255, (id >>> 8) & 255, id & 255);
}

export function counterKey(id: number): Bytes {
  return `sql/c${bytesOfId(id)}`;
}

export function dataPrefix(id: number): Bytes {
  return DATA + bytesOfId(id);
}

export function movesPrefix(tableId: number): Bytes {
  return `sql/m${bytesOfId(tableId)}`;
}

export function relationKey({ schema, name }: RelationName): Bytes {
  return `${RELATIONS}${bytesOfText(schema)}\0${bytesOfText(name)}`;
}

export function schemaKey(schema: string): Bytes {
  return SCHEMAS + bytesOfText(schema);
}

/**
 * Encodes one value as a part of a key. Parts are concatenated, and whatever follows a part starts with a byte below
 * 0xFF, so appending 0xFF gives an upper bound.
 */
export function keyPart(type: SqlType, value: Value): Bytes {
  return value === null ? ABSENT : PRESENT + type.key(value);
}
