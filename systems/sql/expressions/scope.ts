/**
 * Name resolution in nested queries. Each query level has a Scope at bind time and a Frame at run time, so the chain of
 * scopes and the chain of frames have the same length.
 */
import type { Node, RangeVar, SelectStmt, SubLink } from "libpg-query";
import type { RelationName } from "../catalog/definition.ts";
import type { Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { type Batches, columnOf, type Execution, type Outline, type ResultColumn, type Row } from "../execution.ts";
import type { SqlType, Value } from "../types/index.ts";
import type { AggregateCall, SetCall, SortKey, WindowCall } from "./call-types.ts";
import { type Expression, expressionOf, type Frame, frameAbove } from "./expression.ts";
import type { Parameters } from "./parameters.ts";

export type { AggregateCall, SetCall, SortKey, WindowCall };

/**
 * A system catalogue relation whose rows are computed on demand. Unless `hasAllColumns` is set, it has only some of
 * Postgres's columns, and an unknown column name is reported as unsupported (0A000).
 */
export type VirtualTable = {
  readonly hasAllColumns?: boolean;
  readonly columns: readonly { readonly name: string; readonly type: SqlType; readonly isHidden?: boolean }[];
  rows(execution: Execution): Promise<readonly Row[]> | readonly Row[];
};

/**
 * A SQL function that needs access to the session or the store. By default it is volatile and strict (null if any
 * argument is null).
 */
export type SessionRoutine = {
  readonly parameters: readonly SqlType[];
  readonly result: SqlType;
  readonly isStrict?: boolean;
  readonly volatility?: "stable" | "volatile";
  call(values: Value[], execution: Execution): Value | Promise<Value>;
};

export type Catalog = {
  /** Returns the table with this name. Throws if it does not exist. */
  table(name: RangeVar): Table;
  /**
   * Returns the system catalogue relation with this name, or null. It takes precedence over a user table of the same
   * name.
   */
  virtualTable(name: RangeVar): VirtualTable | null;
  /** Returns the enum type with this name, or null if there is none. */
  type(name: RelationName): SqlType | null;
  /** The time zone's offset from UTC in microseconds, for parsing time literals. Default: 0. */
  readonly zoneUs?: number;
  /** True if the statement is DDL, which may store the expressions that it binds in the catalogue. */
  readonly isDefining?: boolean;
  /**
   * Returns the session function for this name and these argument types, or null. It takes precedence over the built-in
   * functions.
   */
  routine(name: string, types: readonly SqlType[]): SessionRoutine | null;
};

/**
 * A bound SELECT. Its `outputs` are evaluated on the frames that `frames` yields. They may still be untyped, so that
 * the caller can choose their types.
 */
export type Query = {
  readonly scope: Scope;
  readonly columns: readonly Omit<ResultColumn, "type" | "modifier">[];
  readonly outputs: readonly Expression[];
  readonly outline: Outline;
  /**
   * Runs the query, and yields one frame per result row. `outer` is the frame of the enclosing query level. `wanted` is
   * the number of rows that the caller expects to read.
   */
  frames(outer: Frame, wanted?: number): Batches<Frame>;
};

/**
 * The state shared while one statement is bound. `bind` and `plan` are injected because expressions and queries are
 * mutually recursive.
 */
export type Binder = {
  readonly catalog: Catalog;
  readonly parameters: Parameters;
  bind(node: Node, scope: Scope): Expression;
  plan(node: SelectStmt, parent: Scope): Query;
  /** Runs `work` one nesting level deeper. Throws LimitError if the statement is nested too deeply or is too large. */
  nested<Result>(work: () => Result): Result;
  /** The name of the first column of each subquery that has been bound. */
  readonly subqueryNames: Map<SubLink, string>;
  /** The EXPLAIN outlines of the queries and writes planned so far, innermost first. */
  readonly outlines: Outline[];
  failure: SqlError | undefined;
  /**
   * The expressions that convert query parameters to the types of the columns that they are assigned to. They are
   * evaluated before the statement runs, so that their errors are raised early.
   */
  readonly assignedParameters: Expression[];
  /**
   * The first command in the statement that a read-only transaction forbids, such as "SELECT FOR UPDATE". Null if there
   * is none.
   */
  writeCommand: string | null;
  /**
   * The foreign-key checks that are deferred to the end of the statement, per execution. Only statements with
   * data-modifying WITH queries defer their checks.
   */
  readonly postponed: WeakMap<Execution, (() => Promise<void>)[]>;
};

export type Relation = {
  readonly scope: Scope;
  /** The relation's index in `Frame.records`. */
  readonly position: number;
  readonly name: string;
  readonly columns: readonly NamedColumn[];
  readonly table: Table | null;
  /**
   * The source of the relation's rows. "value" is a function with one column. "rows" is any other function, a WITH
   * query, VALUES or a set operation. "virtual" is a catalogue relation with only some of Postgres's columns, and
   * "whole-virtual" has them all.
   */
  readonly kind: "table" | "virtual" | "whole-virtual" | "subquery" | "value" | "rows";
};

export type NamedColumn = { readonly column: ResultColumn; readonly expression: Expression };

/**
 * The names visible at one query level: `relations` resolves qualified column names, and `columns` resolves unqualified
 * ones. JOIN … USING merges columns only in `columns`.
 */
export type Namespace = { readonly relations: readonly Relation[]; readonly columns: readonly NamedColumn[] };

export type CommonTable = {
  /** The result columns of the WITH query. Null for a data-modifying statement without RETURNING. */
  readonly columns: readonly ResultColumn[] | null;
  readonly outerReferences: readonly Expression[];
  /** Yields the rows of the WITH query. `frame` must belong to the query level that has the WITH clause. */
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
  /**
   * The calls of set-returning functions in the select list, and the hidden relation that holds their values. Null if
   * there are no such calls.
   */
  sets: { readonly relation: Relation; readonly calls: SetCall[] } | null = null;
  /** The columns of enclosing queries that this query level or its subqueries read. */
  readonly outerReferences: Set<Expression> = new Set();
  /** True if this query level or one of its subqueries calls a volatile function. */
  isVolatile = false;
  visible: Namespace = NO_NAMES;
  /** The clause that is currently being bound, as Postgres names it in error messages, such as "WHERE". */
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

  /**
   * Adds a relation to this scope without making its names visible. `source` is its table or, for any other relation,
   * its kind.
   */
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

  /**
   * Adds a table to this scope and makes its names visible. Unlike in FROM, a duplicate name causes an error only where
   * it is referenced.
   */
  addTable(table: Table, alias: string = table.name): Relation {
    const relation = this.addRelation(alias, columnsOfTable(table), table);
    const { relations, columns } = this.visible;
    this.visible = { relations: [...relations, relation], columns: [...columns, ...relation.columns] };
    return relation;
  }

  /** Runs `work` with `visible` temporarily replacing the names that are visible in this scope. */
  withVisible<Result>(visible: Namespace, work: () => Result): Result {
    const before = this.visible;
    this.visible = visible;
    const result = work();
    this.visible = before;
    return result;
  }

  /** Returns this scope and its enclosing scopes, innermost first. */
  levels(): Scope[] {
    const levels: Scope[] = [];
    for (let scope: Scope | null = this; scope !== null; scope = scope.parent) levels.push(scope);
    return levels;
  }

  /**
   * Adapts an expression that was bound in `owner`, which is this scope or an enclosing one, so that it can be
   * evaluated on this scope's frames. Records it as an outer reference of each scope in between.
   */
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

  /**
   * Returns the relation that a column's qualifier names, either `relation` or `schema.relation`. Throws if no such
   * relation is visible.
   */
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

  /** Resolves a column name, which may be qualified. Returns null if there is no such column. */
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
    // Postgres treats `t.count` as the call `count(t)`. Report such names as unsupported rather than as missing
    // columns.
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
      return found === undefined ? null : columnOf(found, index);
    },
  });
}
