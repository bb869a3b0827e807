/** Binds the values that a statement assigns to columns: defaults, and the items of SET and VALUES. */
import type { Node, ResTarget } from "libpg-query";
import { type Column, positionOf, type Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Row } from "../execution.ts";
import { bindExpression } from "../expressions/bind.ts";
import { assign } from "../expressions/coerce.ts";
import { constant, type Expression, evaluateAll, expressionOf, type Frame } from "../expressions/expression.ts";
import { Scope } from "../expressions/scope.ts";
import { columnsOfStar } from "../expressions/targets.ts";
import type { Assigned } from "../row-access.ts";
import { refuseOtherFields } from "../syntax.ts";
import { TYPES } from "../types/index.ts";

export type Assignments = {
  /** True if the SET clause assigns to a column that a foreign key could refer to. */
  readonly touchesKey: boolean;
  readonly assigned: Assigned;
  /** Returns the updated row for the frame's first record, which is the target row. */
  apply(frame: Frame): Row | Promise<Row>;
};

/**
 * Binds the default value of a column: its DEFAULT expression, the next value of its sequence, or null. The result
 * reads no row, so it can be evaluated on any frame.
 */
export function bindDefault(column: Column, { binder }: Scope): Expression {
  const { sequence, type } = column;
  if (column.default !== null) {
    return assign(
      bindExpression(column.default, new Scope(binder, null), "DEFAULT expressions"),
      column,
      "default expression",
    );
  }
  if (sequence === null || column.isSequenceUnused) return constant(type, null);
  const next = expressionOf({
    type: TYPES.int8,
    label: `nextval ${sequence.id}`,
    isAsync: true,
    volatility: "volatile",
    evaluate: ({ execution }) => execution.nextValue!(sequence),
  });
  return assign(next, column, "default expression");
}

function isCastParameter({ label, operands }: Expression): boolean {
  return label === "cast" && (operands[0]!.label.startsWith("$") || isCastParameter(operands[0]!));
}

/**
 * Converts an expression to the type of `column`. If a constant or a parameter does not fit, the statement fails even
 * when it writes no row.
 */
export function assignTo(column: Column, expression: Expression, scope: Scope): Expression {
  const assigned = assign(expression, column);
  scope.binder.failure ??= assigned.failure;
  if (isCastParameter(assigned)) scope.binder.assignedParameters.push(assigned);
  return assigned;
}

export function targetColumn(table: Table, node: Node): number {
  const target = (node as { ResTarget: ResTarget }).ResTarget;
  refuseOtherFields("an assignment", target, ["name", "val"], { indirection: "assignments to a part of a column" });
  const position = positionOf(table, target.name!);
  if (position >= 0) return position;
  const message = `column "${target.name}" of relation "${table.name}" does not exist`;
  throw new SqlError("42703", message, { position: target.location ?? 0 });
}

export function alwaysGenerated({ name }: Column, message: string): SqlError {
  return new SqlError("428C9", message, {
    detail: `Column "${name}" is an identity column defined as GENERATED ALWAYS.`,
  });
}

/** Binds the items of a SET clause. `table` must be the first relation of `scope`. */
export function bindAssignments(table: Table, nodes: readonly Node[], scope: Scope): Assignments {
  const sources = nodes.flatMap((node) => bindSources(node, scope));
  const given = nodes.map((node, at) => {
    const position = targetColumn(table, node);
    const column = table.columns[position]!;
    return { position, column, value: sources[at] ? assignTo(column, sources[at], scope) : null };
  });
  const expressions = scope.relations[0]!.columns.map(({ expression }) => expression);
  for (const [at, { position, column, value }] of given.entries()) {
    if (given.findIndex((other) => other.position === position) < at) {
      throw new SqlError("42601", `multiple assignments to same column "${column.name}"`);
    }
    if (value !== null && column.identity === "always") {
      throw alwaysGenerated(column, `column "${column.name}" can only be updated to DEFAULT`);
    }
    expressions[position] = value ?? bindDefault(column, scope);
  }
  return {
    assigned: given,
    touchesKey: given.some(({ position }) => table.keyColumns.includes(position)),
    apply: (frame) => evaluateAll(expressions, frame),
  };
}

/**
 * Binds the source of one SET item, with null for DEFAULT. For `(a, b) = (1, 2)`, the parser repeats the whole row in
 * each column's item, so the first item returns all values and the others return none.
 */
function bindSources(node: Node, scope: Scope): (Expression | null)[] {
  const bind = (item: Node) => ("SetToDefault" in item ? null : bindExpression(item, scope, "UPDATE"));
  const source = (node as { ResTarget: ResTarget }).ResTarget.val!;
  if (!("MultiAssignRef" in source)) return [bind(source)];
  const { source: row, colno, ncolumns } = source.MultiAssignRef;
  if (!("RowExpr" in row!)) throw new UnsupportedError("assigning several columns from a subquery");
  if (colno !== 1) return [];
  const values = (row.RowExpr.args ?? []).flatMap(
    (item) => columnsOfStar(item, scope)?.map(({ expression }) => expression) ?? [bind(item)],
  );
  if (values.length !== ncolumns) throw new SqlError("42601", "number of columns does not match number of values");
  return values;
}
