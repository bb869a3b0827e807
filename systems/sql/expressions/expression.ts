/** Bound expressions: closures over a frame, with enough structure for the planner to compare and inspect them. */
import { LimitError, SqlError } from "../errors.ts";
import type { Execution, Found, Row } from "../execution.ts";
import type { Environment, Routine } from "../functions/index.ts";
import { isSameType, type SqlType, TYPES, type Value } from "../types/index.ts";
import type { Relation, Scope } from "./scope.ts";

/** The most nodes of a statement's expressions, counting an operand as often as it is evaluated. */
export const MAX_EXPRESSION_NODES = 1_000_000;

/** Limits a list whose items the planner compares with each other. */
export function checkCount(count: number, what: string, limit = 1_000): void {
  if (count > limit) throw new LimitError(`a statement can have at most ${limit} ${what}`, "54001");
}

/** The current row of one query level. */
export type Frame = {
  readonly execution: Execution;
  readonly outer: Frame | null;
  /** By the position of the relation. Absent for the missing side of an outer join. */
  readonly records: readonly (Found | undefined)[];
  readonly aggregates?: Row;
  readonly windows?: Row;
  /** The values of the keys of ORDER BY and DISTINCT. */
  readonly keys?: Row;
  /** The value that the nearest `CASE x WHEN` tests. */
  readonly subject?: Value;
};

export type Evaluate = (frame: Frame) => Value | Promise<Value>;

/** `left operator right`, or with `isList`, `left operator ANY (right)`. The keys of the two types are comparable. */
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
  /** Expressions with the same label and the same operands are the same. */
  readonly label: string;
  /** Of a subquery: its references to outer levels. */
  readonly operands: readonly Expression[];
  readonly evaluate: Evaluate;
  /** Whether `evaluate` may return a promise. */
  readonly isAsync: boolean;
  /** Of the whole tree. "stable" does not change during a statement. */
  readonly volatility: Routine["volatility"];
  readonly size: number;
  /** Set if the value is known without a frame. */
  readonly constant?: Value;
  /** Of an untyped literal: the zone in which it is read as a time. NaN if it must have an offset. */
  readonly zoneUs?: number;
  /** The error of a constant part. Postgres raises it even if no row is read. */
  readonly failure?: SqlError | undefined;
  readonly column?: { readonly relation: Relation; readonly index: number };
  readonly comparison?: Comparison | undefined;
  /** Of a cast that keeps the value: its operand, whose label, operands and column it shares. */
  readonly uncast?: Expression;
  /** Of CURRENT_DATE and the like: how it was written. */
  readonly keyword?: string;
  /** Of a parameter without a type: gives it one. */
  readonly resolve?: (type: SqlType) => Expression;
};

type Parts = Pick<Expression, "type" | "label" | "evaluate"> & Partial<Expression>;

/** Completes an expression with what it inherits from its operands. */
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

/** As `expressionOf`, but computes the value at once if the operands are constants. */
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

/** Evaluates from left to right. It returns a promise only if one of the expressions does. */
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

/** An expression that computes its value from the values of all its operands. */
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

/** Calls an operator or function on operands that have the types of its parameters. */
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

/** The columns that an expression reads, with repeats, in order of appearance. */
export function columnsOf(expression: Expression): NonNullable<Expression["column"]>[] {
  return expression.column === undefined ? expression.operands.flatMap(columnsOf) : [expression.column];
}

/** The relations of one query level that an expression reads. */
export function relationsUsed(expression: Expression, scope: Scope): Relation[] {
  const relations = columnsOf(expression).map((column) => column.relation);
  return [...new Set(relations)].filter((relation) => relation.scope === scope);
}

export function isUntyped(expression: Expression): boolean {
  return expression.type === TYPES.unknown;
}

/** A frame of the outermost level, or of a child of `rootScope`, with one row for each relation. */
export function frameOf(execution: Execution, ...rows: Row[]): Frame {
  return { execution, outer: null, records: rows.map((row) => ({ key: "", row })) };
}

/** The frame of a subquery before it has read a row. */
export function frameBelow(outer: Frame): Frame {
  return { execution: outer.execution, outer, records: [] };
}

export function frameAbove(frame: Frame, levels: number): Frame {
  return levels === 0 ? frame : frameAbove(frame.outer!, levels - 1);
}
