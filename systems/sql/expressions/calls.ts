/** Binds calls of functions, aggregates and window functions. */
import type { FuncCall, Node, SortBy, SQLValueFunction } from "libpg-query";
import { sequenceLiteralOf } from "../catalog/sequence-names.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { isAggregate, resolveAggregate, resolveFunction } from "../functions/index.ts";
import { JSON_ROW } from "../functions/json-builders.ts";
import { refuseOtherFields } from "../syntax.ts";
import { requireComparable, type SqlType, TYPES } from "../types/index.ts";
import { coerce, coerceAll, fitted, required, typed } from "./coerce.ts";
import {
  applied,
  checkCount,
  columnsOf,
  computed,
  type Expression,
  expressionOf,
  isSame,
  someNode,
} from "./expression.ts";
import { builtInName } from "./operators.ts";
import { columnExpression, type Scope, type SortKey } from "./scope.ts";
import { isSetFunction, resolveSetFunction } from "./set-functions.ts";
import { bindArgument } from "./whole-rows.ts";

const AGGREGATING_CLAUSES: readonly string[] = ["SELECT", "HAVING", "ORDER BY", "DISTINCT ON"];
const RANKINGS: readonly string[] = ["row_number", "rank", "dense_rank"];
/** The bit of a window's `frameOptions` that is set if the query specifies a window frame. */
const HAS_FRAME = 1;
const AGGREGATE_OPTIONS = {
  agg_star: "*",
  agg_distinct: "DISTINCT",
  agg_order: "ORDER BY",
  agg_filter: "FILTER",
} as const;
const FEATURES = { agg_within_group: "WITHIN GROUP", func_variadic: "VARIADIC" };

/**
 * Maps each SQL keyword such as CURRENT_DATE to the function that computes its value, and optionally to the type that
 * the result is cast to.
 */
const VALUE_FUNCTIONS: { readonly [keyword: string]: readonly [string, SqlType?] } = {
  current_timestamp: ["now"],
  localtimestamp: ["now", TYPES.timestamp],
  current_date: ["now", TYPES.date],
  current_user: ["current_user"],
  current_role: ["current_user"],
  session_user: ["current_user"],
  user: ["current_user"],
  current_catalog: ["current_database"],
  current_schema: ["current_schema"],
};

export function keywordOf({ op }: SQLValueFunction): string {
  return op!.replace(/^SVFOP_|_N$/g, "").toLowerCase();
}

export function bindValueFunction(node: SQLValueFunction, scope: Scope): Expression {
  const known = VALUE_FUNCTIONS[keywordOf(node)];
  if (known === undefined) throw new UnsupportedError(keywordOf(node).toUpperCase());
  const value = call(known[0], [], scope);
  const precision = node.op!.endsWith("_N") ? Math.min(node.typmod ?? 0, 6) : -1;
  const keyword = keywordOf(node).toUpperCase() + (precision < 0 ? "" : `(${precision})`);
  return { ...fitted(coerce(value, known[1] ?? value.type, "explicit"), precision, true), keyword };
}

function typesOf(expressions: readonly Expression[]): SqlType[] {
  return expressions.map(({ type }) => type);
}

export function call(name: string, inputs: readonly Expression[], scope: Scope): Expression {
  const special = scope.binder.catalog.routine(name, typesOf(inputs));
  if (special === null) {
    const routine = resolveFunction(name, typesOf(inputs));
    return applied(name, routine, coerceAll(inputs, routine.parameters));
  }
  const { result: type, isStrict = true, volatility = "volatile" } = special;
  const operands = coerceAll(inputs, special.parameters);
  return computed({ type, label: name, operands, volatility, isAsync: true }, (values, frame) =>
    isStrict && values.includes(null) ? null : special.call(values, frame.execution),
  );
}

