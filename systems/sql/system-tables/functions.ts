/** The SQL functions that describe the server and its catalogue. There are no roles and no comments. */
import { listSchemas, listTables } from "../catalog/listing.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Execution } from "../execution.ts";
import type { SessionRoutine } from "../expressions/scope.ts";
import { formatType, typeByOid, type Value } from "../types/index.ts";
import { quoted, unquoted } from "./identifiers.ts";
import { type Routines, routine, routineLookup } from "./routines.ts";
import { listRelations, OWNER_OID } from "./tables.ts";

const stable = (name: string, signature: string, call: SessionRoutine["call"], isStrict = true): Routines =>
  routine(name, signature, call, { volatility: "stable", isStrict });

const QUALIFIED_NAME = /^(?:(\w+|"(?:[^"]|"")+")\.)?(\w+|"(?:[^"]|"")+")$/;

async function serialSequence([tableName, columnName]: Value[], execution: Execution): Promise<Value> {
  const [, schema = "public", name] = QUALIFIED_NAME.exec(tableName as string) ?? [];
  if (name === undefined) throw new UnsupportedError(`the table name ${tableName}`);
  const tables = await listTables(execution);
  const table = tables.find((each) => each.schema === unquoted(schema) && each.name === unquoted(name));
  if (table === undefined) throw new SqlError("42P01", `relation "${tableName}" does not exist`);
  const column = table.columns.find((each) => each.name === columnName);
  if (column === undefined)
    throw new SqlError("42703", `column "${columnName}" of relation "${table.name}" does not exist`);
  return column.sequence && `${quoted(table.schema)}.${quoted(column.sequence.name)}`;
}

async function hasSchemaPrivilege([schema, privilege]: Value[], execution: Execution): Promise<Value> {
  if (!/^(usage|create)$/i.test(privilege as string)) throw new UnsupportedError(`the privilege ${privilege}`);
  if (["pg_catalog", "information_schema", ...(await listSchemas(execution))].includes(schema as string)) return true;
  throw new SqlError("3F000", `schema "${schema}" does not exist`);
}

async function isVisible([oid]: Value[], execution: Execution): Promise<Value> {
  const relation = (await listRelations(execution)).find(({ id }) => id === oid);
  return relation === undefined ? null : relation.table.schema === "public";
}

function typeName([oid, modifier]: Value[]): Value {
  if (oid === null) return null;
  const type = typeByOid(oid as number);
  if (type === null) throw new UnsupportedError(`the type with OID ${oid}`);
  return formatType(type, (modifier as number | null) ?? -1);
}

export const catalogueFunctionOf: ReturnType<typeof routineLookup> = routineLookup([
  stable("version", "-> text", () => "PostgreSQL 15.0 (Seedbed)"),
  stable("current_schema", "-> name", () => "public"),
  stable("pg_get_userbyid", "oid -> name", ([oid], { environment }) =>
    oid === OWNER_OID ? environment.user : `unknown (OID=${oid})`,
  ),
  stable("pg_table_is_visible", "oid -> bool", isVisible),
  stable("pg_get_serial_sequence", "text text -> text", serialSequence),
  stable("has_schema_privilege", "text text -> bool", hasSchemaPrivilege),
  stable("col_description", "oid int4 -> text", () => null),
  stable("quote_ident", "text -> text", ([name]) => quoted(name as string)),
  stable("format_type", "oid int4 -> text", typeName, false),
]);
