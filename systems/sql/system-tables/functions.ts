/** The SQL functions that describe the server and its catalogue. There are no roles: the current user owns everything. */
import { FIRST_ID } from "../catalog/database.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { SessionRoutine } from "../expressions/scope.ts";
import { oidOfReference, regclass, regnamespace, regtype } from "../types/catalogue.ts";
import type { Value } from "../types/index.ts";
import { constraintText, indexText, keyText, type Tree, treeText } from "./definitions.ts";
import { literal, quoted } from "./identifiers.ts";
import { LAYOUTS } from "./layouts.ts";
import { findReference, isVisible, qualified, referenceTo, typeName } from "./object-names.ts";
import { descriptions } from "./links.ts";
import { DATABASE_OWNER } from "./pg-catalog.ts";
import { type Routines, routine, routineLookup } from "./routines.ts";
import { OWNER_OID, type Snapshot, snapshotOf } from "./snapshot.ts";

/**
 * The default privileges for each kind of object, in Postgres's ACL letters: first the owner's, then those of PUBLIC,
 * if any.
 */
const PRIVILEGES: { readonly [kind: string]: readonly [string, string?] } = {
  r: ["arwdDxt"],
  s: ["rwU"],
  n: ["UC"],
  d: ["CTc", "Tc"],
  T: ["U", "U"],
};

const stable = (name: string, signature: string, call: SessionRoutine["call"], isStrict = true): Routines =>
  routine(name, signature, call, { volatility: "stable", isStrict });

/**
 * Defines a SQL function that reads the catalogue snapshot. Parameters in square brackets in `signature` are optional,
 * and must be given or omitted together.
 */
function reading(
  name: string,
  signature: string,
  call: (snapshot: Snapshot, ...values: never[]) => Value | undefined,
  isStrict = true,
): Routines {
  const read: SessionRoutine["call"] = async (values, execution) =>
    call(await snapshotOf(execution), ...(values as never[])) ?? null;
  return [...new Set([signature, signature.replace(/\[.*\]/, "")])].flatMap((each) =>
    stable(name, each, read, isStrict),
  );
}

function serialSequence(snapshot: Snapshot, tableName: string, columnName: string): Value {
  const relation = snapshot.relations.get(oidOfReference(referenceTo(snapshot, regclass, tableName)));
  const column = relation?.kind === "r" ? relation.table.columns.find(({ name }) => name === columnName) : undefined;
  if (column === undefined)
    throw new SqlError("42703", `column "${columnName}" of relation "${relation?.name ?? tableName}" does not exist`);
  return column.sequence && qualified({ schema: relation!.schema, name: column.sequence.name });
}

function hasSchemaPrivilege({ schemas }: Snapshot, schema: string, privilege: string): Value {
  if (!/^(usage|create)$/i.test(privilege)) throw new UnsupportedError(`the privilege ${privilege}`);
  if (schemas.has(schema)) return true;
  throw new SqlError("3F000", `schema "${schema}" does not exist`);
}

function formatType(snapshot: Snapshot, oid: number | null, modifier: number | null): Value {
  if (oid === null) return null;
  const found = snapshot.types.get(oid);
  if (found !== undefined) return typeName(snapshot, found.type, modifier);
  if (oid > 0 && oid < FIRST_ID) throw new UnsupportedError(`the type with OID ${oid}`);
  return oid === 0 ? "-" : "???";
}

function indexDefinition(snapshot: Snapshot, oid: number, column = 0, isPretty = false): Value {
  const relation = snapshot.relations.get(oid);
  if (relation?.kind !== "i") return null;
  const { table, index } = relation;
  if (column === 0) return indexText(snapshot, table, index, isPretty);
  const key = index.keys[column - 1];
  return key === undefined ? "" : keyText(snapshot, table, key, isPretty);
}

function expressionText(snapshot: Snapshot, tree: string, oid: number, isPretty = false): Value {
  const relation = snapshot.relations.get(oid);
  return relation?.kind === "r" ? treeText(snapshot, relation.table, JSON.parse(tree) as Tree, isPretty) : null;
}

/**
 * Returns the COMMENT on an object, or on its column if `attribute` is not 0. OIDs are unique across all catalogues, so
 * `catalogue` only filters the result.
 */
