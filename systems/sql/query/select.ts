/**
 * Plans a SELECT. The clauses are bound in the same order as in Postgres, because that order determines the types of
 * parameters and which error is reported first.
 */
import type { SelectStmt } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Batches, Outline } from "../execution.ts";
import { bindCondition } from "../expressions/bind.ts";
import { readsSet } from "../expressions/calls.ts";
import { type Expression, type Frame, frameBelow } from "../expressions/expression.ts";
import type { Query, Scope } from "../expressions/scope.ts";
import { bindOutputs } from "../expressions/targets.ts";
import { refuseOtherFields } from "../syntax.ts";
import { filtered, Memory, sliced } from "./batches.ts";
import { bindDistinct, bindGroups, bindLimits, bindOrder, type SelectList } from "./clauses.ts";
import { bindFrom, rowsOfCalls, withWhere } from "./from.ts";
import { checkGrouped, grouped, orderOfExtreme } from "./grouping.ts";
import { type Group, planGroup, withRecord } from "./joins.ts";
import { bindLocks, locked, nameOfLocking } from "./locking.ts";
import { bindUnion, bindValues } from "./set-operations.ts";
import { distinct, sorted, withKeys } from "./sorting.ts";
import { windowed } from "./windows.ts";
import { bindWith } from "./with.ts";

const FIELDS: readonly string[] = [
  "withClause",
  "distinctClause",
  "targetList",
  "fromClause",
  "whereClause",
  "groupClause",
  "havingClause",
  "sortClause",
  "limitOffset",
  "limitCount",
  "limitOption",
  "lockingClause",
  "valuesLists",
  "op",
  "all",
  "larg",
  "rarg",
];
const FEATURES = { intoClause: "SELECT INTO", windowClause: "named windows", groupDistinct: "GROUP BY DISTINCT" };
const EVERYTHING = { offset: 0, limit: Infinity };

function bindSource(node: SelectStmt, scope: Scope): { group: Group; list: SelectList } {
  if (node.valuesLists === undefined && node.op === "SETOP_NONE") {
    const from = bindFrom(node.fromClause ?? [], scope);
    const { columns, outputs } = bindOutputs(node.targetList ?? [], scope, "SELECT");
    return { list: { columns, outputs: [...outputs] }, group: withWhere(from, node.whereClause, scope) };
  }
  const group = node.valuesLists === undefined ? bindUnion(node, scope) : bindValues(node.valuesLists, scope);
  const { columns } = (scope.visible = group.names);
  return {
    group,
    list: { columns: columns.map(({ column }) => column), outputs: columns.map(({ expression }) => expression) },
  };
}

/** Yields one copy of each frame per row that the set-returning calls in the select list produce for it. */
async function* expanded(frames: Batches<Frame>, { relation, calls }: NonNullable<Scope["sets"]>): Batches<Frame> {
  for await (const batch of frames)
    for (const frame of batch)
      for await (const rows of rowsOfCalls(calls, frame))
        yield rows.map((row) => ({ ...frame, ...withRecord(frame, relation.position, { key: "", row }) }));
}

function checkLockable(node: SelectStmt, scope: Scope): void {
  const obstacle = Object.entries({
    "UNION/INTERSECT/EXCEPT": node.larg,
    VALUES: node.valuesLists,
    "DISTINCT clause": node.distinctClause,
    "GROUP BY clause": node.groupClause,
    "HAVING clause": node.havingClause,
    "aggregate functions": scope.aggregates[0],
    "window functions": scope.windows[0],
    "set-returning functions in the target list": scope.sets,
  }).find(([, part]) => part);
  if (obstacle !== undefined)
    throw new SqlError("0A000", `${nameOfLocking(node.lockingClause!)} is not allowed with ${obstacle[0]}`);
}

