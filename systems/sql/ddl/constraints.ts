/** Adds constraints to a table, and verifies them against the table's existing rows. */
import type { Constraint, Node } from "libpg-query";
import { type ForeignKey, hasConstraint, type ReferentialAction, type RelationName } from "../catalog/definition.ts";
import { TABLE_LOCKS } from "../catalog/open-tables.ts";
import { type Column, isCandidateKey, positionOf, type Table } from "../catalog/table.ts";
import { fieldsOfTable, SqlError, UnsupportedError } from "../errors.ts";
import { bindCondition } from "../expressions/bind.ts";
import { type Expression, frameOf } from "../expressions/expression.ts";
import { resolveOperator } from "../functions/index.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import { castOf, hasLabels, isSameType, unchanged } from "../types/index.ts";
import { sideOf, matching, missingParent, valuesOf } from "../write/references.ts";
import type { Editor } from "./editor.ts";
import { addIndex } from "./indexes.ts";
import { chooseName, columnsIn, duplicateConstraint } from "./names.ts";

const FIELDS: { readonly [type: string]: readonly string[] } = {
  CONSTR_CHECK: ["raw_expr"],
  CONSTR_PRIMARY: ["keys"],
  CONSTR_UNIQUE: ["keys"],
  CONSTR_FOREIGN: ["pktable", "fk_attrs", "pk_attrs", "fk_matchtype", "fk_upd_action", "fk_del_action"],
};

const FEATURES: { readonly [typeOrField: string]: string } = {
  CONSTR_EXCLUSION: "exclusion constraints",
  CONSTR_GENERATED: "generated columns",
  CONSTR_ATTR_DEFERRABLE: "deferrable constraints",
  CONSTR_ATTR_DEFERRED: "deferrable constraints",
  deferrable: "deferrable constraints",
  skip_validation: "NOT VALID and NOT ENFORCED constraints",
  nulls_not_distinct: "NULLS NOT DISTINCT",
  including: "INCLUDE in an index",
  indexname: "USING INDEX",
  fk_del_set_cols: "SET NULL with a list of columns",
};

const ACTIONS: { readonly [code: string]: ReferentialAction } = {
  a: "no action",
  r: "restrict",
  c: "cascade",
  n: "set null",
};

/**
 * Adds `constraints` to a table in the order that Postgres uses, which determines their generated names and the order
 * in which they are checked. If `isNewTable`, the primary key becomes the clustered index.
 */
export async function addConstraints(
  editor: Editor,
  table: RelationName,
  constraints: readonly Constraint[],
  isNewTable: boolean,
): Promise<void> {
  for (const node of constraints) {
    const fields = FIELDS[node.contype!];
    if (fields === undefined) throw new UnsupportedError(FEATURES[node.contype!] ?? "this kind of constraint");
    refuseOtherFields(
      "a constraint",
      node,
      ["contype", "conname", "is_enforced", "initially_valid", ...fields],
      FEATURES,
    );
  }
  const ofType = (type: Constraint["contype"]) => constraints.filter(({ contype }) => contype === type);
  const keys = [...ofType("CONSTR_PRIMARY"), ...ofType("CONSTR_UNIQUE")];
  for (const node of ofType("CONSTR_CHECK")) await addCheck(editor, editor.table(table), node);
  for (const node of isNewTable ? withoutRepeats(keys) : keys)
    await addKey(editor, editor.table(table), node, isNewTable);
  for (const node of ofType("CONSTR_FOREIGN")) await addForeignKey(editor, editor.table(table), node);
}

/**
 * Drops each unique constraint that has the same columns as an earlier key. The earlier key takes the dropped
 * constraint's name if it has none.
 */
function withoutRepeats(keys: readonly Constraint[]): Constraint[] {
  const kept: Constraint[] = [];
  for (const key of keys) {
    const same = kept.find((other) => namesOf(other.keys).join("\0") === namesOf(key.keys).join("\0"));
    if (same === undefined || key.contype === "CONSTR_PRIMARY") kept.push({ ...key });
    else if (key.conname !== undefined) same.conname ??= key.conname;
  }
  return kept;
}

function nameFor(table: Table, given: string | undefined, columns: string[], label: string): Promise<string> | string {
  if (given === undefined) return chooseName(table.name, columns, label, (name) => hasConstraint(table, name));
  if (hasConstraint(table, given)) throw duplicateConstraint(table.name, given);
  return given;
}

export function nullsIn(table: Table, column: string): SqlError {
  const message = `column "${column}" of relation "${table.name}" contains null values`;
  return new SqlError("23502", message, { ...fieldsOfTable(table), column });
}

export async function setNotNull(editor: Editor, table: Table, column: string): Promise<void> {
  const position = positionOf(table, column);
  for await (const rows of editor.rows(table)) {
    if (rows.some(({ row }) => row[position] === null)) throw nullsIn(table, column);
  }
  editor.changeColumn(table, position, { isNotNull: true });
}

async function addKey(editor: Editor, table: Table, node: Constraint, isNewTable: boolean): Promise<void> {
  const isPrimary = node.contype === "CONSTR_PRIMARY";
  const constraint = isPrimary ? "primary key" : "unique";
  if (isPrimary && table.indexes.some((index) => index.constraint === "primary key")) {
    throw new SqlError("42P16", `multiple primary keys for table "${table.name}" are not allowed`);
  }
  const keys = namesOf(node.keys);
  const twice = keys.find((key, at) => keys.indexOf(key) < at);
  if (twice !== undefined) throw new SqlError("42701", `column "${twice}" appears twice in ${constraint} constraint`);
  const isClustered = isPrimary && isNewTable;
  await addIndex(editor, table, { name: node.conname, keys, predicate: null, isUnique: true, constraint, isClustered });
  for (const key of isPrimary ? keys : []) await setNotNull(editor, editor.table(table), key);
}

