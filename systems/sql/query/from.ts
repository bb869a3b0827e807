/** Binds a FROM clause: its relations, the names that they make visible, and the conditions of its joins. */
import type { Alias, JoinExpr, Node, RangeFunction, RangeSubselect, RangeVar, SelectStmt } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Batches, Found, Outline, ResultColumn, Row } from "../execution.ts";
import { bindCondition, bindExpression } from "../expressions/bind.ts";
import { typed, unify } from "../expressions/coerce.ts";
import { conjunctsOf } from "../expressions/conditionals.ts";
import {
  checkCount,
  computed,
  type Expression,
  evaluateAll,
  type Frame,
  frameAbove,
  relationsUsed,
} from "../expressions/expression.ts";
import { binary, builtInName } from "../expressions/operators.ts";
import {
  columnsOfTable,
  joinNamespaces,
  type NamedColumn,
  type Namespace,
  NO_NAMES,
  namespaceOf,
  type Scope,
  type SetCall,
} from "../expressions/scope.ts";
import { isSetFunction, resolveSetColumns } from "../expressions/set-functions.ts";
import { implicitName, resultOf } from "../expressions/targets.ts";
import { kindOf, namesOf, refuseOtherFields } from "../syntax.ts";
import { TYPES, type Value } from "../types/index.ts";
import { batchesOf, rowsOf } from "./batches.ts";
import { type Group, type Leaf, leavesOf } from "./joins.ts";

export const MAX_RELATIONS = 100;

export type From = Group & { readonly names: Namespace };

async function* unstored(rows: Batches<Row>): Batches<Found> {
  for await (const batch of rows) yield batch.map((row) => ({ key: "", row }));
}

function fromLeaf(leaf: Leaf): From {
  checkCount(leaf.relation.position + 1, "relations in one FROM clause", MAX_RELATIONS);
  return { items: [leaf], conditions: [], names: namespaceOf(leaf.relation) };
}

/**
 * Returns `columns` renamed by the column list of an alias. `what` names the relation in the error for too many names.
 */
export function renamed(
  what: string,
  columns: readonly ResultColumn[],
  aliases: readonly Node[] | undefined,
): ResultColumn[] {
  const names = namesOf(aliases);
  if (names.length > columns.length)
    throw new SqlError(
      "42P10",
      `${what} has ${columns.length} columns available but ${names.length} columns specified`,
    );
  return columns.map((column, index) => ({ ...column, name: names[index] ?? column.name }));
}

type Derived = {
  readonly name: string;
  readonly columns: readonly ResultColumn[];
  /** The expressions that the relation's rows depend on, such as LATERAL references and function arguments. */
  readonly references?: readonly Expression[];
  readonly kind?: "virtual" | "whole-virtual" | "subquery" | "value";
  /** The relation's node in EXPLAIN. Defaults to "Scan on" followed by the relation's name. */
  readonly outline?: Outline;
  rows(frame: Frame, wanted?: number): Batches<Row>;
};

export function fromRows(scope: Scope, alias: Alias | undefined, derived: Derived): From {
  const name = alias?.aliasname ?? derived.name;
  const relation = scope.addRelation(
    name,
    renamed(`table "${name}"`, derived.columns, alias?.colnames),
    derived.kind ?? "rows",
  );
  const needs = (derived.references ?? []).flatMap((reference) => relationsUsed(reference, scope));
  const { outline = { text: `Scan on ${name}` } } = derived;
  return fromLeaf({ relation, needs, outline, scan: (frame, wanted) => unstored(derived.rows(frame, wanted)) });
}

export function fromTable(node: RangeVar, scope: Scope): From {
  const table = scope.binder.catalog.table(node);
  const name = node.alias?.aliasname ?? table.name;
  const relation = scope.addRelation(
    name,
    renamed(`table "${name}"`, columnsOfTable(table), node.alias?.colnames),
    table,
  );
  return fromLeaf({ relation, needs: [], scan: null });
}

function bindName(node: RangeVar, scope: Scope): From {
  const name = node.relname!;
  const levels = scope.levels();
  const distance = node.schemaname === undefined ? levels.findIndex(({ commonTables }) => commonTables.has(name)) : -1;
  if (distance >= 0) {
    const { columns, outerReferences, rows } = levels[distance]!.commonTables.get(name)!;
    if (columns === null) throw new SqlError("0A000", `WITH query "${name}" does not have a RETURNING clause`);
    for (const level of levels.slice(0, distance))
      for (const reference of outerReferences) level.outerReferences.add(reference);
    return fromRows(scope, node.alias, { name, columns, rows: (frame) => rows(frameAbove(frame, distance)) });
  }
  const virtual = scope.binder.catalog.virtualTable(node);
  if (virtual === null) return fromTable(node, scope);
  return fromRows(scope, node.alias, {
    name,
    columns: virtual.columns.map((column) => ({ ...column, modifier: -1 })),
    kind: virtual.hasAllColumns ? "whole-virtual" : "virtual",
    async *rows({ execution }) {
      yield* batchesOf(await virtual.rows(execution), execution);
    },
  });
}

