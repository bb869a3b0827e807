/** A table as statements use it: its definition, with types and column positions resolved. */
import type { Node } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import { dataPrefix } from "../storage/keys.ts";
import { enumTypeOf, type SqlType, typeByOid, type Value } from "../types/index.ts";
import {
  type ColumnDefinition,
  type IndexDefinition,
  isSameRelation,
  type RelationName,
  type TableDefinition,
} from "./definition.ts";

export type Column = ColumnDefinition & { readonly type: SqlType };

export type Index = IndexDefinition & {
  /** For each index key, the position of its column in a table row, or -1 if the key is an expression. */
  readonly columns: readonly number[];
  /**
   * The key prefix of the index's entries in the store. For a clustered index, it is the prefix of the table's rows.
   */
  readonly prefix: Bytes;
};

export type Table = Omit<TableDefinition, "columns" | "indexes"> & {
  readonly definition: TableDefinition;
  /** The key prefix of the table's rows in the store. */
  readonly prefix: Bytes;
  readonly columns: readonly Column[];
  /** The SQL types of the enums in the table's `enums`. */
  readonly types?: readonly SqlType[];
  readonly indexes: readonly Index[];
  /**
   * The indexes that a scan may read: those that have no expression keys and are valid in the transaction's snapshot.
   * All are in ascending order, with nulls last.
   */
  readonly readableIndexes: readonly Index[];
  /**
   * Positions of the columns that a foreign key could refer to. An update that changes such a column takes the
   * strongest row lock.
   */
  readonly keyColumns: readonly number[];
};

export function tableOf(definition: TableDefinition): Table {
  const prefix = dataPrefix(definition.id);
  const indexes = definition.indexes.map((index) => ({
    ...index,
    columns: index.keys.map((key) => positionOf(definition, key)),
    prefix: index.isClustered ? prefix : dataPrefix(index.id),
  }));
  const types = (definition.enums ?? []).map(enumTypeOf);
  const typeOf = (oid: number) =>
    typeByOid(oid) ?? types.flatMap((type) => [type, type.array!]).find((type) => type.oid === oid)!;
  return {
    ...definition,
    definition,
    prefix,
    types,
    columns: definition.columns.map((column) => ({ ...column, type: typeOf(column.typeOid) })),
    indexes,
    readableIndexes: indexes.filter(({ columns }) => !columns.includes(-1)),
    keyColumns: [...new Set(indexes.filter(isCandidateKey).flatMap(({ columns }) => columns))],
  };
}

export function enumIn({ types = [] }: Table, name: RelationName): SqlType | null {
  return types.find(({ enumeration }) => isSameRelation(enumeration!, name)) ?? null;
}

/** Returns the position of the column `name` in the table's rows, or -1 if there is no such column. */
export function positionOf(table: Pick<TableDefinition, "columns">, name: string | Node): number {
  return table.columns.findIndex((column) => column.name === name);
}

export function isCandidateKey({ isUnique, predicate, keys }: IndexDefinition): boolean {
  return isUnique && predicate === null && keys.every((key) => typeof key === "string");
}

/**
 * True if the rows `a` and `b`, before and after an update, differ in one of the key `columns`. Values are compared by
 * representation, so 1.0 and 1.00 differ, as in Postgres.
 */
export function rewritesKey(
  table: Table,
  columns: readonly number[],
  a: readonly Value[],
  b: readonly Value[],
): boolean {
  return columns.some((at) => {
    const x = a[at]!;
    const y = b[at]!;
    const { type } = table.columns[at]!;
    return !Object.is(x, y) && (x === null || y === null || type.format(x) !== type.format(y));
  });
}

/** True if the rows `a` and `b` differ in one of `columns`, by each type's comparison. Two nulls count as equal. */
export function differIn(table: Table, columns: readonly number[], a: readonly Value[], b: readonly Value[]): boolean {
  return columns.some((at) => {
    const x = a[at]!;
    const y = b[at]!;
    return x !== y && (x === null || y === null || table.columns[at]!.type.compare(x, y) !== 0);
  });
}