export function bindCall(node: FuncCall, scope: Scope): Expression {
  refuseOtherFields(
    "a function call",
    node,
    ["funcname", "args", "funcformat", "over", ...Object.keys(AGGREGATE_OPTIONS)],
    FEATURES,
  );
  const name = builtInName("function", node.funcname);
  const sequence = sequenceLiteralOf(node);
  const args = sequence === null ? (node.args ?? []) : node.args!.with(0, { A_Const: sequence });
  const inputs = args.map((argument) => bindArgument(name, argument, scope));
  if (node.over !== undefined) return bindWindow(name, node, inputs, scope);
  if (name === "row_to_json" && inputs.length === 1 && inputs[0]!.type === JSON_ROW)
    return call("to_json", inputs, scope);
  if (isAggregate(name)) return bindAggregate(name, node, inputs, scope);
  const result = isSetFunction(name) ? bindSetCall(name, inputs, scope) : call(name, inputs, scope);
  for (const [field, option] of Object.entries(AGGREGATE_OPTIONS))
    if (field in node)
      throw new SqlError(
        "42809",
        `${option === "*" ? `${name}(*)` : option} specified, but ${name} is not an aggregate function`,
      );
  return result;
}

/**
 * Binds a call of a set-returning function in the select list. Each such call becomes a column of one hidden relation
 * of the scope.
 */
function bindSetCall(name: string, inputs: readonly Expression[], scope: Scope): Expression {
  if (scope.clause !== "SELECT" || inputs.some((input) => readsSet(input, scope)))
    throw new UnsupportedError(`set-returning functions in ${scope.clause === "SELECT" ? "each other" : scope.clause}`);
  const set = resolveSetFunction(name, inputs);
  scope.sets ??= { relation: scope.addRelation("", [], "rows"), calls: [] };
  return columnExpression(scope.sets.relation, scope.sets.calls.push(set) - 1, { type: set.type, modifier: -1 });
}

export function readsSet(expression: Expression, scope: Scope): boolean {
  return scope.sets !== null && columnsOf(expression).some(({ relation }) => relation === scope.sets!.relation);
}

export function hasAggregate(expression: Expression): boolean {
  return someNode(expression, ({ label }) => label.startsWith("aggregate "));
}

export function hasWindow(expression: Expression): boolean {
  return someNode(expression, ({ label }) => label.startsWith("window "));
}

export function ascending(expression: Expression): SortKey {
  return { expression, isDescending: false, isNullsFirst: false };
}

export function sortKeysOf(nodes: readonly Node[] = [], bind: (node: Node) => Expression): SortKey[] {
  checkCount(nodes.length, "keys in ORDER BY");
  return nodes.map((node) => {
    const { node: key, sortby_dir, sortby_nulls } = (node as { SortBy: SortBy }).SortBy;
    if (sortby_dir === "SORTBY_USING") throw new UnsupportedError("ORDER BY with USING");
    const expression = typed(bind(key!));
    requireComparable(expression.type, "ordering");
    const isDescending = sortby_dir === "SORTBY_DESC";
    const isNullsFirst = sortby_nulls === "SORTBY_NULLS_DEFAULT" ? isDescending : sortby_nulls === "SORTBY_NULLS_FIRST";
    return { expression, isDescending, isNullsFirst };
  });
}

/**
 * Resolves an aggregate, coerces its arguments and binds its FILTER clause. Used for both aggregate calls and window
 * calls.
 */
function resolveWithFilter(name: string, node: FuncCall, given: readonly Expression[], scope: Scope) {
  checkCount(scope.aggregates.length + 1, "aggregates in one query");
  const { clause } = scope;
  scope.clause = "FILTER";
  const filter = node.agg_filter ? required(scope.bind(node.agg_filter), TYPES.bool, "FILTER") : null;
  scope.clause = clause;
  const aggregate = resolveAggregate(name, typesOf(given));
  if (aggregate === null) throw new UnsupportedError(`the window function ${name}`);
  if (given.length === 0 && !node.agg_star)
    throw new SqlError("42809", `${name}(*) must be used to call a parameterless aggregate function`);
  return { aggregate, filter, inputs: coerceAll(given, aggregate.parameters) };
}

function labelOfOrder(order: readonly SortKey[]): string {
  return order.map((key) => `${key.isDescending}/${key.isNullsFirst}`).join();
}

