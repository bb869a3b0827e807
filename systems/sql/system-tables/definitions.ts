/**
 * Generates the SQL text of defaults, constraints and indexes, as pg_get_expr, pg_get_constraintdef and pg_get_indexdef
 * return it.
 */
import type { Node } from "libpg-query";
import { isSerial } from "../catalog/definition.ts";
import type { Column, Index, Table } from "../catalog/table.ts";
import { bindCondition, bindExpression } from "../expressions/bind.ts";
import { coerce, typed } from "../expressions/coerce.ts";
import { type Expression, isUntyped } from "../expressions/expression.ts";
import { catalogOfTable } from "../storage/check-indexes.ts";
import { rootScope } from "../query/root-scope.ts";
import { deparse } from "./deparse.ts";
import { literal, quoted } from "./identifiers.ts";
import { findReference, qualified, shownName, typeName } from "./object-names.ts";
import type { Constraint, Snapshot } from "./snapshot.ts";

/**
 * The content of a pg_node_tree value, stored as JSON: a reference to a column's default, a condition, or the key
 * expressions of an index.
 */
export type Tree = { readonly attribute: number } | { readonly condition: Node } | { readonly keys: readonly Node[] };

export function treeOf(tree: Tree): string {
  return JSON.stringify(tree);
}

/**
 * True if the system catalogue shows a default for this column. As in Postgres, DEFAULT NULL counts only if the column
 * has a type modifier, which turns the constant into a cast.
 */
export function hasDefault(column: Column): boolean {
  const node = column.default;
  if (node === null) return isSerial(column);
  return !("A_Const" in node && node.A_Const.isnull && column.modifier < 0);
}

export function bindKey(snapshot: Snapshot, table: Table, key: Node): Expression {
  return typed(bindExpression(key, scopeOf(snapshot, table), "index expressions"));
}

function scopeOf({ execution }: Snapshot, table: Table): ReturnType<typeof rootScope> {
  const scope = rootScope({ ...catalogOfTable(table), routine: execution.routine! });
  scope.addTable(table);
  return scope;
}

function printed(snapshot: Snapshot, expression: Expression, isPretty: boolean): string {
  return deparse(expression, {
    isPretty,
    typeName: (type, modifier) => typeName(snapshot, type, modifier),
    objectName(type, name) {
      const found = findReference(snapshot, type, name);
      return found === null ? name : type.format(found);
    },
  });
}

function conditionText(snapshot: Snapshot, table: Table, condition: Node, isPretty: boolean): string {
  return printed(snapshot, bindCondition(condition, scopeOf(snapshot, table), "check constraints"), isPretty);
}

/** Returns the SQL text of a column's default, or null if the column has none. */
export function defaultText(snapshot: Snapshot, table: Table, column: Column, isPretty = false): string | null {
  if (!hasDefault(column)) return null;
  if (column.default === null)
    return `nextval(${literal(shownName(snapshot, { schema: table.schema, name: column.sequence!.name }))}::regclass)`;
  const bound = bindExpression(column.default, scopeOf(snapshot, table), "DEFAULT expressions");
  return printed(snapshot, isUntyped(bound) ? coerce(bound, column.type) : bound, isPretty);
}

export function treeText(snapshot: Snapshot, table: Table, tree: Tree, isPretty: boolean): string | null {
  if ("condition" in tree) return conditionText(snapshot, table, tree.condition, isPretty);
  if ("keys" in tree)
    return tree.keys.map((key) => printed(snapshot, bindKey(snapshot, table, key), isPretty)).join(", ");
  const column = table.columns.find(({ attribute }) => attribute === tree.attribute);
  return column === undefined ? null : defaultText(snapshot, table, column, isPretty);
}

export function keyText(snapshot: Snapshot, table: Table, key: string | Node, isPretty: boolean): string {
  if (typeof key === "string") return quoted(key);
  const text = printed(snapshot, bindKey(snapshot, table, key), isPretty);
  return ["FuncCall", "CoalesceExpr", "MinMaxExpr"].some((kind) => kind in key) ? text : `(${text})`;
}

export function indexText(snapshot: Snapshot, table: Table, index: Index, isPretty = false): string {
  const keys = index.keys.map((key, at) =>
    `${keyText(snapshot, table, key, isPretty)} ${index.orders?.[at] ?? ""}`.trimEnd(),
  );
  const on = isPretty ? shownName(snapshot, table) : qualified(table);
  const where = index.predicate === null ? "" : ` WHERE ${conditionText(snapshot, table, index.predicate, isPretty)}`;
  return `CREATE ${index.isUnique ? "UNIQUE " : ""}INDEX ${quoted(index.name)} ON ${on} USING btree (${keys.join(", ")})${where}`;
}

export function constraintText(snapshot: Snapshot, constraint: Constraint, isPretty = false): string {
  const list = (names: readonly unknown[]): string => `(${(names as string[]).map(quoted).join(", ")})`;
  if (constraint.kind === "c")
    return `CHECK (${conditionText(snapshot, constraint.table, constraint.check.condition, isPretty)})`;
  if (constraint.kind !== "f") return `${constraint.index.constraint!.toUpperCase()} ${list(constraint.index.keys)}`;
  const { childColumns, parent, parentColumns, onUpdate, onDelete } = constraint.key;
  const action = (event: string, what: string): string =>
    what === "no action" ? "" : ` ON ${event} ${what.toUpperCase()}`;
  const target = shownName(snapshot, parent) + list(parentColumns);
  return `FOREIGN KEY ${list(childColumns)} REFERENCES ${target}${action("UPDATE", onUpdate)}${action("DELETE", onDelete)}`;
}
