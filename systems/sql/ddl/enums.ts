/**
 * Implements CREATE, ALTER and DROP TYPE for enums. A change locks the tables that use the enum, and replaces the
 * copies in their definitions.
 */
import type { AlterEnumStmt, CreateEnumStmt, DropStmt, Node, TypeName } from "libpg-query";
import { utf8Length } from "../../kit/text.ts";
import { type EnumDefinition, isSameRelation, type RelationName } from "../catalog/definition.ts";
import { TABLE_LOCKS } from "../catalog/open-tables.ts";
import { enumIn, type Table } from "../catalog/table.ts";
import { LimitError, SqlError, UnsupportedError } from "../errors.ts";
import { namesOf, nodesOf } from "../syntax.ts";
import { enumNameOf, typeByName } from "../types/index.ts";
import { bindDefault } from "../write/assignments.ts";
import { dropColumn, dropIndex } from "./drop.ts";
import { type Editor, concurrentCreation } from "./editor.ts";
import { hasDependents, nameOfParts, partsOf, rewritten } from "./names.ts";

const LABEL_BYTES_MAX = 63;

function checkLabel(label: string): string {
  if (utf8Length(label) <= LABEL_BYTES_MAX) return label;
  throw new SqlError("42602", `invalid enum label "${label}"`);
}

export async function createEnum(node: CreateEnumStmt, editor: Editor): Promise<void> {
  const name = nameOfParts(namesOf(node.typeName));
  await editor.requireSchema(name.schema);
  const labels = namesOf(node.vals).map((label, at) => ({ label: checkLabel(label), order: at + 1 }));
  await editor.create(name, { kind: "enum", ...name, id: await editor.newId(), arrayId: await editor.newId(), labels });
  if (new Set(namesOf(node.vals)).size < labels.length) throw concurrentCreation("pg_enum_typid_label_index");
}

/** Exclusively locks the enum type named by `parts`, and returns its definition, or null if there is no such type. */
async function lockEnum(editor: Editor, parts: readonly string[]): Promise<EnumDefinition | null> {
  const { tables, waiting } = editor.execution;
  if (parts.length === 1 && typeByName(parts[0]!) !== null) throw new UnsupportedError(`changing the type ${parts[0]}`);
  const definition = await tables.lock(nameOfParts(parts), TABLE_LOCKS.exclusive, waiting);
  if (definition?.kind === "table") throw new UnsupportedError("a table as a type");
  return definition?.kind === "enum" ? definition : null;
}

export async function requireEnum(editor: Editor, parts: readonly string[]): Promise<EnumDefinition> {
  const found = await lockEnum(editor, parts);
  if (found !== null) return found;
  await editor.requireSchema(nameOfParts(parts).schema);
  throw new SqlError("42704", `type "${parts.join(".")}" does not exist`);
}

function lockDependentTables(editor: Editor, type: RelationName): Promise<Table[]> {
  return editor.lockDependentTables((table) => enumIn(table, type) !== null);
}

function isNameOf(type: RelationName, node: object): boolean {
  const name = enumNameOf(node);
  return name !== null && isSameRelation(name, type);
}

export async function alterEnum(node: AlterEnumStmt, editor: Editor): Promise<void> {
  const before = await requireEnum(editor, namesOf(node.typeName));
  const { oldVal: old, newVal: label = "", newValNeighbor: neighbour, newValIsAfter: isAfter } = node;
  const positionOf = (wanted: string): number => {
    const at = before.labels.findIndex((one) => one.label === wanted);
    if (at < 0) throw new SqlError("22023", `"${wanted}" is not an existing enum label`);
    return at;
  };
  checkLabel(label);
  const renamed = old === undefined ? -1 : positionOf(old);
  if (before.labels.some((one) => one.label === label)) {
    if (!node.skipIfNewValExists) throw new SqlError("42710", `enum label "${label}" already exists`);
    return editor.execution.notice("42710", `enum label "${label}" already exists, skipping`);
  }
  const at = neighbour === undefined ? before.labels.length : positionOf(neighbour) + (isAfter ? 1 : 0);
  const labels =
    renamed >= 0
      ? before.labels.with(renamed, { ...before.labels[renamed]!, label })
      : before.labels.toSpliced(at, 0, { label, order: orderAt(before, at) });
  const after = { ...before, labels };
  const users = await lockDependentTables(editor, before);
  editor.execution.tables.define(after, after);
  for (const table of users) {
    editor.change(table, () => ({}), [after]);
    if (old !== undefined) relabel(editor, editor.table(table), after, old, label);
  }
}

