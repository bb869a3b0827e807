/** Binds subqueries in expressions. An uncorrelated subquery runs at most once per statement. */
import type { SelectStmt, SubLink } from "libpg-query";
import { textOfTree } from "../catalog/definition.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Row } from "../execution.ts";
import { collect, rowsOf, sizeOfRow } from "../query/batches.ts";
import { refuseOtherFields } from "../syntax.ts";
import { arrayOf, type SqlType, TYPES, type Value } from "../types/index.ts";
import { coerce, typed } from "./coerce.ts";
import { columnsOf, type Expression, expressionOf, type Frame, frameAbove } from "./expression.ts";
import { builtInName, quantified } from "./operators.ts";
import type { Query, Scope } from "./scope.ts";

/**
 * The DDL clauses whose expressions are stored in the catalogue. Each maps to its name in the error message that
 * rejects a subquery there.
 */
export const STORED_CLAUSES: { readonly [clause: string]: string } = {
  "check constraints": "check constraint",
  "DEFAULT expressions": "DEFAULT expression",
  "index predicates": "index predicate",
  "index expressions": "index expression",
};

/**
 * Memoises `compute`, which takes frames of `scope`. It runs once per row of the innermost query level that
 * `references` read, or once per statement if they read none. Its argument `isKept` is true if the result is cached for
 * the whole statement.
 */
export function cached<Result>(
  scope: Scope,
  references: readonly Expression[],
  compute: (frame: Frame, isKept: boolean) => Result,
): (frame: Frame) => Result {
  const owners = references.flatMap(columnsOf).map(({ relation }) => relation.scope);
  const distance = scope.levels().findIndex((level) => owners.includes(level));
  if (distance === 0) return (frame) => compute(frame, false);
  const results = new WeakMap<object, Result>();
  return (frame) => {
    const key = distance < 0 ? frame.execution : frameAbove(frame, distance);
    if (!results.has(key)) results.set(key, compute(frame, distance < 0));
    return results.get(key)!;
  };
}

/**
 * Builds an expression that reads the first `limit` rows of a subquery, and computes its value from them with `finish`.
 */
function fromRows(
  query: Query,
  outputs: readonly Expression[],
  limit: number,
  result: { readonly type: SqlType; readonly modifier?: number; readonly label: string },
  finish: (rows: Row[]) => Value,
): Expression {
  const operands = [...query.scope.outerReferences];
  const evaluate = cached(query.scope.parent!, operands, async (frame, isKept) => {
    const rows = await collect(rowsOf(query, outputs, frame, limit), frame.execution, limit);
    if (!isKept) for (const row of rows) frame.execution.charge(-sizeOfRow(row));
    return finish(rows);
  });
  // An uncorrelated subquery runs only once. It therefore counts as stable even if it calls volatile functions, and can
  // be used for an index lookup.
  const volatility = operands.length > 0 && query.scope.isVolatile ? "volatile" : "stable";
  return expressionOf({ ...result, operands, evaluate, isAsync: true, volatility });
}

export function bindSubquery(node: SubLink, scope: Scope): Expression {
  refuseOtherFields("a subquery", node, ["subLinkType", "testexpr", "operName", "subselect"]);
  const place = scope.clause === "transform expressions" ? "transform expression" : STORED_CLAUSES[scope.clause];
  if (place !== undefined) throw new SqlError("0A000", `cannot use subquery in ${place}`);
  const { failure } = scope.binder;
  const query = scope.binder.plan((node.subselect as { SelectStmt: SelectStmt }).SelectStmt, scope);
  const outputs = query.outputs.map(typed);
  scope.binder.subqueryNames.set(node, query.columns[0]?.name ?? "");
  // The label is the subquery's parse tree, so that identical subqueries count as the same expression, for example in
  // the select list and in GROUP BY.
  const label = `subquery ${textOfTree(node)}`;
  const column = (items: readonly Expression[], type: SqlType) =>
    fromRows(query, items, Infinity, { type, label }, (rows) => rows.map((row) => row[0]!));
  switch (node.subLinkType) {
    case "EXISTS_SUBLINK":
      // EXISTS never evaluates the subquery's select list, so discard the constant-folding errors from binding the
      // subquery.
      scope.binder.failure = failure;
      return fromRows(query, [], 1, { type: TYPES.bool, label }, (rows) => rows.length > 0);
    case "EXPR_SUBLINK":
    case "ARRAY_SUBLINK": {
      if (outputs.length !== 1) throw new SqlError("42601", "subquery must return only one column");
      const { type, modifier } = outputs[0]!;
      if (node.subLinkType === "ARRAY_SUBLINK") {
        if (type.element) throw new UnsupportedError("multidimensional arrays");
        return { ...column(outputs, arrayOf(type)), modifier };
      }
      return fromRows(query, outputs, 2, { type, modifier, label }, (rows) => {
        if (rows.length > 1)
          throw new SqlError("21000", "more than one row returned by a subquery used as an expression");
        return rows[0]?.[0] ?? null;
      });
    }
    case "ANY_SUBLINK":
    case "ALL_SUBLINK": {
      const name = node.operName === undefined ? "=" : builtInName("operator", node.operName);
      const isAny = node.subLinkType === "ANY_SUBLINK";
      const left = scope.bind(node.testexpr!);
      if (outputs.length !== 1)
        throw new SqlError("42601", `subquery has too ${outputs.length > 1 ? "many" : "few"} columns`);
      // The list of the subquery's values is never shown to the client, so `void` serves as a placeholder for its type.
      return quantified(name, isAny, left, outputs[0]!.type, (type) => column([coerce(outputs[0]!, type)], TYPES.void));
    }
    default:
      throw new UnsupportedError("this kind of subquery");
  }
}
