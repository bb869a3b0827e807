/** Implements ALTER TABLE … ALTER COLUMN … TYPE. */
import type { AlterTableCmd, ColumnDef, Node } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import { TABLE_LOCKS } from "../catalog/open-tables.ts";
import { sequencesOf } from "../catalog/sequences.ts";
import type { Column, Table } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import { bindExpression } from "../expressions/bind.ts";
import { fitted, tryCoerce } from "../expressions/coerce.ts";
import { type Expression, evaluateAll, frameOf } from "../expressions/expression.ts";
import { type BoundTable, entryOf } from "../storage/bound-table.ts";
import { encodeRow, rowIdOf } from "../storage/rows.ts";
import { refuseOtherFields } from "../syntax.ts";
import { castOf, isSameType, type SqlType, TYPES } from "../types/index.ts";
import { readType } from "./columns.ts";
import { nullsIn, verifyCheck, verifyForeignKey } from "./constraints.ts";
import { eraseRows, assignNewIds } from "./drop.ts";
import type { Editor } from "./editor.ts";
import { build, duplicated, validate } from "./indexes.ts";
import { columnAt } from "./names.ts";
import { altered } from "./sequences.ts";

/**
 * Applies all column type changes of one ALTER TABLE together, because each USING expression must read the original
 * row.
 */
export async function changeTypes(editor: Editor, old: Table, commands: readonly AlterTableCmd[]): Promise<void> {
  const scope = editor.scope();
  const values = scope.addTable(old).columns.map(({ expression }) => expression);
  const unchanged = [...values];
  let isRewritten = false;
  for (const { name = "", def } of commands) {
    const node = (def as { ColumnDef: ColumnDef }).ColumnDef;
    refuseOtherFields("ALTER COLUMN TYPE", node, ["typeName", "raw_default"], { collClause: "COLLATE" });
    const position = columnAt(old, name);
    const column = old.columns[position]!;
    const { type, modifier, enums } = readType(editor, name, node.typeName!);
    if (values[position] !== unchanged[position])
      throw new SqlError("0A000", `cannot alter type of column "${name}" twice`);
    const source = node.raw_default
      ? bindExpression(node.raw_default, scope, "transform expressions")
      : unchanged[position]!;
    const cast = tryCoerce(source, type, "assignment");
    if (cast === null)
      throw notCastable(`${node.raw_default ? "result of USING clause for " : ""}column "${name}"`, type);
    values[position] = { ...fitted(cast, modifier, false) };
    // The rows need no rewrite if the source is the column itself and its values stay valid. A cast that leaves values
    // unchanged has the `column` of its operand, so it counts as the column itself.
    isRewritten ||= source.column?.index !== position || !keepsValues(column, type, modifier);
    const owned = sequencesOf(old).find(({ owner }) => owner!.column === column);
    const sequence =
      owned && (column.identity ? await altered(editor, owned, type) : { ...owned.sequence, typeOid: owned.typeOid });
    const changed = {
      typeOid: type.oid,
      modifier,
      sequence: sequence ?? null,
      default: defaultFor(editor, column, type),
    };
    editor.change(
      old,
      ({ columns }) => ({ columns: columns.with(position, { ...columns[position]!, ...changed }) }),
      enums,
    );
  }
  if (isRewritten) {
    editor.change(old, ({ columns }) => ({ columns: columns.map((column) => ({ ...column, missing: null })) }));
    await assignNewIds(editor, editor.table(old));
  }
  const table = editor.table(old);
  for (const index of table.indexes) validate(editor, table, index);
  const bound = editor.bind(table);
  if (!isRewritten) return;
  await copyRows(editor, old, bound, values);
  await eraseRows(editor, old);
  for (const index of bound.indexes) if (!index.index.isClustered) await build(editor, table, index);
  for (const { name, condition } of bound.checks) await verifyCheck(editor, table, name, condition);
  const isChanged = (column: string) => commands.some(({ name }) => name === column);
  const keys = [
    ...table.foreignKeys.filter(({ childColumns }) => childColumns.some(isChanged)),
    ...table.referencedBy.filter(({ parentColumns }) => parentColumns.some(isChanged)),
  ];
  for (const key of keys) {
    for (const end of [key.child, key.parent]) await editor.lock(end, TABLE_LOCKS.exclusive);
    await verifyForeignKey(editor, key);
  }
}

function notCastable(what: string, type: SqlType): SqlError {
  return new SqlError("42804", `${what} cannot be cast automatically to type ${type.displayName}`);
}

/**
 * True if the column's stored values and index keys remain valid under the new `type` and `modifier`, without a
 * rewrite.
 */
function keepsValues(column: Column, type: SqlType, modifier: number): boolean {
  if (isSameType(column.type, type) && column.modifier === modifier) return true;
  const isText = [column.type, type].every((one) => one === TYPES.text || one === TYPES.varchar);
  return isText && (modifier < 0 || (column.modifier >= 0 && column.modifier <= modifier));
}

/**
 * Returns the column's default after its type changes to `type`, or throws if the default cannot be cast. A quoted
 * literal is wrapped in a cast to the old type, so that it keeps its meaning.
 */
function defaultFor(editor: Editor, column: Column, type: SqlType): Node | null {
  const { default: node, sequence, isSequenceUnused } = column;
  const bound = node && bindExpression(node, editor.scope(), "DEFAULT expressions");
  const isLiteral = bound?.type === TYPES.unknown;
  if (isLiteral && bound.constant === null) return null;
  const from = isLiteral ? column.type : (bound?.type ?? (sequence === null || isSequenceUnused ? type : TYPES.int8));
  if (castOf(from, type, "assignment") === null) throw notCastable(`default for column "${column.name}"`, type);
  if (!isLiteral || isSameType(from, type)) return node;
  const { name, enumeration } = from.element ?? from;
  const names = [enumeration?.schema ?? "pg_catalog", name].map((sval) => ({ String: { sval } }));
  const typeName = { names, typemod: -1, ...(from.element && { arrayBounds: [{ Integer: { ival: -1 } }] }) };
  return { TypeCast: { arg: node!, typeName } };
}

async function copyRows(
  editor: Editor,
  old: Table,
  { table, indexes }: BoundTable,
  values: readonly Expression[],
): Promise<void> {
  const { execution } = editor;
  const clustered = indexes.find(({ index }) => index.isClustered);
  const seen = new Set<Bytes>();
  for await (const rows of editor.rows(old)) {
    for (const found of rows) {
      const row = await evaluateAll(values, frameOf(execution, found.row));
      const absent = table.columns.find(({ isNotNull }, at) => isNotNull && row[at] === null);
      if (absent !== undefined) throw nullsIn(table, absent.name);
      const key = clustered
        ? entryOf(execution, clustered, row, "")!.key
        : table.prefix + found.key.slice(old.prefix.length);
      if (clustered && seen.size === seen.add(key).size) throw duplicated(editor, table, clustered, row);
      execution.transaction.put(key, encodeRow(table, row, rowIdOf(found.stored), false));
    }
  }
}
