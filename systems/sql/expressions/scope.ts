/**
 * Query levels, and how names resolve in them. Each level has a frame at run time, and both chains have the same
 * length.
 */
import type { Node, RangeVar, SelectStmt, SubLink } from "libpg-query";
import type { RelationName } from "../catalog/definition.ts";
import type { Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Batches, Execution, Outline, ResultColumn, Row } from "../execution.ts";
import type { SqlType, Value } from "../types/index.ts";
import type { AggregateCall, SetCall, SortKey, WindowCall } from "./call-types.ts";
import { type Expression, expressionOf, type Frame, frameAbove } from "./expression.ts";
import type { Parameters } from "./parameters.ts";

export type { AggregateCall, SetCall, SortKey, WindowCall };

/**
 * A relation of the system catalogue. It may have only some of Postgres's columns: other names are refused with 0A000.
 */
export type VirtualTable = {
  readonly hasAllColumns?: boolean;
  readonly columns: readonly { readonly name: string; readonly type: SqlType; readonly isHidden?: boolean }[];
  rows(execution: Execution): Promise<readonly Row[]> | readonly Row[];
};

/** A function that needs the session or the store. It is volatile and strict unless it says otherwise. */
export type SessionRoutine = {
  readonly parameters: readonly SqlType[];
  readonly result: SqlType;
  readonly isStrict?: boolean;
  readonly volatility?: "stable" | "volatile";
  call(values: Value[], execution: Execution): Value | Promise<Value>;
};

export type Catalog = {
  /** Throws if there is none. */
  table(name: RangeVar): Table;
  /** Takes precedence over `table`. */
  virtualTable(name: RangeVar): VirtualTable | null;
  /** An enumeration, or null. */
  type(name: RelationName): SqlType | null;
  /** The offset in which literals are read. Default: 0. */
  readonly zoneUs?: number;
  /** The statement may store the expressions that it binds. */
  readonly isDefining?: boolean;
  /** Takes precedence over the built-in functions. */
  routine(name: string, types: readonly SqlType[]): SessionRoutine | null;
};

/**
 * A bound SELECT. Its outputs are evaluated on its frames, and may still be untyped, so that a caller can convert them.
 */
export type Query = {
  readonly scope: Scope;
  readonly columns: readonly Omit<ResultColumn, "type" | "modifier">[];
  readonly outputs: readonly Expression[];
  readonly outline: Outline;
  /** `outer` is a frame of the parent level. `wanted` is how many rows the caller expects to read. */
  frames(outer: Frame, wanted?: number): Batches<Frame>;
};

/**
 * The state of binding one statement. `bind` and `plan` are passed in because expressions and queries contain each
 * other.
 */
export type Binder = {
  readonly catalog: Catalog;
  readonly parameters: Parameters;
  bind(node: Node, scope: Scope): Expression;
  plan(node: SelectStmt, parent: Scope): Query;
  /** Runs one level of recursion, within the limits of nesting and size. */
  nested<Result>(work: () => Result): Result;
  /** The name of the first column of each subquery that has been bound. */
  readonly subqueryNames: Map<SubLink, string>;
  /** Of the queries and writes that have been planned, inner ones first. */
  readonly outlines: Outline[];
  failure: SqlError | undefined;
  /** The conversions of parameters to the types of their columns. */
  readonly assignedParameters: Expression[];
  /** The first thing that a read-only transaction forbids, such as "SELECT FOR UPDATE". */
  writeCommand: string | null;
  /** For each run of a statement with data-modifying WITH queries, the foreign-key checks that wait for its end. */
  readonly postponed: WeakMap<Execution, (() => Promise<void>)[]>;
};

export type Relation = {
  readonly scope: Scope;
  /** Its place in `Frame.records`. */
  readonly position: number;
  readonly name: string;
  readonly columns: readonly NamedColumn[];
  readonly table: Table | null;
  /** "value" is a function with one column. "rows" are those of other functions, WITH, VALUES and set operations. */
  readonly kind: "table" | "virtual" | "whole-virtual" | "subquery" | "value" | "rows";
};

