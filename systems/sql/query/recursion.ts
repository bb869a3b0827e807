/**
 * Implements a recursive WITH query of the form `start UNION [ALL] step`. Each iteration runs the step on the rows that
 * the previous iteration produced.
 */
import type { CommonTableExpr, Node, RangeVar, SelectStmt } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Batches, Row } from "../execution.ts";
import { unify } from "../expressions/coerce.ts";
import type { Frame } from "../expressions/expression.ts";
import type { CommonTable, Scope } from "../expressions/scope.ts";
import { resultOf } from "../expressions/targets.ts";
import { refuseOtherFields } from "../syntax.ts";
import { requireComparable } from "../types/index.ts";
import { batchesOf, keyOfRow, rowsOf } from "./batches.ts";
import { renamed } from "./from.ts";

const isNamed = ({ schemaname, relname }: RangeVar, name: string): boolean =>
  schemaname === undefined && relname === name;

export function countReads(tree: unknown, name: string): number {
  if (typeof tree !== "object" || tree === null) return 0;
  if ("RangeVar" in tree) return Number(isNamed(tree.RangeVar as RangeVar, name));
  return Object.values(tree).reduce<number>((sum, child) => sum + countReads(child, name), 0);
}

/**
 * True if the FROM item reads the relation `name` directly: not in a subquery, and not on the nullable side of an outer
 * join.
 */
function joins(item: Node, name: string): boolean {
  if (!("JoinExpr" in item)) return "RangeVar" in item && isNamed(item.RangeVar, name);
  const { jointype, larg, rarg } = item.JoinExpr;
  return (jointype !== "JOIN_RIGHT" && joins(larg!, name)) || (jointype !== "JOIN_LEFT" && joins(rarg!, name));
}

/**
 * Binds a recursive WITH query. It does not charge memory for the rows, because the caller buffers and charges them.
 */
export function bindRecursion(node: CommonTableExpr, body: SelectStmt, scope: Scope): CommonTable {
  const name = node.ctename!;
  if (body.op !== "SETOP_UNION" || countReads(body, name) > 1 || !body.rarg!.fromClause?.some((at) => joins(at, name)))
    throw new UnsupportedError("this form of WITH RECURSIVE");
  if (body.rarg!.withClause !== undefined) throw new UnsupportedError("WITH in the step of a recursive query");
  refuseOtherFields("a recursive query", body, ["op", "all", "larg", "rarg", "limitOption"]);
  if (body.larg!.lockingClause ?? body.rarg!.lockingClause)
    throw new SqlError("0A000", "FOR UPDATE/SHARE in a recursive query is not implemented");
  const start = scope.binder.plan(body.larg!, scope);
  const { columns, expressions } = resultOf(start);
  /** The input rows of each iteration of the recursion, keyed by a frame created for that iteration. */
  const rounds = new WeakMap<Frame, readonly Row[]>();
  scope.commonTables.set(name, {
    columns: renamed(`WITH query "${name}"`, columns, node.aliascolnames),
    outerReferences: [],
    rows: (frame) => batchesOf(rounds.get(frame)!, frame.execution),
  });
  const step = scope.binder.plan(body.rarg!, scope);
  if (step.scope.aggregates.length > 0)
    throw new SqlError("42P19", "aggregate functions are not allowed in a recursive query's recursive term");
  if (step.outputs.length !== columns.length)
    throw new SqlError("42601", "each UNION query must have the same number of columns");
  const outputs = expressions.map((first, at) => {
    const { type, modifier, operands } = unify("UNION", [first, step.outputs[at]!]);
    if (!body.all) requireComparable(type, "equality");
    if (type === first.type && modifier === first.modifier) return operands[1]!;
    const types = `${first.type.displayName} in non-recursive term but type ${type.displayName} overall`;
    throw new SqlError("42804", `recursive query "${name}" column ${at + 1} has type ${types}`);
  });
  async function* rows(frame: Frame): Batches<Row> {
    const seen = new Set<string>();
    const isNew = (row: Row): boolean => seen.size < seen.add(keyOfRow(expressions, row)).size;
    for (let source = rowsOf(start, expressions, frame); ; ) {
      const found: Row[] = [];
      for await (const batch of source) {
        const kept = body.all ? batch : batch.filter(isNew);
        for (const row of kept) found.push(row);
        if (kept.length > 0) yield kept;
      }
      if (found.length === 0) return;
      const round = { ...frame };
      rounds.set(round, found);
      source = rowsOf(step, outputs, round);
    }
  }
  const outerReferences = [...start.scope.outerReferences, ...step.scope.outerReferences];
  return { columns: columns.map(({ name, type, modifier }) => ({ name, type, modifier })), outerReferences, rows };
}