export function planSelect(node: SelectStmt, parent: Scope): Query {
  refuseOtherFields("SELECT", node, FIELDS, FEATURES);
  const scope = parent.child();
  bindWith(node.withClause, scope);
  const { group, list } = bindSource(node, scope);
  const having = node.havingClause === undefined ? [] : [bindCondition(node.havingClause, scope, "HAVING")];
  const order = bindOrder(node, list, scope);
  if (node.larg !== undefined && !order.every(({ expression }) => list.outputs.includes(expression)))
    throw new SqlError("0A000", "invalid UNION/INTERSECT/EXCEPT ORDER BY clause");
  const groups = bindGroups(node, list, scope);
  const distinctKeys = bindDistinct(node, order, list, scope);
  const limits = bindLimits(node, scope);
  if (node.lockingClause !== undefined) checkLockable(node, scope);
  const locks = node.lockingClause === undefined ? [] : bindLocks(node.lockingClause, scope, group);

  const { sets, aggregates, windows } = scope;
  const isGrouped = groups.length + aggregates.length + having.length > 0;
  const readsAll = isGrouped || windows.length > 0;
  if (sets !== null && readsAll)
    throw new UnsupportedError("set-returning functions with aggregates, windows or GROUP BY");
  const sortKeys = order.map(({ expression }) => expression);
  const keys = [...sortKeys, ...(distinctKeys ?? [])];
  if (isGrouped) checkGrouped([...list.outputs, ...keys, ...having], groups, scope);
  if (distinctKeys !== null && sortKeys.some(({ volatility }) => volatility === "volatile"))
    throw new UnsupportedError("DISTINCT with a volatile function in ORDER BY");
  const extreme = groups.length === 0 ? orderOfExtreme(aggregates) : null;
  const source = planGroup(scope, group, extreme ?? (readsAll ? [] : order));
  const isSorted = order.length > 0 && (readsAll || !source.isOrdered);
  const needsOneRow = extreme !== null && source.isOrdered;
  const hasKeys = isSorted || distinctKeys !== null;
  // Postgres expands set-returning calls after ORDER BY and DISTINCT ON if no key reads them. Where the order of these
  // steps does not affect the result, expand first, so that the sort can keep only the rows within the limit.
  const isOrderVisible = distinctKeys !== null || sortKeys.some(({ volatility }) => volatility === "volatile");
  const expandsLast = sets !== null && order.length > 0 && isOrderVisible && !keys.some((key) => readsSet(key, scope));
  const sortsAll = locks.length > 0 || distinctKeys !== null || expandsLast;

  async function* frames(outer: Frame, expected = Infinity): Batches<Frame> {
    const base = frameBelow(outer);
    const memory = new Memory(base.execution);
    const { offset, limit } = limits === null ? EVERYTHING : await limits(base);
    if (limit === 0) return;
    const wanted = offset + Math.min(limit, expected);
    let stream = source.open(memory, needsOneRow ? 1 : readsAll ? Infinity : wanted)(base);
    if (needsOneRow) stream = sliced(stream, 0, 1);
    if (isGrouped) stream = filtered(grouped(stream, groups, aggregates, base, memory), having);
    if (windows.length > 0) stream = windowed(stream, windows, memory);
    if (sets !== null && !expandsLast) stream = expanded(stream, sets);
    if (hasKeys) stream = withKeys(stream, keys);
    if (isSorted) stream = sorted(stream, order, sortsAll ? Infinity : offset + limit, memory);
    if (distinctKeys !== null) stream = distinct(stream, distinctKeys, order.length, memory);
    if (sets !== null && expandsLast) stream = expanded(stream, sets);
    if (locks.length > 0) stream = locked(stream, locks, group, wanted);
    try {
      yield* limits === null ? stream : sliced(stream, offset, limit);
    } finally {
      memory.release();
    }
  }

  // A volatile output that is also a sort or DISTINCT key reuses the key's value, so that the row shows the value by
  // which it was sorted.
  const kept = (output: Expression): Expression => {
    const at = hasKeys && output.volatility === "volatile" ? keys.indexOf(output) : -1;
    return at < 0 ? output : { ...output, evaluate: (frame) => frame.keys![at]! };
  };
  let { outline } = source;
  const above = (isUsed: boolean, text: string, details: Outline["details"] = {}): void => {
    if (isUsed) outline = { text, details, inputs: [outline] };
  };
  above(needsOneRow, "Limit");
  above(isGrouped, groups.length > 0 ? "HashAggregate" : "Aggregate", { "Group Key": groups, Filter: having });
  above(windows.length > 0, "WindowAgg");
  above(sets !== null && !expandsLast, "ProjectSet");
  above(isSorted, "Sort", { "Sort Key": order });
  above(distinctKeys !== null, "Unique");
  above(expandsLast, "ProjectSet");
  above(locks.length > 0, "LockRows");
  above(limits !== null, "Limit");
  scope.binder.outlines.push(outline);
  return { scope, columns: list.columns, outputs: list.outputs.map(kept), outline, frames };
}
