/** DROP TABLE, DROP INDEX and TRUNCATE, and the removal of a table's parts. */
import type { DropStmt, Node, RangeVar, TruncateStmt } from "libpg-query";
import { type ForeignKey, isSameRelation, type RelationName, type Sequence } from "../catalog/definition.ts";
import { isSystemName, TABLE_LOCKS } from "../catalog/open-tables.ts";
import type { Index, Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { counterKey, movesPrefix } from "../storage/keys.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import type { Editor } from "./editor.ts";

export async function drop(node: DropStmt, editor: Editor): Promise<void> {
  refuseOtherFields("DROP", node, ["objects", "removeType", "behavior", "missing_ok"], {
    concurrent: "DROP INDEX CONCURRENTLY",
  });
  const kind = node.removeType === "OBJECT_TABLE" ? "table" : "index";
  const isCascade = node.behavior === "DROP_CASCADE";
  const targets: { readonly name: string; readonly table: Table }[] = [];
  for (const name of node.objects!.map(nameOfObject)) {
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

function nameOfObject(object: Node): RelationName {
  const [name, schema = "public", database] = namesOf((object as { List: { items: Node[] } }).List.items).reverse();
  if (database !== undefined) throw new UnsupportedError("table names with a database");
  return { schema, name: name! };
}

async function reportMissing(editor: Editor, kind: string, name: RelationName, isAllowed = false): Promise<void> {
  if (isSystemName(name)) throw new UnsupportedError(`the system relation ${name.name}`);
  if (isAllowed) return editor.execution.notice("00000", `${kind} "${name.name}" does not exist, skipping`);
  await editor.requireSchema(name.schema);
  throw new SqlError(kind === "table" ? "42P01" : "42704", `${kind} "${name.name}" does not exist`);
}

/** The index may be dropped, or created again on another table, during the wait. */
async function lockTableOfIndex(editor: Editor, { schema, name }: RelationName): Promise<Table | null> {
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
  }
  for (const table of tables) {
    await eraseRows(editor, table);
    for (const { name } of table.indexes) editor.execution.tables.define({ schema: table.schema, name }, null);
    for (const { sequence } of table.columns) if (sequence !== null) dropSequence(editor, table, sequence);
    editor.execution.tables.define(table, null);
  }
}

async function eraseRows(editor: Editor, table: Table): Promise<void> {
  const prefixes = new Set([table.prefix, movesPrefix(table.id), ...table.indexes.map(({ prefix }) => prefix)]);
  for (const prefix of prefixes) await editor.erase(prefix);
}

export function dropSequence({ execution }: Editor, { schema }: RelationName, { id, name }: Sequence): void {
  execution.transaction.delete(counterKey(id));
  execution.tables.define({ schema, name }, null);
}

/** `what` is the object that the statement drops. The rows of a clustered index keep their keys. */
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
  if (keys.length > 0 && !isCascade) {
    const message = `cannot drop ${what} because other objects depend on ${what.endsWith("(s)") ? "them" : "it"}`;
    throw new SqlError("2BP01", message, { hint: "Use DROP ... CASCADE to drop the dependent objects too." });
  }
  for (const key of keys) {
    editor.execution.notice("00000", `drop cascades to constraint ${key.name} on table ${key.child.name}`);
    await dropForeignKey(editor, key);
  }
}

export async function dropForeignKey(editor: Editor, { name, child, parent }: ForeignKey): Promise<void> {
  const isOther = (key: ForeignKey) => key.name !== name || !isSameRelation(key.child, child);
  for (const end of [child, parent]) {
    // While this waits for one end, it holds the other, so neither can be dropped.
    await editor.lock(end, TABLE_LOCKS.exclusive);
    editor.change(end, (table) => ({
      foreignKeys: table.foreignKeys.filter(isOther),
      referencedBy: table.referencedBy.filter(isOther),
    }));
  }
}

/** The table gets new ids, so that older snapshots see it empty, as in Postgres. */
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
    const id = await editor.newId();
    const indexes = await Promise.all(
      table.definition.indexes.map(async (index) => ({ ...index, id: await editor.newId() })),
    );
    editor.change(table, () => ({ id, indexes }));
    for (const [position, { sequence }] of table.columns.entries()) {
      if (sequence === null || !node.restart_seqs) continue;
      editor.execution.transaction.delete(counterKey(sequence.id));
      editor.changeColumn(table, position, { sequence: { ...sequence, id: await editor.newId() } });
    }
  }
}