function description(snapshot: Snapshot, oid: number, attribute: number, catalogue?: string): Value | undefined {
  const all = snapshot.once(
    "comments",
    () => new Map(descriptions(snapshot).map((row) => [`${row.objoid} ${row.objsubid}`, row])),
  );
  const row = all.get(`${oid} ${attribute}`);
  const isWanted =
    catalogue === undefined || LAYOUTS.some((one) => one.name === catalogue && one.oid === row?.classoid);
  return isWanted ? row?.description : null;
}

function roleName(oid: Value, user: string): string {
  return oid === OWNER_OID ? user : oid === DATABASE_OWNER.oid ? DATABASE_OWNER.rolname : `unknown (OID=${oid})`;
}

/** Implements acldefault. It returns text[], which takes the place of Postgres's aclitem[]. */
const defaultPrivileges: SessionRoutine["call"] = ([kind, owner], { environment }) => {
  const [own, others] = PRIVILEGES[kind as string] ?? [];
  if (own === undefined) throw new UnsupportedError(`the privileges of objects of the kind ${kind}`);
  const role = roleName(owner!, environment.user).replace(/^.*\W.*$/s, quoted);
  return [...(others === undefined ? [] : [`=${others}/${role}`]), `${role}=${own}/${role}`];
};

export const catalogueFunctionOf: ReturnType<typeof routineLookup> = routineLookup([
  stable("version", "-> text", () => "PostgreSQL 15.0 (Seedbed)"),
  stable("current_schema", "-> name", (_, { environment }) => environment.path?.[0] ?? null),
  stable("current_schemas", "bool -> _name", ([isAll], { environment }) => [
    ...(isAll ? ["pg_catalog"] : []),
    ...(environment.path ?? []),
  ]),
  stable("pg_is_in_recovery", "-> bool", () => false),
  stable("pg_get_userbyid", "oid -> name", ([oid], { environment }) => roleName(oid!, environment.user)),
  stable("acldefault", "char oid -> _text", defaultPrivileges),
  stable("pg_encoding_to_char", "int4 -> name", ([code]) => {
    if (code !== 6) throw new UnsupportedError("encodings other than UTF8");
    return "UTF8";
  }),
  stable("quote_ident", "text -> text", ([name]) => quoted(name as string)),
  stable("quote_literal", "text -> text", ([text]) =>
    (text as string).includes("\\") ? `E${literal(text as string).replaceAll("\\", "\\\\")}` : literal(text as string),
  ),
  ...[regclass, regtype, regnamespace].map((type) =>
    reading(`to_${type.name}`, `text -> ${type.name}`, (snapshot, name: string) => findReference(snapshot, type, name)),
  ),
  ...(["relations", "types"] as const).map((kind) =>
    reading(kind === "types" ? "pg_type_is_visible" : "pg_table_is_visible", "oid -> bool", (snapshot, oid: number) => {
      const object = snapshot[kind].get(oid);
      return object && isVisible(snapshot, object);
    }),
  ),
  reading(
    "pg_relation_is_publishable",
    "regclass -> bool",
    ({ relations }, table: string) => relations.get(oidOfReference(table))?.kind === "r",
  ),
  reading("pg_get_serial_sequence", "text text -> text", serialSequence),
  reading("has_schema_privilege", "text text -> bool", hasSchemaPrivilege),
  reading("format_type", "oid int4 -> text", formatType, false),
  reading("pg_get_expr", "pg_node_tree oid [bool] -> text", expressionText),
  reading("pg_get_indexdef", "oid [int4 bool] -> text", indexDefinition),
  reading("pg_get_constraintdef", "oid [bool] -> text", (snapshot, oid: number, isPretty?: boolean) => {
    const constraint = snapshot.constraints.get(oid);
    return constraint && constraintText(snapshot, constraint, isPretty);
  }),
  reading("obj_description", "oid [name] -> text", (snapshot, oid: number, catalogue?: string) =>
    description(snapshot, oid, 0, catalogue),
  ),
  reading("col_description", "oid int4 -> text", (snapshot, oid: number, attribute: number) =>
    description(snapshot, oid, attribute, "pg_class"),
  ),
  // These functions return null, as Postgres does for an unknown OID: comments on shared objects, statistics objects
  // and triggers do not exist here.
  stable("shobj_description", "oid name -> text", () => null),
  stable("pg_get_statisticsobjdef_columns", "oid -> text", () => null),
  reading("pg_get_triggerdef", "oid [bool] -> text", () => null),
]);
