/** The calls that a query level collects while it is bound, and runs in steps of their own. */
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
  /** Null for a ranking function. */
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
  /** Of its column in FROM, if that is not named after the function or its alias. */
  readonly columnName?: string;
  readonly operands: readonly Expression[];
  /** No operand is null. */
  values(operands: Value[], environment: Environment): Iterable<Value>;
};
