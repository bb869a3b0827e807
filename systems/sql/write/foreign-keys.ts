/**
 * Enforces foreign keys at the end of a statement. A transaction that writes a child row locks the parent row in
 * "key-share" mode. A transaction that deletes the parent or changes its key has therefore waited for all such writers,
 * and finds every child among the latest committed rows.
 */
import type { ForeignKey, ReferentialAction, RelationName } from "../catalog/definition.ts";
import { TABLE_LOCKS } from "../catalog/open-tables.ts";
import { differIn, rewritesKey, type Table } from "../catalog/table.ts";
import type { Execution, Row } from "../execution.ts";
import type { BoundTable } from "../storage/bound-table.ts";
import { lockRow } from "../storage/row-locks.ts";
import type { StoredRow } from "../storage/rows.ts";
import { castOf, fitterOf } from "../types/index.ts";
import {
  sideOf,
  KEY_SHARE,
  lockParents,
  matching,
  missingParent,
  type Reference,
  stillReferenced,
  valuesOf,
} from "./references.ts";
import { BULK_ROWS_MIN, type Change, RowWriter } from "./row-writer.ts";

/**
 * A parent row that was deleted, or whose referenced key has changed. `after` is its new version, or null if it was
 * deleted.
 */
type Removal = { readonly before: Row; readonly after: Row | null };

/**
 * Checks the foreign keys that `changes` affect, and runs their cascades. All changes must belong to one table.
 * Cascades are processed breadth first, as Postgres's triggers are.
 */
export async function enforceForeignKeys(
  execution: Execution,
  changes: readonly Change[],
  bind: (table: Table) => BoundTable,
): Promise<void> {
  const queue = batchesOfChanges(changes);
  for (const batch of queue) {
    await execution.checkpoint();
    const { table } = batch[0]!;
    for (const key of table.referencedBy) {
      for (const isDeletion of [true, false]) {
        const removals = removalsOf(key, batch, isDeletion);
        if (removals.length === 0) continue;
        const action = isDeletion ? key.onDelete : key.onUpdate;
        const isWrite = action === "cascade" || action === "set null";
        const child = await open(execution, key.child, isWrite ? "write" : "read");
        const reference = { key, child: sideOf(child, key.childColumns), parent: sideOf(table, key.parentColumns) };
        const caused: Change[] = [];
        if (!isWrite) await rejectIfReferenced(execution, reference, removals, action);
        else
          await cascadeToChildren(
            execution,
            reference,
            removals,
            action,
            new RowWriter(execution, bind(child), caused, true),
          );
        queue.push(...batchesOfChanges(caused));
      }
    }
    for (const key of table.foreignKeys) await requireParents(execution, key, batch);
  }
}

/**
 * Splits changes into the batches in which they are checked. A small number are checked one by one, so that the first
 * violation is the one that Postgres would report. A large number form one batch.
 */
function batchesOfChanges(changes: readonly Change[]): (readonly Change[])[] {
  return changes.length < BULK_ROWS_MIN ? changes.map((change) => [change]) : [changes];
}

async function open(execution: Execution, name: RelationName, use: "read" | "write"): Promise<Table> {
  await execution.tables.lock(name, TABLE_LOCKS[use], execution.waiting);
  return execution.tables.named(name)!;
}

function removalsOf(key: ForeignKey, changes: readonly Change[], isDeletion: boolean): Removal[] {
  const { table, columns } = sideOf(changes[0]!.table, key.parentColumns);
  return changes.flatMap(({ before, after }) => {
    if (before === null || (after === null) !== isDeletion || columns.some((at) => before[at] === null)) return [];
    return after === null || rewritesKey(table, columns, before, after.row)
      ? { before, after: after?.row ?? null }
      : [];
  });
}

