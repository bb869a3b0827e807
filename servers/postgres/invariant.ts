/**
 * Runs the query of an invariant on Postgres. The result has its rows as JSON, and the number of rows in the tables
 * that it reads.
 */
import type { Address, Host } from "../../sim/host.ts";
import { ROWS_MAX, type Selected } from "../query.ts";
import { askPostgres, type PostgresAnswer } from "./query.ts";

type PlanNode = { readonly [field: string]: unknown; readonly Plans?: readonly PlanNode[] };

export function selectOnPglite(host: Host, server: Address, sql: string): Promise<Selected> {
  return selectWithPlan(sql, "", (text) => askPostgres(host, server, text));
}

/**
 * Runs an invariant's query on the installed Postgres. EXPLAIN's summary and buffer counts are turned off, because they
 * differ between executions.
 */
export function selectOnInstalled(host: Host, server: Address, sql: string, database?: string): Promise<Selected> {
  return selectWithPlan(sql, "SUMMARY OFF, BUFFERS OFF, ", (text) =>
    askPostgres(host, server, text, database === undefined ? {} : { database }),
  );
}

/** Runs the query, and counts the rows that it examines by using EXPLAIN ANALYZE with index scans disabled. */
async function selectWithPlan(
  sql: string,
  options: string,
  ask: (sql: string) => Promise<PostgresAnswer>,
): Promise<Selected> {
  const select = `SELECT row_to_json(invariant) FROM ${subquery(sql)} LIMIT ${ROWS_MAX + 1}`;
  const scans = "SET LOCAL enable_indexscan = off; SET LOCAL enable_bitmapscan = off";
  const explain = `EXPLAIN (ANALYZE, TIMING OFF, ${options}FORMAT JSON) ${select}`;
  const answer = await ask(`BEGIN READ ONLY; ${scans}; ${explain}; ${select}; COMMIT`);
  if ("error" in answer) return answer;
  const [plan, ...rows] = answer.rows.map(([value]) => JSON.parse(value!));
  return { rows, seen: rowsScanned(plan[0].Plan) };
}

/**
 * Runs an invariant's query on Seedbed's SQL engine, which supports neither EXPLAIN nor whole-row values. It counts the
 * rows of the tables that the query names instead.
 */
export async function selectOnOwnEngine(host: Host, server: Address, sql: string): Promise<Selected> {
  const listTables = `SELECT table_schema, table_name FROM information_schema.tables
    WHERE table_schema NOT IN ('pg_catalog', 'information_schema')`;
  const shape = await askPostgres(host, server, `SELECT * FROM ${subquery(sql)} LIMIT 0`);
  if ("error" in shape) return shape;
  const tables = await askPostgres(host, server, listTables);
  if ("error" in tables) return tables;
  const names = new Set(sql.match(/"(?:[^"]|"")*"|[\p{L}\p{N}_$]+/gu)?.map(folded));
  const counts = tables.rows
    .filter(([, table]) => names.has(table!))
    .map((path) => `(SELECT count(*) FROM ${path.map((name) => `"${name!.replaceAll('"', '""')}"`).join(".")})`);
  const aliases = shape.columns.map((_, i) => `c${i}`);
  const from = `${subquery(sql)}${aliases.length === 0 ? "" : ` (${aliases})`}`;
  const select = `SELECT ${aliases.map((alias) => `to_jsonb(${alias})`)} FROM ${from} LIMIT ${ROWS_MAX + 1}`;
  const answer = await askPostgres(
    host,
    server,
    `BEGIN READ ONLY; SELECT ${[0, ...counts].join(" + ")}; ${select}; COMMIT`,
  );
  if ("error" in answer) return answer;
  const [total, ...values] = answer.rows;
  const rows = values.map((row) =>
    Object.fromEntries(shape.columns.map((name, i) => [name, JSON.parse(row[i] ?? "null")])),
  );
  return { rows, seen: Number(total![0]) };
}

function subquery(sql: string): string {
  return `(${sql.replace(/[\s;]+$/, "")}\n) AS invariant`;
}

function folded(identifier: string): string {
  return identifier.startsWith('"') ? identifier.slice(1, -1).replaceAll('""', '"') : identifier.toLowerCase();
}

function rowsScanned(node: PlanNode): number {
  const own = "Relation Name" in node ? Number(node["Actual Rows"]) + Number(node["Rows Removed by Filter"] ?? 0) : 0;
  return Math.ceil(own) + (node.Plans ?? []).reduce((sum, child) => sum + rowsScanned(child), 0);
}