export type NamedColumn = { readonly column: ResultColumn; readonly expression: Expression };

/** What qualified and unqualified names can refer to. They differ after JOIN … USING. */
export type Namespace = { readonly relations: readonly Relation[]; readonly columns: readonly NamedColumn[] };

export type CommonTable = {
  /** Null for a data-modifying statement without RETURNING. */
  readonly columns: readonly ResultColumn[] | null;
  readonly outerReferences: readonly Expression[];
  /** `frame` belongs to the level that has the WITH clause. */
  rows(frame: Frame): Batches<Row>;
};

export const NO_NAMES: Namespace = { relations: [], columns: [] };
const SYSTEM_COLUMNS: readonly string[] = ["ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"];

export function joinNamespaces(left: Namespace, right: Namespace): Namespace {
  const twice = right.relations.find(({ name }) => left.relations.some((other) => other.name === name));
  if (twice?.table && left.relations.some(({ table }) => table && table.schema !== twice.table!.schema))
    throw new UnsupportedError("tables of the same name from different schemas in one query");
  if (twice !== undefined) throw new SqlError("42712", `table name "${twice.name}" specified more than once`);
  return { relations: [...left.relations, ...right.relations], columns: [...left.columns, ...right.columns] };
}

export function namespaceOf(relation: Relation): Namespace {
  return { relations: [relation], columns: relation.columns };
}

export class Scope {
  readonly binder: Binder;
  readonly parent: Scope | null;
  readonly relations: Relation[] = [];
  readonly commonTables: Map<string, CommonTable> = new Map();
  readonly aggregates: AggregateCall[] = [];
  readonly windows: WindowCall[] = [];
  /** The set-returning calls of the select list, and the relation that holds their values. */
  sets: { readonly relation: Relation; readonly calls: SetCall[] } | null = null;
  /** The columns of outer levels that this level and its subqueries read. */
  readonly outerReferences: Set<Expression> = new Set();
  /** Whether this level or one of its subqueries calls a volatile function. */
  isVolatile = false;
  visible: Namespace = NO_NAMES;
  /** The clause that is being bound, as Postgres names it in errors. */
  clause = "";

  constructor(binder: Binder, parent: Scope | null) {
    this.binder = binder;
    this.parent = parent;
  }

  child(): Scope {
    return new Scope(this.binder, this);
  }

  bind(node: Node): Expression {
    return this.binder.bind(node, this);
  }

  /** Adds a relation that is not yet visible. */
  addRelation(
    name: string,
    columns: readonly ResultColumn[],
    source: Table | Exclude<Relation["kind"], "table">,
  ): Relation {
    const position = this.relations.length;
    const named: NamedColumn[] = [];
    const origin =
      typeof source === "string" ? { table: null, kind: source } : { table: source, kind: "table" as const };
    const relation = { scope: this, position, name, columns: named, ...origin };
    for (const [index, column] of columns.entries())
      named.push({ column, expression: columnExpression(relation, index, column) });
    this.relations.push(relation);
    return relation;
  }

  /** Adds a table and makes it visible. Unlike in FROM, a name that is taken fails only where it is used. */
  addTable(table: Table, alias: string = table.name): Relation {
    const relation = this.addRelation(alias, columnsOfTable(table), table);
    const { relations, columns } = this.visible;
    this.visible = { relations: [...relations, relation], columns: [...columns, ...relation.columns] };
    return relation;
  }

  /** Runs `work` with other names visible at this level. */
  seeing<Result>(visible: Namespace, work: () => Result): Result {
    const before = this.visible;
    this.visible = visible;
    const result = work();
    this.visible = before;
    return result;
  }

  /** This level and its ancestors, innermost first. */
  levels(): Scope[] {
    const levels: Scope[] = [];
    for (let scope: Scope | null = this; scope !== null; scope = scope.parent) levels.push(scope);
    return levels;
  }

