/** Binds ORDER BY, GROUP BY and DISTINCT, which can refer to a SELECT's result columns, and also LIMIT and OFFSET. */
import type { Node, SelectStmt } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import { bindExpression } from "../expressions/bind.ts";
import { hasAggregate, hasWindow, sortKeysOf } from "../expressions/calls.ts";
import { required, typed } from "../expressions/coerce.ts";
import { checkCount, type Expression, type Frame, isSame, relationsUsed } from "../expressions/expression.ts";
import type { Query, Scope, SortKey } from "../expressions/scope.ts";
import { namesOf } from "../syntax.ts";
import { requireComparable, TYPES } from "../types/index.ts";

/**
 * A bound select list. `outputs` is mutable, because an untyped output becomes text once a clause such as ORDER BY
 * refers to it.
 */
export type SelectList = { readonly columns: Query["columns"]; readonly outputs: Expression[] };

/**
 * Returns the index of the result column that `node` refers to by position or by name, or -1 if the node is an ordinary
 * expression.
 */
function outputOf(node: Node, { columns, outputs }: SelectList, scope: Scope, clause: string): number {
  if ("A_Const" in node) {
    if (node.A_Const.ival === undefined) throw new SqlError("42601", `non-integer constant in ${clause}`);
    const position = node.A_Const.ival.ival ?? 0;
    if (position < 1 || position > outputs.length)
      throw new SqlError("42P10", `${clause} position ${position} is not in select list`);
    return position - 1;
  }
  const names = "ColumnRef" in node ? namesOf(node.ColumnRef.fields) : [];
  const isNamed = ({ name }: { name: string }) => name === names[0];
  if (names.length !== 1 || (clause === "GROUP BY" && scope.visible.columns.some(({ column }) => isNamed(column))))
    return -1;
  const first = columns.findIndex(isNamed);
  if (columns.some((column, index) => isNamed(column) && !isSame(outputs[first]!, outputs[index]!)))
    throw new SqlError("42702", `${clause} "${names[0]}" is ambiguous`);
  return first;
}

function bindKey(node: Node, list: SelectList, scope: Scope, clause: string): Expression {
  let index = outputOf(node, list, scope, clause);
  if (index < 0) {
    const expression = bindExpression(node, scope, clause);
    index = list.outputs.findIndex((output) => isSame(output, expression));
    if (index < 0 || expression.resolve !== undefined) return typed(expression);
  }
  return (list.outputs[index] = typed(list.outputs[index]!));
}

function comparable(expression: Expression): Expression {
  requireComparable(expression.type, "equality");
  return expression;
}

export function bindOrder(node: SelectStmt, list: SelectList, scope: Scope): SortKey[] {
  return sortKeysOf(node.sortClause, (key) => bindKey(key, list, scope, "ORDER BY"));
}

export function bindGroups(node: SelectStmt, list: SelectList, scope: Scope): Expression[] {
  const isList = (key: Node) => "RowExpr" in key && key.RowExpr.row_format === "COERCE_IMPLICIT_CAST";
  const keys = (node.groupClause ?? []).flatMap((key) => ("RowExpr" in key && isList(key) ? key.RowExpr.args! : [key]));
  checkCount(keys.length, "keys in GROUP BY");
  return keys.map((key) => {
    const expression = bindKey(key, list, scope, "GROUP BY");
    if (hasAggregate(expression)) throw new SqlError("42803", "aggregate functions are not allowed in GROUP BY");
    if (hasWindow(expression)) throw new SqlError("42P20", "window functions are not allowed in GROUP BY");
    if (expression.volatility === "volatile") throw new UnsupportedError("volatile functions in GROUP BY");
    return comparable(expression);
  });
}

/**
 * Returns the expressions by which DISTINCT, DISTINCT ON or UNION removes duplicates, or null if the query keeps
 * duplicates.
 */
export function bindDistinct(
  { distinctClause: nodes, op, all }: SelectStmt,
  order: readonly SortKey[],
  list: SelectList,
  scope: Scope,
): Expression[] | null {
  if (nodes === undefined && (op !== "SETOP_UNION" || all)) return null;
  const isIn = (keys: readonly Expression[]) => (expression: Expression) => keys.some((key) => isSame(key, expression));
  const sorted = order.map(({ expression }) => expression);
  if (nodes === undefined || Object.keys(nodes[0]!).length === 0) {
    if (!sorted.every(isIn(list.outputs)))
      throw new SqlError("42P10", "for SELECT DISTINCT, ORDER BY expressions must appear in select list");
    return list.outputs.map((output, index) => comparable((list.outputs[index] = typed(output))));
  }
  checkCount(nodes.length, "keys in DISTINCT ON");
  const keys = nodes.map((key) => comparable(bindKey(key, list, scope, "DISTINCT ON")));
  const other = sorted.findIndex((expression) => !isIn(keys)(expression));
  if (other >= 0 && !keys.every(isIn(sorted.slice(0, other))))
    throw new SqlError("42P10", "SELECT DISTINCT ON expressions must match initial ORDER BY expressions");
  return keys;
}

export type Window = { readonly offset: number; readonly limit: number };

/** Binds LIMIT and OFFSET, and returns a function that evaluates them. Returns null if the query has neither. */
export function bindLimits(node: SelectStmt, scope: Scope): ((frame: Frame) => Promise<Window>) | null {
  if (node.limitOption === "LIMIT_OPTION_WITH_TIES") throw new UnsupportedError("FETCH FIRST WITH TIES");
  if (node.limitOffset === undefined && node.limitCount === undefined) return null;
  const bind = (given: Node | undefined, clause: string, code: string, absent: number) => {
    const expression = given && required(bindExpression(given, scope, clause), TYPES.int8, clause);
    if (expression && relationsUsed(expression, scope).length > 0)
      throw new SqlError("42P10", `argument of ${clause} must not contain variables`);
    return async (frame: Frame) => {
      const count = Number((await expression?.evaluate(frame)) ?? absent);
      if (count < 0) throw new SqlError(code, `${clause} must not be negative`);
      return count;
    };
  };
  const offset = bind(node.limitOffset, "OFFSET", "2201X", 0);
  const limit = bind(node.limitCount, "LIMIT", "2201W", Infinity);
  return async (frame) => ({ offset: await offset(frame), limit: await limit(frame) });
}