function bindWindow(name: string, node: FuncCall, given: readonly Expression[], scope: Scope): Expression {
  const over = node.over!;
  refuseOtherFields("a window", over, ["partitionClause", "orderClause", "frameOptions", "startOffset", "endOffset"], {
    name: "named windows",
    refname: "named windows",
  });
  if (over.frameOptions! & HAS_FRAME) throw new UnsupportedError("window frames");
  if (node.agg_distinct || node.agg_order || (over.orderClause && name.endsWith("_agg")))
    throw new UnsupportedError(`the window function ${name} with DISTINCT or ORDER BY`);
  const isRanking = RANKINGS.includes(name) && given.length === 0 && !node.agg_filter;
  const resolved = isRanking
    ? { aggregate: null, filter: null, inputs: [] }
    : resolveWithFilter(name, node, given, scope);
  if (scope.clause === "HAVING" || !AGGREGATING_CLAUSES.includes(scope.clause))
    throw new SqlError("42P20", `window functions are not allowed in ${scope.clause}`);
  const order = sortKeysOf(over.orderClause, (key) => scope.bind(key));
  const partition = (over.partitionClause ?? []).map((key) => ascending(typed(scope.bind(key))));
  for (const { expression } of partition) requireComparable(expression.type, "equality");
  const { aggregate, filter, inputs } = resolved;
  const operands = [...inputs, ...[...partition, ...order].map((key) => key.expression), ...(filter ? [filter] : [])];
  if (operands.some(hasWindow)) throw new SqlError("42P20", "window function calls cannot be nested");
  if (operands.some((operand) => readsSet(operand, scope)))
    throw new UnsupportedError("set-returning functions in a window");
  const slot = scope.windows.push({ name, partition, order, ...resolved }) - 1;
  return expressionOf({
    type: aggregate?.result ?? TYPES.int8,
    label: `window ${name} ${inputs.length} ${partition.length} ${labelOfOrder(order)}`,
    operands,
    volatility: "stable",
    evaluate: (frame) => frame.windows![slot]!,
  });
}

function bindAggregate(name: string, node: FuncCall, given: readonly Expression[], scope: Scope): Expression {
  const { clause } = scope;
  const { aggregate, filter, inputs: converted } = resolveWithFilter(name, node, given, scope);
  const isDistinct = node.agg_distinct === true;
  if (isDistinct && converted.some(({ type }) => type === JSON_ROW))
    throw new UnsupportedError("DISTINCT on whole rows");
  const inputs = converted.map((input) => (isDistinct ? typed(input) : input));
  const order = sortKeysOf(node.agg_order, (key) => scope.bind(key));
  if (isDistinct) {
    for (const { type } of inputs) requireComparable(type, "equality");
    if (!order.every((key) => given.some((input) => isSame(input, key.expression))))
      throw new SqlError("42P10", "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list");
  }
  const operands = [...inputs, ...order.map((key) => key.expression), ...(filter === null ? [] : [filter])];
  const columns = operands.flatMap(columnsOf);
  if (columns.length > 0 && columns.every(({ relation }) => relation.scope !== scope))
    throw new UnsupportedError("aggregates over the columns of an outer query");
  if (operands.some(hasWindow))
    throw new SqlError("42803", "aggregate function calls cannot contain window function calls");
  if (operands.some(hasAggregate)) throw new SqlError("42803", "aggregate function calls cannot be nested");
  if (!AGGREGATING_CLAUSES.includes(clause))
    throw new SqlError("42803", `aggregate functions are not allowed in ${clause}`);

  const label = `aggregate ${name} ${inputs.length} ${isDistinct} ${labelOfOrder(order)}`;
  const slot = scope.aggregates.length;
  const expression = expressionOf({
    type: aggregate.result,
    label,
    operands,
    volatility: "stable",
    evaluate: (frame) => frame.aggregates![slot]!,
  });
  const earlier = scope.aggregates.find((other) => isSame(other.expression, expression));
  if (earlier !== undefined) return earlier.expression;
  scope.aggregates.push({ name, aggregate, inputs, filter, order, isDistinct, expression });
  return expression;
}
