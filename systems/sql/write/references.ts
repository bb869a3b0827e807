/** Finds the rows at the other end of a foreign key. */
import type { Bytes } from "../../kit/byte-string.ts";
import type { Reader } from "../../transactions/index.ts";
import type { ForeignKey } from "../catalog/definition.ts";
import { type Index, positionOf, type Table } from "../catalog/table.ts";
import { fieldsOfTable, SqlError } from "../errors.ts";
import type { Execution, Row } from "../execution.ts";
import { textOf } from "../storage/bound-table.ts";
import { keyPart } from "../storage/keys.ts";
import { keepsSnapshot, lockAtOnce, lockKeys, lockRow, type RowLock } from "../storage/row-locks.ts";
import type { StoredRow } from "../storage/rows.ts";
import { KEY_BYTES_MAX, scanTable } from "../storage/scan.ts";

/**
 * One side of a foreign key: the child or the parent table, with the positions of its key columns in the constraint's
 * order.
 */
export type ForeignKeySide = { readonly table: Table; readonly columns: readonly number[] };

export type Reference = { readonly key: ForeignKey; readonly child: ForeignKeySide; readonly parent: ForeignKeySide };

export const KEY_SHARE: RowLock = { mode: "key-share", seesStatement: true };

export function sideOf(table: Table, names: readonly string[]): ForeignKeySide {
  return { table, columns: names.map((name) => positionOf(table, name)) };
}

/**
 * Encodes a row's values in the foreign key's columns. Matching child and parent rows give the same bytes. Returns null
 * if any value is null, because such a row refers to nothing. `order` selects and reorders the columns.
 */
export function valuesOf(
  { table, columns }: ForeignKeySide,
  row: Row,
  order: readonly number[] | null = null,
): Bytes | null {
  const positions = order?.map((at) => columns[at]!) ?? columns;
  if (positions.some((at) => row[at] === null)) return null;
  return positions.map((at) => keyPart(table.columns[at]!.type, row[at]!)).join("");
}

/**
 * Returns, for each leading column of `index`, its position among the foreign key's columns. Stops at the first index
 * column that is not part of the foreign key.
 */
function orderIn({ columns }: ForeignKeySide, index: Index): number[] {
  const order = index.columns.map((position) => columns.indexOf(position));
  return order.includes(-1) ? order.slice(0, order.indexOf(-1)) : order;
}

/**
 * Yields the rows on the side `to` of a foreign key that match any of `rows` on the side `from`. Without a suitable
 * index, it scans the table once.
 */
export async function* matching(
  execution: Execution,
  reader: Reader,
  from: ForeignKeySide,
  rows: readonly Row[],
  to: ForeignKeySide,
): AsyncGenerator<StoredRow, void> {
  const wanted = new Set(rows.map((row) => valuesOf(from, row)));
  const [best] = to.table.indexes
    .filter(({ predicate }) => predicate === null)
    .map((index) => ({ index, order: orderIn(to, index) }))
    .sort((a, b) => b.order.length - a.order.length);
  const prefixes = [...new Set(rows.map((row) => valuesOf(from, row, best?.order)!))].sort();
  const access = best?.order.length ? { index: best.index, prefixes, length: best.order.length } : null;
  for await (const batch of scanTable(execution, to.table, access, reader)) {
    yield* batch.filter(({ row }) => wanted.has(valuesOf(to, row)));
  }
}

/**
 * Locks the parent row of each of `children` in "key-share" mode, and returns the children that have no parent. No
 * child may have a null in the foreign key.
 */
export async function lockParents<Child extends { readonly row: Row }>(
  execution: Execution,
  { key, child, parent }: Reference,
  children: readonly Child[],
): Promise<Child[]> {
  const { transaction } = execution;
  const index = parent.table.indexes.find(({ name }) => name === key.index)!;
  const order = orderIn(parent, index);
  const keyOf = (row: Row): Bytes => index.prefix + valuesOf(child, row, order)!;
  const byKey = new Map(children.map(({ row }) => [keyOf(row), row]));
  const isSnapshot = keepsSnapshot(execution);
  if (index.isClustered && [...byKey.keys()].every(({ length }) => length <= KEY_BYTES_MAX)) {
    const isVisible = ({ value, isChanged }: { value: Bytes | null; isChanged: boolean }): boolean =>
      value !== null && !(isSnapshot && isChanged);
    if ((await lockAtOnce(execution, [...byKey.keys()], KEY_SHARE, isVisible)) !== null) return [];
  }
  // Read the parent rows before locking them, so as not to wait for a parent that another transaction is still
  // inserting.
  const reader = isSnapshot ? transaction.statement() : transaction.latest();
  const readable = isSnapshot
    ? { ...parent, table: { ...parent.table, indexes: parent.table.readableIndexes } }
    : parent;
  const present = new Set<Bytes | null>();
  for await (const found of matching(execution, reader, child, [...byKey.values()], readable)) {
    const values = valuesOf(parent, found.row, order)!;
    const locked = await lockRow(execution, parent.table, found, KEY_SHARE);
    if (locked === null || valuesOf(parent, locked.row, order) !== values) continue;
    // Also lock the parent's index entry. If a key-share lock is lost, only a deletion of the locked key is detected,
    // and a change of the referenced key deletes the index entry rather than the row.
    const [entry] = index.isClustered ? [] : await lockKeys(execution, [index.prefix + values], KEY_SHARE);
    if (entry?.value !== null) present.add(index.prefix + values);
  }
  return children.filter(({ row }) => !present.has(keyOf(row)));
}

function describe({ table, columns }: ForeignKeySide, row: Row): string {
  const names = columns.map((at) => table.columns[at]!.name);
  return `Key (${names.join(", ")})=(${columns.map((at) => textOf(table.columns[at]!.type, row[at]!)).join(", ")})`;
}

export function missingParent({ key, child }: Reference, row: Row): SqlError {
  const table = key.child.name;
  return new SqlError("23503", `insert or update on table "${table}" violates foreign key constraint "${key.name}"`, {
    detail: `${describe(child, row)} is not present in table "${key.parent.name}".`,
    ...fieldsOfTable(key.child),
    constraint: key.name,
  });
}

export function stillReferenced({ key, parent }: Reference, row: Row): SqlError {
  const table = key.child.name;
  const what = `violates foreign key constraint "${key.name}" on table "${table}"`;
  return new SqlError("23503", `update or delete on table "${key.parent.name}" ${what}`, {
    detail: `${describe(parent, row)} is still referenced from table "${table}".`,
    ...fieldsOfTable(key.child),
    constraint: key.name,
  });
}
