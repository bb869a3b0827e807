/**
 * Bound SQL expressions. Each is a closure that evaluates on the current row (a Frame), with enough structure for the
 * planner to compare and inspect it.
 */
import { LimitError, SqlError } from "../errors.ts";
import type { Execution, Found, Row } from "../execution.ts";
import type { Environment, Routine } from "../functions/index.ts";
import { isSameType, type SqlType, TYPES, type Value } from "../types/index.ts";
import type { Relation, Scope } from "./scope.ts";

/** Maximum number of nodes in an expression tree. An operand that is used several times counts once per use. */
export const MAX_EXPRESSION_NODES = 1_000_000;

/** Throws LimitError if `count` exceeds `limit`. It bounds lists whose items the planner compares pairwise. */
export function checkCount(count: number, what: string, limit = 1_000): void {
  if (count > limit) throw new LimitError(`a statement can have at most ${limit} ${what}`, "54001");
}

/**
 * The context in which expressions are evaluated: the current row of one query level, with a link to the frame of the
 * enclosing query.
 */
export type Frame = {
  readonly execution: Execution;
  readonly outer: Frame | null;
  /**
   * The current row of each relation in FROM, indexed by the relation's position. Undefined for the unmatched side of
   * an outer join.
   */
  readonly records: readonly (Found | undefined)[];
  readonly aggregates?: Row;
  readonly windows?: Row;
  /** The evaluated keys of ORDER BY and DISTINCT for the current row. */
  readonly keys?: Row;
  /** The value of `x` in the innermost enclosing `CASE x WHEN`. */
  readonly subject?: Value;
};

export type Evaluate = (frame: Frame) => Value | Promise<Value>;

/**
 * Describes the condition `left operator right`, or `left operator ANY (right)` if `isList`, so that the planner can
 * use an index for it. The key encodings of the two sides' types are comparable.
 */
export type Comparison = {
  readonly operator: string;
  readonly left: Expression;
  readonly right: Expression;
  readonly rightType: SqlType;
  readonly isList: boolean;
};

export type Expression = {
  readonly type: SqlType;
  readonly modifier: number;
  /**
   * Identifies the operation, such as "AND" or a function's name. Expressions with equal labels and equal operands are
   * treated as identical.
   */
  readonly label: string;
  /** The child expressions. For a subquery, these are its references to the columns of outer queries. */
  readonly operands: readonly Expression[];
  readonly evaluate: Evaluate;
  /** Whether `evaluate` may return a promise. */
  readonly isAsync: boolean;
  /** The highest volatility in this expression's tree. A "stable" value does not change during one statement. */
  readonly volatility: Routine["volatility"];
  readonly size: number;
  /** The expression's value if it is known at bind time, and otherwise undefined. */
  readonly constant?: Value;
  /**
   * For an untyped literal: the UTC offset, in microseconds, that applies if it is parsed as a time. NaN means that the
   * literal must state its own offset.
   */
  readonly zoneUs?: number;
  /**
   * The error that occurred while folding a constant subexpression. As in Postgres, it is raised even if the statement
   * reads no row.
   */
  readonly failure?: SqlError | undefined;
  readonly column?: { readonly relation: Relation; readonly index: number };
  readonly comparison?: Comparison | undefined;
  /**
   * For a cast that leaves the value unchanged: the original expression. The cast has the same `label`, `operands` and
   * `column` as that expression.
   */
  readonly uncast?: Expression;
  /** For a keyword such as CURRENT_DATE: its SQL text, for printing the expression. */
  readonly keyword?: string;
  /** For a query parameter that has no type yet: assigns the type, and returns the typed expression. */
  readonly resolve?: (type: SqlType) => Expression;
};

type Parts = Pick<Expression, "type" | "label" | "evaluate"> & Partial<Expression>;

/** Builds an expression from `parts`, and derives `isAsync`, `volatility`, `failure` and `size` from its operands. */
export function expressionOf(parts: Parts): Expression {
  const { operands = [] } = parts;
  let { isAsync = false, volatility = "immutable", failure } = parts;
  let size = 1;
  for (const operand of operands) {
    isAsync ||= operand.isAsync;
    failure ??= operand.failure;
    size += operand.size;
    if (volatility !== "volatile" && operand.volatility !== "immutable") volatility = operand.volatility;
  }
  if (size > MAX_EXPRESSION_NODES) throw new LimitError("expression is too complex", "54001");
  return { modifier: -1, ...parts, operands, isAsync, volatility, failure, size };
}

export function constant(type: SqlType, value: Value): Expression {
  return expressionOf({ type, label: "constant", constant: value, evaluate: () => value });
}

const NO_FRAME = { execution: { environment: {} } } as Frame;