async function requireParents(execution: Execution, key: ForeignKey, changes: readonly Change[]): Promise<void> {
  const child = sideOf(changes[0]!.table, key.childColumns);
  const children = changes.flatMap(({ before, after }) => {
    if (after === null || child.columns.some((at) => after.row[at] === null)) return [];
    return before === null || differIn(child.table, child.columns, before, after.row) ? after : [];
  });
  if (children.length === 0) return;
  let parent = await open(execution, key.parent, "read");
  if (!parent.indexes.some(({ name }) => name === key.index)) {
    // The transaction cached the parent's definition before the referenced index was created, so read it again.
    execution.tables.forget();
    parent = await open(execution, key.parent, "read");
  }
  const reference = { key, child, parent: sideOf(parent, key.parentColumns) };
  for (const { key: rowKey, row, stored } of await lockParents(execution, reference, children)) {
    // A missing parent is an error only if the child row still has that key: a cascade of the same statement may have
    // changed or deleted the row.
    const reader = execution.transaction.latest();
    const isUnchanged = (await reader.get(rowKey)) === stored;
    if (isUnchanged || !(await matching(execution, reader, child, [row], child).next()).done) {
      throw missingParent(reference, row);
    }
  }
}

/** Yields each child row that refers to a removed parent key, paired with that removal. */
async function* childrenOf(
  execution: Execution,
  { parent, child }: Reference,
  removals: readonly Removal[],
): AsyncGenerator<[StoredRow, Removal], void> {
  const byValues = new Map(removals.map((removal) => [valuesOf(parent, removal.before), removal]));
  const rows = removals.map(({ before }) => before);
  for await (const found of matching(execution, execution.transaction.latest(), parent, rows, child)) {
    yield [found, byValues.get(valuesOf(child, found.row))!];
  }
}

/**
 * Implements NO ACTION and RESTRICT: throws if a child row still refers to a removed key. NO ACTION, unlike RESTRICT,
 * allows the reference if another parent row now has that key.
 */
async function rejectIfReferenced(
  execution: Execution,
  reference: Reference,
  removals: readonly Removal[],
  action: ReferentialAction,
): Promise<void> {
  const { parent, child } = reference;
  for await (const [found, { before }] of childrenOf(execution, reference, removals)) {
    const successors = matching(execution, execution.transaction.latest(), parent, [before], parent);
    if (action === "no action" && !(await successors.next()).done) continue;
    const locked = await lockRow(execution, child.table, found, KEY_SHARE);
    if (locked !== null && !differIn(child.table, child.columns, found.row, locked.row))
      throw stillReferenced(reference, before);
  }
}

async function cascadeToChildren(
  execution: Execution,
  reference: Reference,
  removals: readonly Removal[],
  action: ReferentialAction,
  writer: RowWriter,
): Promise<void> {
  const { table, columns } = reference.child;
  for await (const [found, { after }] of childrenOf(execution, reference, removals)) {
    const applies = async ({ row }: StoredRow): Promise<boolean> => !differIn(table, columns, found.row, row);
    if (action === "cascade" && after === null) await writer.delete(found, applies);
    else {
      const parentRow = action === "cascade" ? after : null;
      await writer.update(found, async (version) =>
        (await applies(version)) ? pointTo(reference, version.row, parentRow) : null,
      );
    }
  }
}

/**
 * Returns a copy of the child `row` whose foreign key columns hold the key of `parentRow`, or nulls if `parentRow` is
 * null.
 */
function pointTo({ child, parent }: Reference, row: Row, parentRow: Row | null): Row {
  const changed = [...row];
  child.columns.forEach((position, at) => {
    const { type, modifier } = child.table.columns[position]!;
    const source = parent.columns[at]!;
    const value = parentRow?.[source] ?? null;
    const cast = value === null ? null : castOf(parent.table.columns[source]!.type, type, "assignment")!(value);
    changed[position] = cast === null ? null : (fitterOf(type, modifier, false)?.(cast) ?? cast);
  });
  return changed;
}