/**
 * Returns the sort order for a new enum label at position `at`: the midpoint of its neighbours' orders, or 1 beyond the
 * first or last. Halving is exact in floating point, so every front end computes the same value.
 */
function orderAt({ labels }: EnumDefinition, at: number): number {
  const low = labels[at - 1]?.order;
  const high = labels[at]?.order;
  if (low === undefined || high === undefined) return high === undefined ? (low ?? 0) + 1 : high - 1;
  const order = (low + high) / 2;
  if (low < order && order < high) return order;
  throw new LimitError("too many labels have been added at this place of the enumeration");
}

/**
 * Renames an enum label in a table's column defaults. Stored expressions hold labels as plain text, which can be
 * recognised as a label only in a default that is a literal. Throws if another expression uses the old label.
 */
function relabel(editor: Editor, of: Table, { id }: EnumDefinition, old: string, label: string): void {
  const replaced = (node: Node): Node => {
    if ("TypeCast" in node) return { TypeCast: { ...node.TypeCast, arg: replaced(node.TypeCast.arg!) } };
    return "A_Const" in node && node.A_Const.sval?.sval === old ? { A_Const: { sval: { sval: label } } } : node;
  };
  const table = editor.change(of, ({ columns }) => ({
    columns: columns.map((one) =>
      one.typeOid === id && one.default ? { ...one, default: replaced(one.default) } : one,
    ),
  }));
  try {
    editor.bind(table);
    for (const column of table.columns) bindDefault(column, editor.scope());
  } catch (error) {
    if ((error as SqlError).code !== "22P02") throw error;
    throw new UnsupportedError(`renaming a label that a check, an index or a computed default of ${table.name} uses`);
  }
}

export async function renameEnum(editor: Editor, parts: readonly string[], name: string): Promise<void> {
  const before = await requireEnum(editor, parts);
  const after = { ...before, name };
  const users = await lockDependentTables(editor, before);
  await editor.create(after, after);
  editor.execution.tables.define(before, null);
  const names = [after.schema, name].map((sval) => ({ String: { sval } }));
  const rename = (node: object): void => {
    if (isNameOf(before, node)) (node as TypeName).names = names;
  };
  for (const table of users) editor.change(table, (definition) => rewritten(definition, rename), [after]);
}

export async function dropEnums(node: DropStmt, editor: Editor): Promise<void> {
  for (const parts of node.objects!.map(partsOf)) {
    const type = await (node.missing_ok ? lockEnum : requireEnum)(editor, parts);
    if (type === null) {
      editor.execution.notice("00000", `type "${parts.join(".")}" does not exist, skipping`);
      continue;
    }
    for (const table of await lockDependentTables(editor, type)) {
      if (node.behavior !== "DROP_CASCADE") throw hasDependents(`type ${type.name}`);
      await dropUses(editor, table, type);
    }
    editor.execution.tables.define(type, null);
  }
}

async function dropUses(editor: Editor, table: Table, type: EnumDefinition): Promise<void> {
  const uses = (tree: object) => nodesOf(tree).some((node) => isNameOf(type, node));
  for (const { name, typeOid } of table.columns)
    if (typeOid === type.id || typeOid === type.arrayId) await dropColumn(editor, editor.table(table), name, true);
  for (const index of editor.table(table).indexes) if (uses(index)) await dropIndex(editor, table, index, "", true);
  editor.change(table, ({ columns, checks }) => ({
    columns: columns.map((column) => (uses(column) ? { ...column, default: null } : column)),
    checks: checks.filter((check) => !uses(check)),
  }));
}