function bindSubselect(node: RangeSubselect, scope: Scope, earlier: Namespace): From {
  if (node.alias === undefined) throw new UnsupportedError("a subquery in FROM without an alias");
  const select = (node.subquery as { SelectStmt: SelectStmt }).SelectStmt;
  const query = scope.withVisible(node.lateral ? earlier : NO_NAMES, () => scope.binder.plan(select, scope));
  const { columns, expressions } = resultOf(query);
  const rows: Derived["rows"] = (frame, wanted) => rowsOf(query, expressions, frame, wanted);
  return fromRows(scope, node.alias, {
    name: "",
    kind: "subquery",
    outline: { text: `Subquery Scan on ${node.alias.aliasname}`, inputs: [query.outline] },
    columns,
    references: [...query.scope.outerReferences],
    rows,
  });
}

/**
 * Evaluates set-returning calls in lockstep, with one column per call. Shorter sets are padded with nulls. If
 * `isNumbered`, a last column holds the row number.
 */
export async function* rowsOfCalls(calls: readonly SetCall[], frame: Frame, isNumbered = false): Batches<Row> {
  const sets: Iterator<Value>[] = [];
  for (const call of calls) {
    const operands = await evaluateAll(call.operands, frame);
    const values: Iterable<Value> = operands.includes(null) ? [] : call.values(operands, frame.execution.environment);
    sets.push(values[Symbol.iterator]());
  }
  function* rows(): Iterable<Row> {
    for (let number = 1; ; number++) {
      const steps = sets.map((set) => set.next());
      if (steps.every(({ done }) => done)) return;
      const row = steps.map(({ value }) => (value ?? null) as Value);
      yield isNumbered ? [...row, BigInt(number)] : row;
    }
  }
  yield* batchesOf(rows(), frame.execution);
}

function bindFunction(node: RangeFunction, scope: Scope, earlier: Namespace): From {
  const features = { is_rowsfrom: "ROWS FROM", coldeflist: "column definition lists" };
  refuseOtherFields("a function in FROM", node, ["functions", "alias", "lateral", "ordinality"], features);
  const [call] = (node.functions![0] as { List: { items: [Node] } }).List.items;
  const bind = (operand: Node) => scope.withVisible(earlier, () => bindExpression(operand, scope, "functions in FROM"));
  const name = "FuncCall" in call ? builtInName("function", call.FuncCall.funcname) : implicitName(call, scope);
  let calls: SetCall[];
  if ("FuncCall" in call && isSetFunction(name)) {
    refuseOtherFields("a function in FROM", call.FuncCall, ["funcname", "args", "funcformat"]);
    calls = resolveSetColumns(name, (call.FuncCall.args ?? []).map(bind));
  } else {
    const value = typed(bind(call));
    calls = [{ type: value.type, operands: [arrayOfOne(value)], values: ([items]) => items as Row }];
  }
  const usualName = calls.length === 1 ? (node.alias?.aliasname ?? name) : name;
  const columns = calls.map(({ type, columnName = usualName }) => ({ name: columnName, type, modifier: -1 }));
  if (node.ordinality) columns.push({ name: "ordinality", type: TYPES.int8, modifier: -1 });
  const references = calls.flatMap(({ operands }) => operands);
  return fromRows(scope, node.alias, {
    name,
    columns,
    references,
    ...(columns.length === 1 && { kind: "value" }),
    rows: (frame) => rowsOfCalls(calls, frame, node.ordinality),
  });
}

/**
 * Wraps a value in an array of one element, so that a scalar function in FROM yields one row even if its value is null.
 */
function arrayOfOne(value: Expression): Expression {
  return computed({ type: TYPES.void, label: "one", operands: [value] }, (values) => values);
}

/**
 * Binds JOIN … USING. Returns its equality conditions, and the columns visible after the join, with the merged columns
 * first.
 */
