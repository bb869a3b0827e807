/**
 * Binds a table's stored expressions, in order to check its rows against constraints and to compute their index
 * entries.
 */
import type { IndexElem, Node } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import { compareText } from "../../kit/text.ts";
import type { Index, Table } from "../catalog/table.ts";
import { fieldsOfTable, LimitError, SqlError } from "../errors.ts";
import type { Execution, Row } from "../execution.ts";
import { bindCondition, bindExpression } from "../expressions/bind.ts";
import { typed } from "../expressions/coerce.ts";
import { type Expression, frameOf } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import type { SqlType, Value } from "../types/index.ts";
import { keyPart } from "./keys.ts";
import { KEY_BYTES_MAX } from "./scan.ts";

export type BoundIndex = {
  readonly index: Index;
  readonly keys: readonly Expression[];
  readonly predicate: Expression | null;
};

export type BoundTable = {
  readonly table: Table;
  readonly indexes: readonly BoundIndex[];
  /** The table's CHECK constraints, sorted by name, which is the order in which Postgres tests them. */
  readonly checks: readonly { readonly name: string; readonly condition: Expression }[];
};

/** An entry of an index. `isUnique` is false if any indexed value is null, even in a unique index. */
export type Entry = { readonly key: Bytes; readonly isUnique: boolean };

const DETAIL_VALUE_MAX = 64;

/**
 * Returns the keys of an index definition, each a column name or an expression. ASC and DESC are ignored, because an
 * index can be scanned in either direction.
 */
export function keysOf(elements: readonly Node[]): (string | Node)[] {
  return elements.map((element) => {
    const key = (element as { IndexElem: IndexElem }).IndexElem;
    refuseOtherFields("an index column", key, ["name", "expr", "ordering", "nulls_ordering"], {
      opclass: "operator classes",
      collation: "COLLATE",
    });
    const fields = key.expr && "ColumnRef" in key.expr ? namesOf(key.expr.ColumnRef.fields) : [];
    return key.name ?? (fields.length === 1 ? fields[0]! : key.expr!);
  });
}

/**
 * Binds the index keys, index predicates and CHECK constraints of a table. `scope` must be a new scope, and the table
 * is added to it.
 */
export function bindTable(table: Table, scope: Scope): BoundTable {
  const relation = scope.addTable(table);
  const indexes = table.indexes.map((index) => ({
    index,
    keys: index.columns.map((position, at) =>
      position >= 0
        ? relation.columns[position]!.expression
        : typed(bindExpression(index.keys[at] as Node, scope, "index expressions")),
    ),
    predicate: index.predicate && bindCondition(index.predicate, scope, "index predicates"),
  }));
  const checks = table.checks
    .map(({ name, condition }) => ({ name, condition: bindCondition(condition, scope, "check constraints") }))
    .sort((a, b) => compareText(a.name, b.name));
  return { table, indexes, checks };
}

/**
 * Computes the index entry for a row. Returns null if the index is partial and excludes the row. It is synchronous,
 * because index expressions are immutable and so never wait.
 */
export function entryOf(execution: Execution, bound: BoundIndex, row: Row, rowSuffix: Bytes): Entry | null {
  const { index, keys, predicate } = bound;
  const { environment } = execution;
  // Evaluate index expressions in UTC. Earlier releases treated casts between timestamp and timestamptz as immutable,
  // and stored such index entries in UTC.
  const inUtc = !environment.zoneUs ? execution : { ...execution, environment: { ...environment, zoneUs: 0 } };
  const frame = { execution: inUtc, outer: null, records: [{ key: "", row }] };
  if (predicate !== null && predicate.evaluate(frame) !== true) return null;
  let key = index.prefix;
  let isUnique = index.isUnique;
  for (const expression of keys) {
    const value = expression.evaluate(frame) as Value;
    isUnique &&= value !== null;
    key += keyPart(expression.type, value);
  }
  if (!isUnique) key += rowSuffix;
  if (key.length <= KEY_BYTES_MAX) return { key, isUnique };
  throw new LimitError(`index row size ${key.length} exceeds maximum ${KEY_BYTES_MAX} for index "${index.name}"`);
}

/** Throws for a row that violates a NOT NULL or CHECK constraint. */
export function checkRow(execution: Execution, bound: BoundTable, row: Row): Promise<void> | undefined {
  const { table } = bound;
  const column = table.columns.find(({ isNotNull }, at) => isNotNull && row[at] === null)?.name;
  if (column !== undefined) {
    const message = `null value in column "${column}" of relation "${table.name}" violates not-null constraint`;
    throw new SqlError("23502", message, { detail: failingRow(table, row), ...fieldsOfTable(table), column });
  }
  return bound.checks.length === 0 ? undefined : testChecks(execution, bound, row);
}

async function testChecks(execution: Execution, { table, checks }: BoundTable, row: Row): Promise<void> {
  for (const { name, condition } of checks) {
    if ((await condition.evaluate(frameOf(execution, row))) !== false) continue;
    const message = `new row for relation "${table.name}" violates check constraint "${name}"`;
    throw new SqlError("23514", message, { detail: failingRow(table, row), ...fieldsOfTable(table), constraint: name });
  }
}

function failingRow({ columns }: Table, row: Row): string {
  const texts = columns.map(({ type }, at) => textOf(type, row[at]!));
  const cut = texts.map((text) => (text.length > DETAIL_VALUE_MAX ? `${text.slice(0, DETAIL_VALUE_MAX)}...` : text));
  return `Failing row contains (${cut.join(", ")}).`;
}

export function textOf(type: SqlType, value: Value): string {
  return value === null ? "null" : type.format(value);
}

/** Describes a row's index key for an error message, such as `Key (a, b)=(1, 2)`. */
export function describeKey(execution: Execution, { index, keys }: BoundIndex, row: Row): string {
  const values = keys.map((key) => textOf(key.type, key.evaluate(frameOf(execution, row)) as Value));
  return `Key (${index.keys.map(labelOf).join(", ")})=(${values.join(", ")})`;
}

/**
 * Returns an index key's text for error messages: a column name, quoted as in Postgres except that keywords are not
 * quoted, or a simplified form of an expression.
 */
function labelOf(key: string | Node): string {
  if (typeof key === "string") return /^[a-z_][a-z0-9_]*$/.test(key) ? key : `"${key.replaceAll('"', '""')}"`;
  if ("String" in key) return labelOf(key.String.sval!);
  if ("ColumnRef" in key) return labelOf(key.ColumnRef.fields!.at(-1)!);
  if (!("FuncCall" in key)) return "expr";
  return `${labelOf(key.FuncCall.funcname!.at(-1)!)}(${(key.FuncCall.args ?? []).map(labelOf).join(", ")})`;
}