async function addCheck(editor: Editor, table: Table, node: Constraint): Promise<void> {
  const condition = node.raw_expr!;
  const scope = editor.scope();
  scope.addTable(table);
  const bound = bindCondition(condition, scope, "check constraints");
  const columns = columnsIn(condition);
  const name = await nameFor(table, node.conname, columns.length === 1 ? columns : [], "check");
  await verifyCheck(editor, table, name, bound);
  editor.change(table, ({ checks }) => ({ checks: [...checks, { name, condition }] }));
}

export async function verifyCheck(editor: Editor, table: Table, name: string, bound: Expression): Promise<void> {
  for await (const rows of editor.rows(table)) {
    for (const { row } of rows) {
      if ((await bound.evaluate(frameOf(editor.execution, row))) !== false) continue;
      const message = `check constraint "${name}" of relation "${table.name}" is violated by some row`;
      throw new SqlError("23514", message, { ...fieldsOfTable(table), constraint: name });
    }
  }
}

async function addForeignKey(editor: Editor, child: Table, node: Constraint): Promise<void> {
  if (node.fk_matchtype !== "s") throw new UnsupportedError("MATCH FULL");
  const onDelete = ACTIONS[node.fk_del_action!];
  const onUpdate = ACTIONS[node.fk_upd_action!];
  if (onDelete === undefined || onUpdate === undefined) throw new UnsupportedError("SET DEFAULT in a foreign key");
  const name = await nameFor(child, node.conname, namesOf(node.fk_attrs), "fkey");
  const parent = await editor.require(node.pktable!, TABLE_LOCKS.freeze);
  const childColumns = columnsNamed(child, node.fk_attrs!);
  const { index, parentColumns } = referencedKey(parent, node.pk_attrs && columnsNamed(parent, node.pk_attrs));
  if (childColumns.length !== parentColumns.length) {
    throw new SqlError("42830", "number of referencing and referenced columns for foreign key disagree");
  }
  const key: ForeignKey = {
    name,
    child: { schema: child.schema, name: child.name },
    childColumns,
    parent: { schema: parent.schema, name: parent.name },
    parentColumns,
    index,
    onDelete,
    onUpdate,
  };
  await verifyForeignKey(editor, key);
  editor.change(child, ({ foreignKeys }) => ({ foreignKeys: [...foreignKeys, key] }));
  editor.change(parent, ({ referencedBy }) => ({ referencedBy: [...referencedBy, key] }));
}

/**
 * Throws if an existing child row has no parent row, or if the column types of `key` are incompatible. The caller must
 * have locked both tables.
 */
export async function verifyForeignKey(editor: Editor, key: ForeignKey): Promise<void> {
  const { name, childColumns, parentColumns } = key;
  const child = editor.table(key.child);
  const parent = editor.table(key.parent);
  const from = sideOf(child, childColumns);
  const to = sideOf(parent, parentColumns);
  for (const [at, position] of from.columns.entries()) {
    requireSameKeys(name, child.columns[position]!, parent.columns[to.columns[at]!]!);
  }
  const { execution } = editor;
  for await (const batch of editor.rows(child)) {
    const rows = batch.map(({ row }) => row).filter((row) => valuesOf(from, row) !== null);
    const present = new Set<string | null>();
    for await (const { row } of matching(execution, execution.transaction.latest(), from, rows, to))
      present.add(valuesOf(to, row));
    const orphan = rows.find((row) => !present.has(valuesOf(from, row)));
    if (orphan !== undefined) throw missingParent({ key, child: from, parent: to }, orphan);
  }
}

function columnsNamed(table: Table, nodes: readonly Node[]): string[] {
  const names = namesOf(nodes);
  const absent = names.find((name) => positionOf(table, name) < 0);
  if (absent === undefined) return names;
  throw new SqlError("42703", `column "${absent}" referenced in foreign key constraint does not exist`);
}

function referencedKey(parent: Table, names: string[] | undefined): Pick<ForeignKey, "index" | "parentColumns"> {
  const index = parent.indexes.filter(isCandidateKey).find(({ constraint, keys }) => {
    if (names === undefined) return constraint === "primary key";
    return keys.length === names.length && names.every((name) => keys.includes(name));
  });
  if (new Set(names).size < (names?.length ?? 0)) {
    throw new SqlError("42830", "foreign key referenced-columns list must not contain duplicates");
  }
  if (index !== undefined) return { index: index.name, parentColumns: names ?? (index.keys as string[]) };
  if (names === undefined) throw new SqlError("42704", `there is no primary key for referenced table "${parent.name}"`);
  throw new SqlError(
    "42830",
    `there is no unique constraint matching given keys for referenced table "${parent.name}"`,
  );
}

/**
 * Throws unless the child and parent columns of the foreign key `name` encode their values as the same key bytes. That
 * holds for types that `=` compares without a conversion.
 */
function requireSameKeys(name: string, child: Column, parent: Column): void {
  const types = [child.type, parent.type] as const;
  const [from, to] = types.map(({ displayName }) => displayName);
  if (isSameType(child.type, parent.type)) return;
  if (child.type.category === parent.type.category && child.type.element === null && !hasLabels(child.type)) {
    const { parameters } = resolveOperator("=", ...types);
    if (types.every((type, at) => castOf(type, parameters[at]!, "implicit") === unchanged)) return;
  }
  if (castOf(...types, "implicit") !== null) throw new UnsupportedError(`a foreign key from ${from} to ${to}`);
  throw new SqlError("42804", `foreign key constraint "${name}" cannot be implemented`, {
    detail: `Key columns "${child.name}" and "${parent.name}" are of incompatible types: ${from} and ${to}.`,
  });
}
