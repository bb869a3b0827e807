/**
 * Executes GROUP BY and aggregates. Each group is represented by the frame of its first row, extended with the results
 * of the aggregates.
 */
import { SqlError } from "../errors.ts";
import type { Batches } from "../execution.ts";
import { ascending } from "../expressions/calls.ts";
import { type Expression, evaluateAll, type Frame, isSame } from "../expressions/expression.ts";
import type { AggregateCall, Relation, Scope, SortKey } from "../expressions/scope.ts";
import type { Value } from "../types/index.ts";
import {
  batchesOf,
  type HashKey,
  hashKeyOf,
  keyOfRow,
  type Memory,
  sizeOfFrame,
  sizeOfKey,
  sizeOfRow,
} from "./batches.ts";
import { comparatorOf, sort } from "./sorting.ts";

/**
 * Throws unless each expression has a single value per group, that is, unless every column that it reads is grouped, is
 * inside an aggregate, or depends on a grouped primary key.
 */
export function checkGrouped(expressions: readonly Expression[], groups: readonly Expression[], scope: Scope): void {
  const hasKeyGrouped = (relation: Relation) =>
    relation.table?.indexes
      .find(({ constraint }) => constraint === "primary key")
      ?.columns.every((at) =>
        groups.some(({ column, uncast }) => !uncast && column?.relation === relation && column.index === at),
      );
  const check = (expression: Expression, isInSubquery: boolean): void => {
    const { label, operands, uncast } = expression;
    const isRow = label === "row";
    const { column } = isRow ? operands[0]! : expression;
    if (label.startsWith("aggregate ") || groups.some((group) => isSame(group, expression))) return;
    if (uncast) {
      check(uncast, isInSubquery);
      return;
    }
    if (!isRow) for (const operand of operands) check(operand, isInSubquery || label.startsWith("subquery "));
    if (column?.relation.scope !== scope || hasKeyGrouped(column.relation)) return;
    const name = `"${column.relation.name}.${isRow ? "*" : column.relation.columns[column.index]!.column.name}"`;
    const message = isInSubquery
      ? `subquery uses ungrouped column ${name} from outer query`
      : `column ${name} must appear in the GROUP BY clause or be used in an aggregate function`;
    throw new SqlError("42803", message);
  };
  for (const expression of expressions) check(expression, false);
}

/**
 * If the query's only aggregate is an unfiltered min or max, returns the sort order in which the first row holds the
 * result. Otherwise returns null.
 */
export function orderOfExtreme([call, other]: readonly AggregateCall[]): SortKey[] | null {
  if (call === undefined || other !== undefined || call.filter !== null || !["min", "max"].includes(call.name))
    return null;
  return [{ expression: call.inputs[0]!, isDescending: call.name === "max", isNullsFirst: false }];
}

type State = { add(values: Value[]): void; result(): Value | Promise<Value> };

/** Returns the expressions that an aggregate call evaluates for each row: its sort keys, followed by its arguments. */
function operandsOf({ order, inputs }: AggregateCall): Expression[] {
  return [...order.map(({ expression }) => expression), ...inputs];
}

function start({ aggregate, inputs, order, isDistinct, name }: AggregateCall, memory: Memory): State {
  const { execution } = memory;
  const accumulator = aggregate.start(execution.environment.zoneUs);
  const keepsInputs = name.endsWith("_agg");
  if (order.length === 0 && !isDistinct) {
    return {
      add(values) {
        if (keepsInputs) memory.charge(sizeOfRow(values));
        accumulator.add(values);
      },
      result: () => accumulator.result(),
    };
  }
  const rows: Value[][] = [];
  const seen = new Set<string>();
  // With DISTINCT, also sort by the argument values. Postgres removes duplicates by sorting, and that order is visible
  // in `array_agg(DISTINCT x)`.
  const byValue = isDistinct ? inputs.map(ascending) : [];
  return {
    add(values) {
      if (isDistinct && seen.size === seen.add(keyOfRow(inputs, values, order.length)).size) return;
      memory.charge(sizeOfRow(values));
      rows.push(values);
    },
    async result() {
      for (const row of await sort(rows, comparatorOf([...order, ...byValue]), execution))
        accumulator.add(row.slice(order.length));
      return accumulator.result();
    },
  };
}

/**
 * Groups `frames` by the values of `groups`, and yields one frame per group with the results of the aggregate `calls`.
 * Without GROUP BY there is exactly one group, represented by the frame `empty`.
 */
export async function* grouped(
  frames: Batches<Frame>,
  groups: readonly Expression[],
  calls: readonly AggregateCall[],
  empty: Frame,
  memory: Memory,
): Batches<Frame> {
  const found = new Map<HashKey, { frame: Frame; states: State[] }>();
  const open = (key: HashKey, frame: Frame) => {
    memory.charge(sizeOfFrame(frame) + sizeOfKey(key) + calls.length * sizeOfRow([]));
    const group = { frame, states: calls.map((call) => start(call, memory)) };
    found.set(key, group);
    return group;
  };
  const only = groups.length === 0 ? open("", empty) : null;
  const operands = calls.map(operandsOf);
  const groupOf = (frame: Frame, keys: Value[]) => {
    const key = hashKeyOf(groups, keys);
    return found.get(key) ?? open(key, frame);
  };
  const mayWait = [...groups, ...operands.flat(), ...calls.map(({ filter }) => filter)].some((one) => one?.isAsync);
  const addAtOnce = (frame: Frame): void => {
    const { states } = only ?? groupOf(frame, evaluateAll(groups, frame) as Value[]);
    for (let index = 0; index < calls.length; index++) {
      const { filter } = calls[index]!;
      if (filter === null || filter.evaluate(frame) === true)
        states[index]!.add(evaluateAll(operands[index]!, frame) as Value[]);
    }
  };
  for await (const batch of frames) {
    if (!mayWait) batch.forEach(addAtOnce);
    for (const frame of mayWait ? batch : []) {
      const { states } = only ?? groupOf(frame, await evaluateAll(groups, frame));
      for (let index = 0; index < calls.length; index++) {
        const { filter } = calls[index]!;
        if (filter !== null && (await filter.evaluate(frame)) !== true) continue;
        states[index]!.add(await evaluateAll(operands[index]!, frame));
      }
    }
  }
  for await (const batch of batchesOf(found.values(), memory.execution)) {
    const results: Frame[] = [];
    for (const { frame, states } of batch) {
      const aggregates: Value[] = [];
      for (const state of states) aggregates.push(await state.result());
      results.push({ ...frame, aggregates });
    }
    yield results;
  }
}
