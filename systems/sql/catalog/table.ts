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
  /** For each key, its position in a row, or -1 for an expression. */
  readonly columns: readonly number[];
  /** Of its entries, or of the rows if it is clustered. */
  readonly prefix: Bytes;
};

export type Table = Omit<TableDefinition, "columns" | "indexes"> & {
  readonly definition: TableDefinition;
  /** Of the keys of its rows. */
  readonly prefix: Bytes;
  readonly columns: readonly Column[];
  /** Of its `enums`. */
  readonly types?: readonly SqlType[];
  readonly indexes: readonly Index[];
  /** The indexes without expressions that the transaction's snapshot can use. All ascend, with nulls last. */
  readonly readableIndexes: readonly Index[];
  /** The columns that a foreign key could refer to. Changing one takes the strongest row lock. */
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

/** -1 if the table has no such column. */
export function positionOf(table: Pick<TableDefinition, "columns">, name: string | Node): number {
  return table.columns.findIndex((column) => column.name === name);
}

export function isCandidateKey({ isUnique, predicate, keys }: IndexDefinition): boolean {
  return isUnique && predicate === null && keys.every((key) => typeof key === "string");
}

/** Whether an update has changed one of these key columns. As in Postgres, 1.0 and 1.00 are different keys here. */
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

/** Whether two rows differ in one of these columns. Nulls equal each other. */
export function differIn(table: Table, columns: readonly number[], a: readonly Value[], b: readonly Value[]): boolean {
  return columns.some((at) => {
    const x = a[at]!;
    const y = b[at]!;
    return x !== y && (x === null || y === null || table.columns[at]!.type.compare(x, y) !== 0);
  });
}
