/**
 * Produces the rows of the information_schema views. A column that a row omits is null, except that a `*_catalog`
 * column defaults to the database's name.
 */
import type { RelationName } from "../catalog/definition.ts";
import type { Column, Table } from "../catalog/table.ts";
import { TYPES, typeByOid } from "../types/index.ts";
import { constraintText, defaultText } from "./definitions.ts";
import { constrainedColumns } from "./links.ts";
import { DATABASE_OWNER } from "./pg-catalog.ts";
import type { Constraint, Fields, Snapshot, Sources } from "./snapshot.ts";

const KINDS = { p: "PRIMARY KEY", u: "UNIQUE", c: "CHECK", f: "FOREIGN KEY" };
const BINARY_DIGITS: { readonly [type: string]: number } = { int2: 16, int4: 32, int8: 64, float4: 24, float8: 53 };
const TEXT_BYTES_MAX = 1 << 30;
/** Size of Postgres's length header (VARHDRSZ), which it adds to most type modifiers. */
const HEADER = 4;

const yesOrNo = (isTrue: boolean): string => (isTrue ? "YES" : "NO");

function naming(prefix: string, { schema, name }: RelationName): Fields {
  return { [`${prefix}_schema`]: schema, [`${prefix}_name`]: name };
}

function sizesOf({ type, modifier }: Pick<Column, "type" | "modifier">): Fields {
  const size = modifier < 0 ? null : modifier - HEADER;
  if ([TYPES.text, TYPES.varchar, TYPES.bpchar].includes(type))
    return { character_maximum_length: size, character_octet_length: size === null ? TEXT_BYTES_MAX : 4 * size };
  if ("DT".includes(type.category))
    return { datetime_precision: type === TYPES.date ? 0 : modifier < 0 ? 6 : modifier };
  if (type === TYPES.numeric)
    return { numeric_precision: size && size >> 16, numeric_precision_radix: 10, numeric_scale: size && size & 0xffff };
  if (type.enumeration || !Object.hasOwn(BINARY_DIGITS, type.name)) return {};
  const scale = type.name.startsWith("int") ? 0 : null;
  return { numeric_precision: BINARY_DIGITS[type.name], numeric_precision_radix: 2, numeric_scale: scale };
}

function columnRow(snapshot: Snapshot, table: Table, column: Column): Fields {
  const { type, identity } = column;
  const sequence = identity === null ? null : column.sequence;
  return {
    ...naming("table", table),
    column_name: column.name,
    ordinal_position: column.attribute,
    column_default: defaultText(snapshot, table, column),
    is_nullable: yesOrNo(!column.isNotNull),
    data_type: type.element !== null ? "ARRAY" : type.enumeration ? "USER-DEFINED" : type.displayName,
    ...sizesOf(column),
    ...naming("udt", snapshot.types.get(type.oid)!),
    dtd_identifier: String(column.attribute),
    is_self_referencing: "NO",
    is_identity: yesOrNo(identity !== null),
    identity_generation: identity?.toUpperCase(),
    identity_start: sequence?.start,
    identity_increment: sequence?.increment,
    identity_maximum: sequence?.max,
    identity_minimum: sequence?.min,
    identity_cycle: "NO",
    is_generated: "NEVER",
    is_updatable: "YES",
  };
}

/**
 * Returns a CHECK constraint for each NOT NULL column, because the SQL standard's information schema lists NOT NULL
 * that way.
 */
function notNulls({ tables, schemas }: Snapshot): (RelationName & { table: Table; kind: "c"; column: string })[] {
  return tables.flatMap((table) =>
    table.columns
      .filter(({ isNotNull }) => isNotNull)
      .map(({ attribute, name: column }) => {
        const name = `${schemas.get(table.schema)}_${table.id}_${attribute}_not_null`;
        return { schema: table.schema, name, table, kind: "c", column };
      }),
  );
}

function ofConstraints(rowsOf: (constraint: Constraint, snapshot: Snapshot) => Fields[]): Sources[string] {
  return (snapshot) =>
    [...snapshot.constraints.values()].flatMap((constraint) =>
      rowsOf(constraint, snapshot).map((row) => ({ ...naming("constraint", constraint), ...row })),
    );
}

export const INFORMATION_SCHEMA: Sources = {
  check_constraints: (snapshot) => [
    ...ofConstraints((one) =>
      one.kind === "c" ? [{ check_clause: constraintText(snapshot, one).slice("CHECK ".length) }] : [],
    )(snapshot),
    ...notNulls(snapshot).map((one) => ({ ...naming("constraint", one), check_clause: `${one.column} IS NOT NULL` })),
  ],
  columns: (snapshot) =>
    snapshot.tables.flatMap((table) => table.columns.map((column) => columnRow(snapshot, table, column))),
  constraint_column_usage: ofConstraints((one) => {
    const [table, names] =
      one.kind === "f" ? [one.parent, one.key.parentColumns] : [one.table, constrainedColumns(one)];
    return names.map((name) => ({ ...naming("table", table), column_name: name }));
  }),
  key_column_usage: ofConstraints((one) =>
    (one.kind === "c" ? [] : constrainedColumns(one)).map((name, at) => ({
      ...naming("table", one.table),
      column_name: name,
      ordinal_position: at + 1,
      position_in_unique_constraint: one.kind === "f" ? one.index.keys.indexOf(one.key.parentColumns[at]!) + 1 : null,
    })),
  ),
  referential_constraints: ofConstraints((one) => {
    if (one.kind !== "f") return [];
    const { parent, index, key } = one;
    const rules = {
      match_option: "NONE",
      update_rule: key.onUpdate.toUpperCase(),
      delete_rule: key.onDelete.toUpperCase(),
    };
    return [
      { ...(index.constraint && naming("unique_constraint", { schema: parent.schema, name: index.name })), ...rules },
    ];
  }),
  schemata: ({ schemas, execution: { environment } }) =>
    [...schemas.keys()].map((name) => ({
      catalog_name: environment.database,
      schema_name: name,
      schema_owner: name === "public" ? DATABASE_OWNER.rolname : environment.user,
    })),
  sequences: ({ sequences }) =>
    sequences
      .filter(({ owner }) => !owner?.column.identity)
      .map((one) => {
        const type = typeByOid(one.typeOid)!;
        const { start, min, max, increment } = one.sequence;
        const bounds = { start_value: start, minimum_value: min, maximum_value: max, increment, cycle_option: "NO" };
        return {
          ...naming("sequence", one),
          data_type: type.displayName,
          ...sizesOf({ type, modifier: -1 }),
          ...bounds,
        };
      }),
  table_constraints: (snapshot) =>
    [...snapshot.constraints.values(), ...notNulls(snapshot)].map((one) => ({
      ...naming("constraint", one),
      ...naming("table", one.table),
      constraint_type: KINDS[one.kind],
      is_deferrable: "NO",
      initially_deferred: "NO",
      enforced: "YES",
      nulls_distinct: one.kind === "u" ? "YES" : null,
    })),
  tables: ({ tables }) =>
    tables.map((table) => ({
      ...naming("table", table),
      table_type: "BASE TABLE",
      is_insertable_into: "YES",
      is_typed: "NO",
    })),
};
