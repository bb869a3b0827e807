/** Describes the rows that a statement returns and updates, for the check for lost updates. Only a simulation listens. */
import type { Cells } from "../../checkers/lost-updates/record.ts";
import type { Table } from "./catalog/table.ts";
import type { Execution, Found, Row } from "./execution.ts";
import { columnsOf, type Expression, type Frame } from "./expressions/expression.ts";
import type { Scope } from "./expressions/scope.ts";

/** The items of SET. A null value is DEFAULT. */
export type Assigned = readonly { readonly position: number; readonly value: Expression | null }[];

/** Reports the stored values of the level `scope` that `outputs` use. */
export function reportRead({ execution, records }: Frame, scope: Scope, outputs: readonly Expression[]): void {
  const used = outputs.flatMap(columnsOf);
  for (const relation of scope.relations) {
    const table = relation.table;
    const found = records[relation.position];
    const columns = used.flatMap((column) => (column.relation === relation ? [column.index] : []));
    // An outer join may have found no row.
    if (table === null || columns.length === 0 || !found?.key) continue;
    execution.onAccess?.({ type: "read", ...placeOf(table, found), cells: cellsOf(table, found.row, columns) });
  }
}

/** The table is the first relation of `scope`. */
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
