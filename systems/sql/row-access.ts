/**
 * Reports the rows that a statement returns and updates, for the check for lost updates. Only a simulation subscribes
 * to these reports.
 */
import type { Cells } from "../../checkers/lost-updates/record.ts";
import type { Table } from "./catalog/table.ts";
import type { Execution, Found, Row } from "./execution.ts";
import { columnsOf, type Expression, type Frame } from "./expressions/expression.ts";
import type { Scope } from "./expressions/scope.ts";

/**
 * The assignments of a SET clause, each with a column's position and its new value. A null `value` stands for DEFAULT.
 */
export type Assigned = readonly { readonly position: number; readonly value: Expression | null }[];

/**
 * Reports a read of each table row in the frame, with the columns that `outputs` use. Only the tables of `scope` are
 * considered.
 */
export function reportRead({ execution, records }: Frame, scope: Scope, outputs: readonly Expression[]): void {
  const used = outputs.flatMap(columnsOf);
  for (const relation of scope.relations) {
    const table = relation.table;
    const found = records[relation.position];
    const columns = used.flatMap((column) => (column.relation === relation ? [column.index] : []));
    // The row is absent for the unmatched side of an outer join.
    if (table === null || columns.length === 0 || !found?.key) continue;
    execution.onAccess?.({ type: "read", ...placeOf(table, found), cells: cellsOf(table, found.row, columns) });
  }
}

/** Reports that a row was updated from `before` to `after`. The updated table must be the first relation of `scope`. */
export function reportUpdate(execution: Execution, scope: Scope, assigned: Assigned, before: Found, after: Row): void {
  const target = scope.relations[0]!;
  const table = target.table!;
  const columns = assigned.map(({ position }) => position);
  const supplied = assigned
    .filter(({ value }) => value !== null && columnsOf(value).every(({ relation }) => relation !== target))
    .map(({ position }) => table.columns[position]!.name);
  const cells = { before: cellsOf(table, before.row, columns), after: cellsOf(table, after, columns) };
  execution.onAccess?.({ type: "update", ...placeOf(table, before), ...cells, supplied });
}

function placeOf(table: Table, { key, row }: Found): { table: string; row: string } {
  const primary = table.indexes.find(({ isClustered }) => isClustered);
  const parts =
    primary === undefined
      ? { "hidden key": [...key.slice(table.prefix.length)].map((byte) => byte.charCodeAt(0)).join(".") }
      : cellsOf(table, row, primary.columns);
  const name = Object.entries(parts).map(([column, value]) => `${column} = ${value}`);
  return { table: table.schema === "public" ? table.name : `${table.schema}.${table.name}`, row: name.join(", ") };
}

function cellsOf(table: Table, row: Row, positions: readonly number[]): Cells {
  return Object.fromEntries(
    positions.map((position) => {
      const { name, type } = table.columns[position]!;
      const value = row[position]!;
      return [name, value === null ? null : type.format(value)];
    }),
  );
}
