/**
 * Implements ALTER … RENAME. Rows and index entries are stored under numeric ids, so a rename changes only definitions.
 */
import { bytesOfText } from "../../kit/byte-string.ts";
import { DATABASE_NAME } from "../storage/keys.ts";
import type { Node, RenameStmt } from "libpg-query";
import {
  type ForeignKey,
  hasConstraint,
  isSameRelation,
  type RelationName,
  textOfTree,
} from "../catalog/definition.ts";
import { isSystemName, nameOf, TABLE_LOCKS } from "../catalog/open-tables.ts";
import { requireSequence, sequencesOf, storeSequence } from "../catalog/sequences.ts";
import { positionOf, type Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { namesOf } from "../syntax.ts";
import { checkColumnName } from "./columns.ts";
import { lockTableOfIndex } from "./drop.ts";
import type { Editor } from "./editor.ts";
import { renameEnum } from "./enums.ts";
import { duplicateConstraint, partsOf, rewritten } from "./names.ts";
import { usesSequence, withSequences } from "./sequences.ts";

/**
 * Returns the kind of object for the command tag of a rename, such as "TABLE", or null if that kind is not supported.
 */
export function renamedKindOf({ renameType, relationType }: RenameStmt): string | null {
  const type =
    renameType === "OBJECT_COLUMN" ? relationType : renameType === "OBJECT_TABCONSTRAINT" ? "OBJECT_TABLE" : renameType;
  return /^OBJECT_(TABLE|INDEX|SEQUENCE|TYPE|DATABASE)$/.exec(type!)?.[1] ?? null;
}

export async function rename(node: RenameStmt, editor: Editor): Promise<void> {
  const { renameType, relation, subname = "", newname = "" } = node;
  if (renameType === "OBJECT_DATABASE") return renameDatabase(editor, subname, newname);
  if (renameType === "OBJECT_TYPE") return renameEnum(editor, partsOf(node.object!), newname);
  const name = nameOf(relation!);
  const kind = (await editor.execution.tables.peek(name))?.kind ?? "enum";
  if (kind === "enum" && node.missing_ok)
    return editor.execution.notice("00000", `relation "${name.name}" does not exist, skipping`);
  const isPart = renameType === "OBJECT_COLUMN" || renameType === "OBJECT_TABCONSTRAINT";
  if (!isPart && isSystemName({ ...name, name: newname })) throw new UnsupportedError("names that start with pg_");
  // As in Postgres, ALTER TABLE and ALTER INDEX rename any relation.
  if (renameType === "OBJECT_SEQUENCE" || (kind === "sequence" && !isPart))
    return renameSequence(editor, name, newname);
  const indexed = kind === "index" && !isPart ? await lockTableOfIndex(editor, name) : null;
  if (indexed !== null) return renameIndex(editor, indexed, name.name, newname);
  const table = await editor.require(relation!, TABLE_LOCKS.exclusive);
  if (!isPart) return renameTable(editor, table, newname);
  return (renameType === "OBJECT_COLUMN" ? renameColumn : renameConstraint)(editor, table, subname, newname);
}

/**
 * Applies `change` to the foreign keys from and to `table`, including the copies in the definitions of the other
 * tables.
 */
async function changeKeys(editor: Editor, table: Table, change: (key: ForeignKey) => ForeignKey): Promise<void> {
  const keys = [...table.foreignKeys, ...table.referencedBy].filter(
    (key) => textOfTree(change(key)) !== textOfTree(key),
  );
  const ends = new Map(keys.flatMap(({ child, parent }) => [child, parent]).map((end) => [textOfTree(end), end]));
  for (const end of ends.values()) {
    await editor.lock(end, TABLE_LOCKS.exclusive);
    editor.change(end, (own) => ({
      foreignKeys: own.foreignKeys.map(change),
      referencedBy: own.referencedBy.map(change),
    }));
  }
}

/**
 * Returns a copy of `tree` in which each column reference is renamed by `replace`, and is no longer qualified by a
 * table name.
 */
function withColumns<Tree extends object>(tree: Tree, replace: (name: string) => string): Tree {
  return rewritten(tree, (part) => {
    const node = part as Node;
    if ("ColumnRef" in node)
      node.ColumnRef.fields = [{ String: { sval: replace(namesOf(node.ColumnRef.fields).at(-1)!) } }];
  });
}

async function renameTable(editor: Editor, table: Table, name: string): Promise<void> {
  const { tables } = editor.execution;
  const { schema } = table;
  const replace = (end: RelationName) => (isSameRelation(end, table) ? { schema, name } : end);
  await changeKeys(editor, table, (key) => ({ ...key, child: replace(key.child), parent: replace(key.parent) }));
  await editor.create({ schema, name }, { ...withColumns(editor.table(table).definition, (column) => column), name });
  tables.define(table, null);
  for (const index of table.indexes) tables.define({ schema, name: index.name }, { kind: "index", table: name });
  for (const sequence of sequencesOf(table)) tables.define(sequence, { kind: "sequence", table: name });
}

async function renameColumn(editor: Editor, table: Table, old: string, name: string): Promise<void> {
  if (positionOf(table, old) < 0) throw new SqlError("42703", `column "${old}" does not exist`);
  checkColumnName(name);
  if (positionOf(table, name) >= 0)
    throw new SqlError("42701", `column "${name}" of relation "${table.name}" already exists`);
  const replace = (column: string) => (column === old ? name : column);
  await changeKeys(editor, table, (key) => ({
    ...key,
    childColumns: isSameRelation(key.child, table) ? key.childColumns.map(replace) : key.childColumns,
    parentColumns: isSameRelation(key.parent, table) ? key.parentColumns.map(replace) : key.parentColumns,
  }));
  editor.change(table, ({ columns, indexes, checks }) => ({
    columns: columns.map((column) => ({ ...column, name: replace(column.name) })),
    indexes: withColumns(indexes, replace).map((index) => ({
      ...index,
      keys: index.keys.map((key) => (key === old ? name : key)),
    })),
    checks: withColumns(checks, replace),
  }));
}

async function renameIndex(editor: Editor, table: Table, old: string, name: string): Promise<void> {
  const { schema } = table;
  await editor.create({ schema, name }, { kind: "index", table: table.name });
  const { constraint } = table.indexes.find((index) => index.name === old)!;
  if (constraint !== null && hasConstraint(table, name)) throw duplicateConstraint(table.name, name);
  editor.execution.tables.define({ schema, name: old }, null);
  await changeKeys(editor, table, (key) =>
    isSameRelation(key.parent, table) && key.index === old ? { ...key, index: name } : key,
  );
  editor.change(table, ({ indexes }) => ({
    indexes: indexes.map((one) => (one.name === old ? { ...one, name } : one)),
  }));
}

async function renameConstraint(editor: Editor, table: Table, old: string, name: string): Promise<void> {
  if (!hasConstraint(table, old))
    throw new SqlError("42704", `constraint "${old}" for table "${table.name}" does not exist`);
  if (table.indexes.some((index) => index.name === old && index.constraint !== null))
    return renameIndex(editor, table, old, name);
  if (hasConstraint(table, name)) throw duplicateConstraint(table.name, name);
  await changeKeys(editor, table, (key) =>
    isSameRelation(key.child, table) && key.name === old ? { ...key, name } : key,
  );
  editor.change(table, ({ checks }) => ({ checks: checks.map((one) => (one.name === old ? { ...one, name } : one)) }));
}

async function renameSequence(editor: Editor, old: RelationName, name: string): Promise<void> {
  const { execution } = editor;
  const found = await requireSequence(execution, old, TABLE_LOCKS.exclusive);
  const renamed = { ...old, name };
  const sequence = { ...found.sequence, name };
  const table = found.owner?.table.name;
  await editor.create(
    renamed,
    table === undefined ? { kind: "sequence", table: null, sequence } : { kind: "sequence", table },
  );
  storeSequence(execution, found, sequence);
  execution.tables.define(old, null);
  const replace = (one: RelationName) => (isSameRelation(one, old) ? renamed : one);
  for (const user of await editor.lockDependentTables(({ columns }) =>
    columns.some((column) => usesSequence(old, column)),
  ))
    editor.change(user, ({ columns }) => ({ columns: withSequences(columns, replace) }));
}

/**
 * Renames the store's only database. Unlike in Postgres, a session may rename the database that it is connected to, and
 * open sessions continue.
 */
async function renameDatabase({ execution }: Editor, from: string, to: string): Promise<void> {
  const { transaction, waiting, environment } = execution;
  const [locked] = await transaction.lock([DATABASE_NAME], "update", waiting);
  if (bytesOfText(from) !== (locked!.value ?? bytesOfText(environment.database)))
    throw new SqlError("3D000", `database "${from}" does not exist`);
  transaction.put(DATABASE_NAME, bytesOfText(to));
}