/**
 * Builds an expression like `expressionOf`, and folds it to a constant if it is immutable and all its operands are
 * constants.
 */
export function folded(parts: Parts): Expression {
  const expression = expressionOf(parts);
  const isFoldable = expression.volatility === "immutable" && !expression.isAsync;
  if (!isFoldable || expression.operands.some((operand) => operand.constant === undefined)) return expression;
  try {
    const value = expression.evaluate(NO_FRAME) as Value;
    return { ...expression, constant: value, evaluate: () => value };
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return { ...expression, failure: error };
  }
}

/** Evaluates the expressions from left to right. Returns a promise only if one of the expressions does. */
export function evaluateAll(expressions: readonly Expression[], frame: Frame): Value[] | Promise<Value[]> {
  const values = new Array<Value>(expressions.length);
  for (let at = 0; at < values.length; at++) {
    const value = expressions[at]!.evaluate(frame);
    if (value instanceof Promise) return evaluateRest(expressions, frame, values.slice(0, at), value);
    values[at] = value;
  }
  return values;
}

async function evaluateRest(all: readonly Expression[], frame: Frame, values: Value[], pending: Promise<Value>) {
  values.push(await pending);
  while (values.length < all.length) values.push(await all[values.length]!.evaluate(frame));
  return values;
}

/** Builds an expression that evaluates all its operands, and passes their values to `compute`. */
export function computed(
  parts: Omit<Parts, "evaluate"> & { readonly operands: readonly Expression[] },
  compute: (values: Value[], frame: Frame) => Value | Promise<Value>,
): Expression {
  const { operands } = parts;
  return folded({
    ...parts,
    evaluate(frame) {
      const values = evaluateAll(operands, frame);
      return values instanceof Promise ? values.then((ready) => compute(ready, frame)) : compute(values, frame);
    },
  });
}

export function invoke(routine: Routine, values: Value[], environment: Environment): Value {
  return routine.isStrict && values.includes(null) ? null : routine.call(values, environment);
}

/** Builds a call of an operator or a function. The operands must already have the types of its parameters. */
export function applied(name: string, routine: Routine, operands: Expression[], comparison?: Comparison): Expression {
  const { result: type, volatility } = routine;
  const call = computed({ type, label: name, operands, volatility, comparison }, (values, frame) =>
    invoke(routine, values, frame.execution.environment),
  );
  const isNull = routine.isStrict && operands.some((operand) => operand.constant === null);
  return isNull ? { ...call, volatility: "immutable", constant: null, evaluate: () => null } : call;
}

export function isSame(a: Expression, b: Expression): boolean {
  if (a.uncast || b.uncast)
    return (
      !!a.uncast && !!b.uncast && isSameType(a.type, b.type) && a.modifier === b.modifier && isSame(a.uncast, b.uncast)
    );
  if (a.label !== b.label || a.operands.length !== b.operands.length) return false;
  if (a.column !== undefined) return a.column.relation === b.column?.relation;
  if (!isSameType(a.type, b.type) || a.modifier !== b.modifier) return false;
  if (a.label === "constant") return textOfConstant(a) === textOfConstant(b);
  return a.operands.every((operand, index) => isSame(operand, b.operands[index]!));
}

function textOfConstant({ type, constant = null }: Expression): string | null {
  return constant === null ? null : type.format(constant);
}

export function someNode(expression: Expression, test: (node: Expression) => boolean): boolean {
  return test(expression) || expression.operands.some((operand) => someNode(operand, test));
}

/** Returns the columns that an expression reads, in order of appearance and with duplicates. */
export function columnsOf(expression: Expression): NonNullable<Expression["column"]>[] {
  return expression.column === undefined ? expression.operands.flatMap(columnsOf) : [expression.column];
}

/** Returns the distinct relations of `scope` whose columns the expression reads. */
export function relationsUsed(expression: Expression, scope: Scope): Relation[] {
  const relations = columnsOf(expression).map((column) => column.relation);
  return [...new Set(relations)].filter((relation) => relation.scope === scope);
}

export function isUntyped(expression: Expression): boolean {
  return expression.type === TYPES.unknown;
}

/**
 * Creates a frame without an outer frame, with one row for each relation. It suits the outermost query level, or a
 * child scope of `rootScope`.
 */
export function frameOf(execution: Execution, ...rows: Row[]): Frame {
  return { execution, outer: null, records: rows.map((row) => ({ key: "", row })) };
}

/** Creates the initial frame of a subquery, which has no rows yet and is linked to the frame `outer`. */
export function frameBelow(outer: Frame): Frame {
  return { execution: outer.execution, outer, records: [] };
}

export function frameAbove(frame: Frame, levels: number): Frame {
  return levels === 0 ? frame : frameAbove(frame.outer!, levels - 1);
}
