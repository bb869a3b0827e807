/**
 * The keys of the SQL layer in the transactional store. Ids have four bytes.
 *
 *     sql/c <id>                         the counter of a sequence; id 0 counts the ids
 *     sql/d <table> <primary key>        a row; without a primary key: 03 <row id>
 *     sql/d <index> <values>             an entry of a unique index without nulls; its value is the end of the row's key
 *     sql/d <index> <values> <row's key> any other entry, with the same value
 *     sql/m <table> <row id>             the key of a row whose primary key has changed
 *     sql/n <schema> 00 <name>           the definition of a relation or a type; its lock is the table lock
 *     sql/s <schema>                     a schema other than public
 */
import { type Bytes, bytesOfText } from "../../kit/byte-string.ts";
import type { RelationName } from "../catalog/definition.ts";
import type { SqlType, Value } from "../types/index.ts";

export const RELATIONS = "sql/n";
export const SCHEMAS = "sql/s";
export const DATA = "sql/d";

/** The first byte of a value in a key. Nulls sort last. */
export const PRESENT = "\x01";
export const ABSENT = "\x02";
/** It differs from both, since the rows of a table whose primary key was dropped keep their keys. */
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

/** One value of a key. The parts of a key are concatenated, and what follows a part starts below FF. */
export function keyPart(type: SqlType, value: Value): Bytes {
  return value === null ? ABSENT : PRESENT + type.key(value);
}
