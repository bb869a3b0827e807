/**
 * Types for the aggregate, window and set-returning calls that are collected while a query is bound, and later
 * evaluated in separate steps of the plan.
 */
import type { Aggregate, Environment } from "../functions/index.ts";
import type { SqlType, Value } from "../types/index.ts";
import type { Expression } from "./expression.ts";

export type AggregateCall = {
  readonly name: string;
  readonly aggregate: Aggregate;
  readonly inputs: readonly Expression[];
  readonly filter: Expression | null;
  readonly order: readonly SortKey[];
  readonly isDistinct: boolean;
  readonly expression: Expression;
};

export type WindowCall = Pick<AggregateCall, "name" | "inputs" | "filter" | "order"> & {
  /** The aggregate that the window call computes, or null for a ranking function such as `row_number`. */
  readonly aggregate: Aggregate | null;
  readonly partition: readonly SortKey[];
};

export type SortKey = {
  readonly expression: Expression;
  readonly isDescending: boolean;
  readonly isNullsFirst: boolean;
};

/** A call of a function that returns a set of values. */
export type SetCall = {
  readonly type: SqlType;
  /**
   * The name of the result column when the function is used in FROM. If absent, the column is named after the function
   * or its alias.
   */
  readonly columnName?: string;
  readonly operands: readonly Expression[];
  /** Produces the function's values. The caller never passes a null operand. */
  values(operands: Value[], environment: Environment): Iterable<Value>;
};