  /** Makes an expression of `owner`, which is this level or an ancestor, usable at this level. */
  reach(owner: Scope, expression: Expression): Expression {
    if (owner === this) return expression;
    const crossed = this.levels().slice(0, this.levels().indexOf(owner));
    for (const scope of crossed) scope.outerReferences.add(expression);
    return { ...expression, evaluate: (frame) => expression.evaluate(frameAbove(frame, crossed.length)) };
  }

  findRelation(name: string): Relation | undefined {
    const [found, other] = this.visible.relations.filter((relation) => relation.name === name);
    if (other !== undefined) throw new SqlError("42P09", `table reference "${name}" is ambiguous`);
    return found ?? this.parent?.findRelation(name);
  }

  /** The relation that the qualifier of a column names: `relation` or `schema.relation`. */
  relation(qualifier: readonly string[]): Relation {
    if (qualifier.length > 2) throw new UnsupportedError("column names with a database name");
    const name = qualifier.at(-1)!;
    const relation = this.findRelation(name);
    if (qualifier.length === 2 && relation?.kind.endsWith("virtual")) return relation;
    const isPlain = relation?.table?.name === name && relation.table.schema === qualifier[0];
    if (relation !== undefined && (qualifier.length === 1 || isPlain)) return relation;
    const isHidden = this.levels().some(({ relations }) =>
      relations.some((r) => r.name === name || r.table?.name === name),
    );
    const problem = isHidden ? "invalid reference to" : "missing";
    throw new SqlError("42P01", `${problem} FROM-clause entry for table "${name}"`);
  }

  /** Null if an unqualified name is not a column. */
  findColumn(names: readonly string[]): NamedColumn | null {
    const name = names.at(-1)!;
    const relation = names.length > 1 ? this.relation(names.slice(0, -1)) : null;
    for (const owner of relation === null ? this.levels() : [relation.scope]) {
      const found = (relation ?? owner.visible).columns.filter(({ column }) => column.name === name);
      if (found.length > 1) throw new SqlError("42702", `column reference "${name}" is ambiguous`);
      if (found[0] !== undefined)
        return { column: found[0].column, expression: this.reach(owner, found[0].expression) };
    }
    return null;
  }

  column(names: readonly string[], position = -1): NamedColumn {
    const found = this.findColumn(names);
    if (found !== null) return found;
    const name = names.at(-1)!;
    const searched =
      names.length > 1
        ? [this.relation(names.slice(0, -1))]
        : this.levels().flatMap(({ visible }) => visible.relations);
    if (SYSTEM_COLUMNS.includes(name) && searched.some(({ table }) => table !== null))
      throw new UnsupportedError(`the system column ${name}`);
    const whole = names.length === 1 ? this.findRelation(name) : undefined;
    if (whole?.kind === "value")
      return { ...whole.columns[0]!, expression: this.reach(whole.scope, whole.columns[0]!.expression) };
    if (whole !== undefined) throw new UnsupportedError("whole-row references");
    // Postgres reads `t.count` as `count(t)`.
    if (names.length > 1 && /^(count|(row_)?to_jsonb?|(array|jsonb?)_agg)$/.test(name))
      throw new UnsupportedError(`${name} as a column of a whole row`);
    if (searched.some(({ kind }) => kind === "virtual"))
      throw new UnsupportedError(`the catalogue column ${names.join(".")}`);
    const shown = names.length > 1 ? names.slice(-2).join(".") : `"${name}"`;
    throw new SqlError("42703", `column ${shown} does not exist`, { position });
  }
}

export function columnsOfTable(table: Table): ResultColumn[] {
  return table.columns.map(({ name, type, modifier, attribute }) => ({
    name,
    type,
    modifier,
    tableOid: table.id,
    attribute,
  }));
}

export function columnExpression(relation: Relation, index: number, column: Omit<ResultColumn, "name">): Expression {
  const { position } = relation;
  return expressionOf({
    type: column.type,
    modifier: column.modifier,
    label: `column ${index}`,
    column: { relation, index },
    evaluate: ({ records }) => {
      const found = records[position];
      return found?.valueAt === undefined ? (found?.row[index] ?? null) : found.valueAt(index);
    },
  });
}