function bindUsing(names: readonly string[], left: Namespace, right: Namespace, isRight: boolean) {
  const find = ({ columns }: Namespace, name: string, side: string): NamedColumn => {
    const [found, other] = columns.filter(({ column }) => column.name === name);
    if (found === undefined)
      throw new SqlError("42703", `column "${name}" specified in USING clause does not exist in ${side} table`);
    if (other !== undefined)
      throw new SqlError("42702", `common column name "${name}" appears more than once in ${side} table`);
    return found;
  };
  const conditions: Expression[] = [];
  const merged = names.map((name, index) => {
    if (names.indexOf(name) !== index)
      throw new SqlError("42701", `column name "${name}" appears more than once in USING clause`);
    const sides = [find(left, name, "left"), find(right, name, "right")] as const;
    const { operands, type, modifier } = unify("JOIN/USING", [sides[0].expression, sides[1].expression]);
    conditions.push(binary("=", sides[0].expression, sides[1].expression));
    const { column } = sides[isRight ? 1 : 0];
    const operand = operands[isRight ? 1 : 0]!;
    const isUnchanged = column.type === type && column.modifier === modifier;
    const expression = operand.modifier === modifier ? operand : { ...operand, modifier, uncast: operand };
    return { column: isUnchanged ? column : { name, type, modifier }, expression };
  });
  const rest = [...left.columns, ...right.columns].filter(({ column }) => !names.includes(column.name));
  return { conditions, columns: [...merged, ...rest] };
}

function bindJoin(node: JoinExpr, scope: Scope, earlier: Namespace): From {
  const features = { isNatural: "NATURAL JOIN", alias: "an alias for a join", join_using_alias: "an alias for a join" };
  refuseOtherFields("a join", node, ["jointype", "larg", "rarg", "quals", "usingClause"], features);
  if (node.jointype === "JOIN_FULL") throw new UnsupportedError("FULL JOIN");
  const isRight = node.jointype === "JOIN_RIGHT";
  const left = bindItem(node.larg!, scope, earlier);
  const right = bindItem(node.rarg!, scope, joinNamespaces(earlier, left.names));
  if (isRight && leavesOf(right).some(({ needs }) => needs.length > 0))
    throw new UnsupportedError("RIGHT JOIN with LATERAL");
  let names = joinNamespaces(left.names, right.names);
  let on: Expression[] = [];
  if (node.usingClause !== undefined) {
    const { conditions, columns } = bindUsing(namesOf(node.usingClause), left.names, right.names, isRight);
    [on, names] = [conditions, { ...names, columns }];
  } else if (node.quals !== undefined) {
    on = conjunctsOf(scope.withVisible(names, () => bindCondition(node.quals!, scope, "JOIN conditions")));
  }
  if (node.jointype === "JOIN_INNER")
    return {
      items: [...left.items, ...right.items],
      conditions: [...left.conditions, ...right.conditions, ...on],
      names,
    };
  const [kept, optional] = isRight ? [right, left] : [left, right];
  const side = { items: optional.items, conditions: [...optional.conditions, ...on] };
  return { items: [...kept.items, side], conditions: kept.conditions, names };
}

/** Binds one item of a FROM clause. `earlier` holds the names of the preceding items, which LATERAL may refer to. */
function bindItem(node: Node, scope: Scope, earlier: Namespace): From {
  if ("RangeVar" in node) return bindName(node.RangeVar, scope);
  if ("JoinExpr" in node) return scope.binder.nested(() => bindJoin(node.JoinExpr, scope, earlier));
  if ("RangeSubselect" in node) return bindSubselect(node.RangeSubselect, scope, earlier);
  if ("RangeFunction" in node) return bindFunction(node.RangeFunction, scope, earlier);
  throw new UnsupportedError("RangeTableSample" in node ? "TABLESAMPLE" : `${kindOf(node)} in FROM`);
}

/** Binds the items of a FROM clause, joins them to `first`, and makes their names visible in the scope. */
export function bindFrom(
  nodes: readonly Node[],
  scope: Scope,
  first: From = { items: [], conditions: [], names: NO_NAMES },
): From {
  let from = first;
  for (const node of nodes) {
    const { items, conditions, names } = bindItem(node, scope, from.names);
    from = {
      items: [...from.items, ...items],
      conditions: [...from.conditions, ...conditions],
      names: joinNamespaces(from.names, names),
    };
  }
  scope.visible = from.names;
  return from;
}

export function withWhere(from: Group, where: Node | undefined, scope: Scope): Group {
  if (where === undefined) return from;
  return { items: from.items, conditions: [...from.conditions, ...conjunctsOf(bindCondition(where, scope, "WHERE"))] };
}
