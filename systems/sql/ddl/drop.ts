/** Implements DROP TABLE, DROP INDEX, DROP SEQUENCE and TRUNCATE, and drops a table's columns and foreign keys. */
import type { DropStmt, RangeVar, TruncateStmt } from "libpg-query";
import { counterOf, type ForeignKey, isSameRelation, isSerial, type RelationName } from "../catalog/definition.ts";
import { isSystemName, TABLE_LOCKS } from "../catalog/open-tables.ts";
import { lockSequence, sequencesOf } from "../catalog/sequences.ts";
import type { Index, Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { counterKey, movesPrefix } from "../storage/keys.ts";
import { refuseOtherFields } from "../syntax.ts";
import type { Editor } from "./editor.ts";
import { columnAt, columnsIn, hasDependents, nameOfParts, partsOf } from "./names.ts";
import { dropSequence } from "./sequences.ts";

export async function drop(node: DropStmt, editor: Editor): Promise<void> {
  refuseOtherFields("DROP", node, ["objects", "removeType", "behavior", "missing_ok"], {
    concurrent: "DROP INDEX CONCURRENTLY",
  });
  const names = node.objects!.map(partsOf).map(nameOfParts);
  if (node.removeType === "OBJECT_SEQUENCE") {
    for (const name of names) await dropNamedSequence(editor, name, node);
    return;
  }
  const kind = node.removeType === "OBJECT_TABLE" ? "table" : "index";
  const isCascade = node.behavior === "DROP_CASCADE";
  const targets: { readonly name: string; readonly table: Table }[] = [];
  for (const name of names) {
    const table =
      kind === "table" ? await editor.lock(name, TABLE_LOCKS.exclusive) : await lockTableOfIndex(editor, name);
    if (table !== null) targets.push({ name: name.name, table });
    else await reportMissing(editor, kind, name, node.missing_ok);
  }
  if (kind === "table") return dropTables(editor, [...new Set(targets.map(({ table }) => table))], isCascade);
  for (const { name, table } of targets) {
    const index = editor.table(table).indexes.find((one) => one.name === name);
    if (index?.constraint) {
      throw new SqlError(
        "2BP01",
        `cannot drop index ${name} because constraint ${name} on table ${table.name} requires it`,
      );
    }
    if (index !== undefined) await dropIndex(editor, table, index, `index ${name}`, isCascade);
  }
}

async function reportMissing(editor: Editor, kind: string, name: RelationName, isAllowed = false): Promise<void> {
  if (isSystemName(name)) throw new UnsupportedError(`the system relation ${name.name}`);
  if (isAllowed) return editor.execution.notice("00000", `${kind} "${name.name}" does not exist, skipping`);
  await editor.requireSchema(name.schema);
  throw new SqlError(kind === "index" ? "42704" : "42P01", `${kind} "${name.name}" does not exist`);
}

/**
 * Exclusively locks and returns the table of the named index, or returns null if the index does not exist. It loops
 * because the index may be dropped, or recreated on another table, while it waits for the lock.
 */
export async function lockTableOfIndex(editor: Editor, { schema, name }: RelationName): Promise<Table | null> {
  for (; ; await editor.execution.checkpoint()) {
    const definition = await editor.execution.tables.peek({ schema, name });
    if (definition === null) return null;
    if (definition.kind !== "index") throw new SqlError("42809", `"${name}" is not an index`);
    const table = await editor.lock({ schema, name: definition.table }, TABLE_LOCKS.exclusive);
    if (table?.indexes.some((index) => index.name === name)) return table;
  }
}

async function dropTables(editor: Editor, tables: readonly Table[], isCascade: boolean): Promise<void> {
  const isOutside = ({ child }: ForeignKey) => !tables.some((table) => isSameRelation(table, child));
  for (const table of tables) {
    const what = tables.length === 1 ? `table ${table.name}` : "desired object(s)";
    await dropDependents(editor, table.referencedBy.filter(isOutside), what, isCascade);
    for (const key of table.foreignKeys) await dropForeignKey(editor, key);
    const isGone = (user: Table) => tables.some(({ id }) => id === user.id);
    for (const owned of sequencesOf(table)) await dropSequence(editor, owned, what, isCascade, isGone);
  }
  for (const table of tables) {
    await eraseRows(editor, table);
    for (const { name } of table.indexes) editor.execution.tables.define({ schema: table.schema, name }, null);
    editor.execution.tables.define(table, null);
  }
}

export async function eraseRows(editor: Editor, table: Table): Promise<void> {
  const prefixes = new Set([table.prefix, movesPrefix(table.id), ...table.indexes.map(({ prefix }) => prefix)]);
  for (const prefix of prefixes) await editor.erase(prefix);
}

async function dropNamedSequence(editor: Editor, name: RelationName, node: DropStmt): Promise<void> {
  const found = await lockSequence(editor.execution, name, TABLE_LOCKS.exclusive);
  if (found === null) return reportMissing(editor, "sequence", name, node.missing_ok);
  const what = `sequence ${name.name}`;
  const isCascade = node.behavior === "DROP_CASCADE";
  const { owner } = found;
  if (owner?.column.identity) {
    const holder = `column ${owner.column.name} of table ${owner.table.name}`;
    throw new SqlError("2BP01", `cannot drop ${what} because ${holder} requires it`);
  }
  if (owner !== null && isSerial(owner.column) && !isCascade) throw hasDependents(what);
  await dropSequence(editor, found, what, isCascade, () => false);
  if (owner === null) return;
  const position = columnAt(owner.table, owner.column.name);
  editor.changeColumn(owner.table, position, { sequence: null, isSequenceUnused: undefined });
}

/**
 * Drops a column, with the indexes, constraints and sequence that depend on it. The column's values stay in each stored
 * row until the row is next written.
 */
export async function dropColumn(editor: Editor, table: Table, name: string, isCascade: boolean): Promise<void> {
  const dropped = table.columns[columnAt(table, name)]!;
  const what = `column ${name} of table ${table.name}`;
  for (const key of table.foreignKeys) if (key.childColumns.includes(name)) await dropForeignKey(editor, key);
  for (const index of table.indexes) {
    if (index.keys.includes(name) || columnsIn([index.keys, index.predicate]).includes(name))
      await dropIndex(editor, table, index, what, isCascade);
  }
  const owned = sequencesOf(table).find(({ owner }) => owner!.column === dropped);
  if (owned)
    await dropSequence(editor, owned, what, isCascade, (of, column) => of.id === table.id && column.name === name);
  editor.change(table, ({ columns, checks }) => ({
    columns: columns.filter((column) => column.name !== name),
    checks: checks.filter(({ condition }) => !columnsIn(condition).includes(name)),
  }));
}

/**
 * Drops an index. `what` names the object that the statement drops, for error messages. If the index is clustered, the
 * table's rows keep their keys.
 */
export async function dropIndex(
  editor: Editor,
  of: RelationName,
  index: Index,
  what: string,
  isCascade: boolean,
): Promise<void> {
  const dependents = editor.table(of).referencedBy.filter((key) => key.index === index.name);
  await dropDependents(editor, dependents, what, isCascade);
  if (!index.isClustered) await editor.erase(index.prefix);
  editor.execution.tables.define({ schema: of.schema, name: index.name }, null);
  editor.change(of, ({ indexes }) => ({ indexes: indexes.filter(({ id }) => id !== index.id) }));
}

async function dropDependents(
  editor: Editor,
  keys: readonly ForeignKey[],
  what: string,
  isCascade: boolean,
): Promise<void> {
  if (keys.length > 0 && !isCascade) throw hasDependents(what);
  for (const key of keys) {
    editor.execution.notice("00000", `drop cascades to constraint ${key.name} on table ${key.child.name}`);
    await dropForeignKey(editor, key);
  }
}

export async function dropForeignKey(editor: Editor, { name, child, parent }: ForeignKey): Promise<void> {
  const isOther = (key: ForeignKey) => key.name !== name || !isSameRelation(key.child, child);
  for (const end of [child, parent]) {
    // While waiting for one table of the foreign key, the transaction holds the lock of the other table, so neither can
    // be dropped.
    await editor.lock(end, TABLE_LOCKS.exclusive);
    editor.change(end, (table) => ({
      foreignKeys: table.foreignKeys.filter(isOther),
      referencedBy: table.referencedBy.filter(isOther),
    }));
  }
}

/**
 * Gives the table and its indexes new ids, and thus new, empty key ranges. Transactions with older snapshots see the
 * table as empty too, as in Postgres.
 */
export async function assignNewIds(editor: Editor, table: Table): Promise<Table> {
  const id = await editor.newId();
  const indexes = await Promise.all(
    table.definition.indexes.map(async (index) => ({ ...index, id: await editor.newId() })),
  );
  return editor.change(table, () => ({ id, indexes }));
}

export async function truncate(node: TruncateStmt, editor: Editor): Promise<void> {
  refuseOtherFields("TRUNCATE", node, ["relations", "restart_seqs", "behavior"]);
  const tables = new Set<Table>();
  for (const relation of node.relations!) {
    tables.add(await editor.require((relation as { RangeVar: RangeVar }).RangeVar, TABLE_LOCKS.exclusive));
  }
  for (const { name, referencedBy } of tables) {
    for (const { child } of referencedBy) {
      if ([...tables].some((table) => isSameRelation(table, child))) continue;
      if (node.behavior !== "DROP_CASCADE") {
        const detail = `Table "${child.name}" references "${name}".`;
        throw new SqlError("0A000", "cannot truncate a table referenced in a foreign key constraint", { detail });
      }
      editor.execution.notice("00000", `truncate cascades to table "${child.name}"`);
      tables.add((await editor.lock(child, TABLE_LOCKS.exclusive))!);
    }
  }
  for (const table of tables) {
    await eraseRows(editor, table);
    await assignNewIds(editor, table);
    for (const [position, { sequence }] of table.columns.entries()) {
      if (sequence === null || !node.restart_seqs) continue;
      editor.execution.transaction.delete(counterKey(counterOf(sequence)));
      editor.changeColumn(table, position, { sequence: { ...sequence, restart: undefined, id: await editor.newId() } });
    }
  }
}
