/**
 * The relations of pg_catalog and information_schema. Their rows are computed from the stored definitions, once per
 * statement.
 */
import type { RangeVar } from "libpg-query";
import type { Row } from "../execution.ts";
import type { VirtualTable } from "../expressions/scope.ts";
import { TYPES, type Value } from "../types/index.ts";
import { INFORMATION_SCHEMA } from "./information-schema.ts";
import { LAYOUTS, type Layout } from "./layouts.ts";
import { PG_CATALOG } from "./pg-catalog.ts";
import { type Snapshot, snapshotOf } from "./snapshot.ts";

const ZEROS: { readonly [type: string]: Value } = { bool: false, int2: 0, int4: 0, oid: 0, char: "" };

function virtual({ schema, name, oid, columns, hasAllColumns }: Layout): VirtualTable {
  const isStandard = schema === "information_schema";
  const source = (isStandard ? INFORMATION_SCHEMA : PG_CATALOG)[name];
  const rowsOf = (snapshot: Snapshot): Row[] =>
    source!(snapshot).map((fields) => {
      const row = columns.map(({ name: column, type }) => {
        if (!isStandard) return fields[column] ?? ZEROS[type.name] ?? null;
        const isCatalog = column.endsWith("_catalog") && column.replace(/catalog$/, "schema") in fields;
        return isCatalog ? snapshot.execution.environment.database : (fields[column] ?? null);
      });
      return [...row, oid];
    });
  return {
    hasAllColumns,
    columns: [...columns, { name: "tableoid", type: TYPES.oid, isHidden: true }],
    async rows(execution) {
      if (source === undefined) return [];
      const snapshot = await snapshotOf(execution);
      return snapshot.once(`rows ${oid}`, () => rowsOf(snapshot));
    },
  };
}

const TABLES: ReadonlyMap<string, VirtualTable> = new Map(
  LAYOUTS.map((layout) => [`${layout.schema}.${layout.name}`, virtual(layout)]),
);

export function systemTableOf({ catalogname, schemaname = "pg_catalog", relname }: RangeVar): VirtualTable | null {
  return catalogname === undefined ? (TABLES.get(`${schemaname}.${relname}`) ?? null) : null;
}
