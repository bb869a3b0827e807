/**
 * Determines from its syntax tree what a Postgres statement reads and writes, and defines the catalogue queries that
 * refine the result.
 */
import type { A_Expr, ColumnRef, CommonTableExpr, FuncCall, InsertStmt, Node, RangeVar } from "libpg-query";
import { ALL, combined, EMPTY, HOUSEKEEPING, mayWrite, type Statement, UNKNOWN, wordsOf } from "../kit/statement.ts";
import { parseSql } from "./parser.ts";

/** The first OID of an object that is not built in. */
const USER = 16_384;
const NAME = (oid: string): string => `(SELECT relname FROM pg_class WHERE oid = ${oid})`;
/**
 * A query that describes the schema as rows of type CatalogEntry. Postgres does not verify that a user's IMMUTABLE
 * function reads no table, so only compiled functions are trusted. A domain or a cast that calls any other function may
 * run in any statement, so it makes all statements unknown.
 */
export const CATALOG_QUERY: string = `WITH opaque AS (SELECT oid, proname FROM pg_proc
  WHERE oid >= ${USER} AND (prokind = 'a' AND proname NOT IN ('min', 'max') OR prolang NOT IN (12, 13))
    OR (provolatile = 'v' OR oid >= ${USER} AND provolatile = 's' OR proname LIKE '%to_xml%') AND proname NOT IN
      ('random', 'gen_random_uuid', 'gen_random_bytes', 'gen_salt', 'uuid_generate_v4', 'uuidv7', 'clock_timestamp', 'unaccent')),
  callers AS (SELECT objid FROM pg_depend WHERE refclassid = 'pg_proc'::regclass AND refobjid IN (SELECT oid FROM opaque))
  SELECT CASE WHEN relkind <> 'r' OR relhasrules OR relrowsecurity OR relhassubclass
    OR oid IN (SELECT inhrelid FROM pg_inherits) THEN 'opaque' ELSE 'table' END, relname, NULL::name
    FROM pg_class WHERE oid >= ${USER} AND relkind IN ('r', 'p', 'v', 'm', 'f') AND relpersistence <> 't'
  UNION SELECT 'opaque', proname, NULL FROM opaque
  UNION SELECT 'opaque', oprname, NULL FROM pg_operator WHERE oprcode::oid IN (SELECT oid FROM opaque)
  UNION SELECT 'opaque', '${ALL}', NULL FROM callers WHERE objid IN (SELECT oid FROM pg_cast
    UNION ALL SELECT oid FROM pg_type WHERE typtype = 'd' UNION ALL SELECT oid FROM pg_constraint WHERE contypid <> 0)
  UNION SELECT 'trigger', ${NAME("tgrelid")}, NULL FROM pg_trigger WHERE NOT tgisinternal
  UNION SELECT 'trigger', relname, NULL FROM callers JOIN pg_depend USING (objid) JOIN pg_class c ON c.oid = refobjid
  UNION SELECT 'parent', ${NAME("conrelid")}, ${NAME("confrelid")} FROM pg_constraint WHERE contype = 'f'
  UNION SELECT 'cascade', ${NAME("confrelid")}, ${NAME("conrelid")} FROM pg_constraint
    WHERE contype = 'f' AND (confupdtype NOT IN ('a', 'r') OR confdeltype NOT IN ('a', 'r'))
  ORDER BY 1, 2, 3`;
/**
 * The catalogue query for Seedbed's SQL engine, which has no views, triggers or user-defined functions. Every foreign
 * key is assumed to cascade.
 */
export const ENGINE_CATALOG_QUERY: string = `SELECT 'table', relname::text, '' FROM pg_class WHERE relkind = 'r'
  UNION SELECT 'parent', ${NAME("conrelid")}::text, ${NAME("confrelid")}::text FROM pg_constraint WHERE contype = 'f'
  UNION SELECT 'cascade', ${NAME("confrelid")}::text, ${NAME("conrelid")}::text FROM pg_constraint WHERE contype = 'f'`;

const WRITES = wordsOf("InsertStmt UpdateStmt DeleteStmt MergeStmt");
/**
 * Matches the built-in functions that use state. They are listed here because Seedbed's SQL engine has no catalogue of
 * functions.
 */
