/**
 * The parts of pg_catalog and information_schema that clients and migration tools read. They describe only the users'
 * relations and the supported types, and most have only some of Postgres's columns.
 */
import type { RangeVar } from "libpg-query";
import { crc32 } from "../../kit/checksum.ts";
import { arrayOfBytes, bytesOfText } from "../../kit/byte-string.ts";
import { listSchemas, listTables } from "../catalog/listing.ts";
import type { Column, Table } from "../catalog/table.ts";
import type { Execution } from "../execution.ts";
import type { VirtualTable } from "../expressions/scope.ts";
import { ALL_TYPES, type SqlType, typeByName, type Value } from "../types/index.ts";

type Relation = { readonly id: number; readonly name: string; readonly kind: "r" | "i" | "S"; readonly table: Table };
type Columns<Item> = { readonly [nameAndType: string]: (item: Item, execution: Execution) => Value };

/** Whoever asks owns everything. */
export const OWNER_OID = 10;
const SCHEMA_OIDS: ReadonlyMap<string, number> = new Map([
  ["pg_catalog", 11],
  ["public", 2_200],
  ["information_schema", 13_207],
]);
const ACCESS_METHODS = { r: 2, i: 403, S: 0 };

/** The store has no ids for schemas. */
const schemaOid = (name: string): number =>
  SCHEMA_OIDS.get(name) ?? (crc32(arrayOfBytes(bytesOfText(name))) | 0x8000_0000) >>> 0;

export async function listRelations(execution: Execution): Promise<Relation[]> {
  return (await listTables(execution)).flatMap((table): Relation[] => [
    { id: table.id, name: table.name, kind: "r", table },
    ...table.indexes.map(({ id, name }) => ({ id, name, kind: "i" as const, table })),
    ...table.columns.flatMap(({ sequence }) => (sequence === null ? [] : { ...sequence, kind: "S" as const, table })),
  ]);
}

async function listColumns(execution: Execution): Promise<(Column & { readonly table: Table })[]> {
  return (await listTables(execution)).flatMap((table) => table.columns.map((column) => ({ ...column, table })));
}

const allSchemas = async (execution: Execution): Promise<string[]> => [
  ...new Set([...SCHEMA_OIDS.keys(), ...(await listSchemas(execution))]),
];

function virtual<Item>(
  list: (execution: Execution) => Promise<readonly Item[]> | readonly Item[],
  columns: Columns<Item>,
): VirtualTable {
  const reads = Object.values(columns);
  return {
    columns: Object.keys(columns).map((key) => ({ name: key.split(" ")[0]!, type: typeByName(key.split(" ")[1]!)! })),
    rows: async (execution) => (await list(execution)).map((item) => reads.map((read) => read(item, execution))),
  };
}

const yesOrNo = (isTrue: boolean): string => (isTrue ? "YES" : "NO");
const database = (_: unknown, { environment }: Execution): string => environment.database;
const lengthOf = ({ type, modifier }: Column): Value =>
  modifier >= 0 && (type.name === "varchar" || type.name === "bpchar") ? modifier - 4 : null;

const TABLES: ReadonlyMap<string, VirtualTable> = new Map(
  Object.entries({
    "pg_catalog.pg_type": virtual<SqlType>(() => ALL_TYPES, {
      "oid oid": ({ oid }) => oid,
      "typname name": ({ name }) => name,
      "typnamespace oid": () => schemaOid("pg_catalog"),
      "typcategory char": ({ category }) => category,
      "typelem oid": ({ element }) => element?.oid ?? 0,
      "typarray oid": ({ arrayOid }) => arrayOid,
    }),
    "pg_catalog.pg_namespace": virtual(allSchemas, {
      "oid oid": schemaOid,
      "nspname name": (name) => name,
    }),
    "pg_catalog.pg_am": virtual(() => ["r", "i"] as const, {
      "oid oid": (kind) => ACCESS_METHODS[kind],
      "amname name": (kind) => (kind === "r" ? "heap" : "btree"),
    }),
    "pg_catalog.pg_class": virtual(listRelations, {
      "oid oid": ({ id }) => id,
      "relname name": ({ name }) => name,
      "relnamespace oid": ({ table }) => schemaOid(table.schema),
      "relowner oid": () => OWNER_OID,
      "relam oid": ({ kind }) => ACCESS_METHODS[kind],
      "relkind char": ({ kind }) => kind,
    }),
    "pg_catalog.pg_attribute": virtual(listColumns, {
      "attrelid oid": ({ table }) => table.id,
      "attname name": ({ name }) => name,
      "atttypid oid": ({ type }) => type.oid,
      "attnum int2": ({ attribute }) => attribute,
      "atttypmod int4": ({ modifier }) => modifier,
      "attnotnull bool": ({ isNotNull }) => isNotNull,
      "atthasdef bool": (column) => column.identity === null && (column.default ?? column.sequence) !== null,
      "attisdropped bool": () => false,
    }),
    "pg_catalog.pg_tables": virtual(listTables, {
      "schemaname name": ({ schema }) => schema,
      "tablename name": ({ name }) => name,
      "tableowner name": (_, { environment }) => environment.user,
    }),
    "information_schema.tables": {
      hasAllColumns: true,
      ...virtual(listTables, {
        "table_catalog name": database,
        "table_schema name": ({ schema }) => schema,
        "table_name name": ({ name }) => name,
        "table_type varchar": () => "BASE TABLE",
        "self_referencing_column_name name": () => null,
        "reference_generation varchar": () => null,
        "user_defined_type_catalog name": () => null,
        "user_defined_type_schema name": () => null,
        "user_defined_type_name name": () => null,
        "is_insertable_into varchar": () => "YES",
        "is_typed varchar": () => "NO",
        "commit_action varchar": () => null,
      }),
    },
    "information_schema.columns": virtual(listColumns, {
      "table_catalog name": database,
      "table_schema name": ({ table }) => table.schema,
      "table_name name": ({ table }) => table.name,
      "column_name name": ({ name }) => name,
      "ordinal_position int4": ({ attribute }) => attribute,
      "is_nullable varchar": ({ isNotNull }) => yesOrNo(!isNotNull),
      "data_type varchar": ({ type }) => (type.element === null ? type.displayName : "ARRAY"),
      "character_maximum_length int4": lengthOf,
      "udt_name name": ({ type }) => type.name,
      "is_identity varchar": ({ identity }) => yesOrNo(identity !== null),
    }),
  }),
);

export function systemTableOf({ catalogname, schemaname = "pg_catalog", relname }: RangeVar): VirtualTable | null {
  return catalogname === undefined ? (TABLES.get(`${schemaname}.${relname}`) ?? null) : null;
}