const STATEFUL = /^(?:pg_|(?:next|set|curr|last)val$|set_config$)/;
const CONTROL: { readonly [kind: string]: Statement } = {
  TRANS_STMT_BEGIN: { ...EMPTY, role: "begin" },
  TRANS_STMT_START: { ...EMPTY, role: "begin" },
  TRANS_STMT_COMMIT: { ...EMPTY, role: "commit" },
  TRANS_STMT_ROLLBACK: { ...EMPTY, role: "rollback" },
  TRANS_STMT_SAVEPOINT: EMPTY,
  TRANS_STMT_RELEASE: EMPTY,
};
const CACHED_MAX = 1_000;
const SQL_LENGTH_MAX = 100_000;
const cache = new Map<string, Statement>();

export function postgresStatement(sql: string): Statement {
  if (sql.length > SQL_LENGTH_MAX) return UNKNOWN;
  if (cache.size > CACHED_MAX) cache.clear();
  if (!cache.has(sql)) cache.set(sql, combined(parseSql(sql)?.map(statementOf) ?? [UNKNOWN]));
  return cache.get(sql)!;
}

function statementOf(node: Node): Statement {
  if ("TransactionStmt" in node) return CONTROL[node.TransactionStmt.kind!] ?? UNKNOWN;
  if ("VariableShowStmt" in node) return HOUSEKEEPING;
  if ("VariableSetStmt" in node) {
    const { is_local: isLocal, name = "" } = node.VariableSetStmt;
    if (isLocal || name === "TRANSACTION") return EMPTY;
    // Custom settings and the role are per-request state that a connection pool can leak into the next request, so
    // their effects are unknown.
    return name.includes(".") || name === "role" ? UNKNOWN : HOUSEKEEPING;
  }
  const [type = ""] = Object.keys(node);
  const statement = usesOf(node);
  if (WRITES.has(type)) return statement;
  if (type !== "SelectStmt") return { ...statement, isUnknown: true, wrappable: undefined };
  const usesData =
    statement.reads.length > 0 || mayWrite(statement) || statement.names!.some((name) => name !== "version");
  return usesData ? statement : HOUSEKEEPING;
}

function usesOf(root: Node): Statement {
  const relations: string[] = [];
  const changed: string[] = [];
  const writes: string[] = [];
  const queries: string[] = [];
  const names: string[] = [];
  let locks = false;
  let hasCall = false;
  let isUnknown = false;
  const lastOf = (path: readonly Node[] = []): string[] =>
    path.slice(-1).flatMap((part) => ("String" in part ? [part.String.sval!] : []));
  const pending: object[] = [root];
  for (const node of pending)
    for (const [key, value] of Object.entries(node)) {
      if (typeof value !== "object" || value === null) continue;
      locks ||= key === "lockingClause";
      hasCall ||= key === "FuncCall";
      isUnknown ||= key === "intoClause" || key === "CurrentOfExpr";
      // Do not descend into FOR UPDATE OF, whose names are aliases rather than tables.
      if (key !== "lockingClause") pending.push(value);
      if (key === "RangeVar") relations.push((value as RangeVar).relname!);
      if (key === "CommonTableExpr") queries.push((value as CommonTableExpr).ctename!);
      if (key === "FuncCall") names.push(...lastOf((value as FuncCall).funcname));
      if (key === "A_Expr") names.push(...lastOf((value as A_Expr).name));
      if (key === "operName" || key === "indirection") names.push(...lastOf(value));
      // Count the last part of a qualified column as a name, because `t.f` may call the function `f(t)`.
      if (key === "ColumnRef") names.push(...lastOf((value as ColumnRef).fields!.slice(1)));
      if (!WRITES.has(key)) continue;
      const { relation, onConflictClause } = value as InsertStmt;
      writes.push(relation!.relname!);
      if (key !== "InsertStmt" || onConflictClause !== undefined) changed.push(relation!.relname!);
    }
  const distinct = (list: readonly string[]): string[] => [...new Set(list.map((name) => name.toLowerCase()))];
  return {
    role: "data",
    reads: distinct([...relations.filter((name) => !queries.includes(name)), ...changed]),
    writes: distinct(writes),
    // Include the names of WITH queries, because one may hide a table of the same name that the statement also reads.
    names: distinct([...names, ...queries]),
    locks,
    wrappable: { hasQuery: "MergeStmt" in root || relations.some((name) => !queries.includes(name)), hasCall },
    isUnknown: isUnknown || names.some((name) => STATEFUL.test(name)),
  };
}
