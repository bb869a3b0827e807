/** A minimal client of Seedbed's MySQL server, for invariants, setup files and the store. */
import { OWN_USER } from "./real/server.ts";
import { codeOf } from "./real/statement.ts";
import { type Column, INTEGER_BYTES, Reply, type Result, TYPE, valuesIn } from "./reply.ts";
import { CAPABILITY, COMMAND, command, framed, identifier, loginPayload, packetIn } from "./wire.ts";
import type { Address, Host } from "../../sim/host.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { ServerNode } from "../kind.ts";
import { exchange } from "../kit/exchange.ts";
import { type Executed, type Parameter, ROWS_MAX, type Row, type Selected } from "../query.ts";

type Variables = { readonly [name: string]: string };

const NO_DATABASE = 1046;
const UTF8MB4 = 45;
const JSON_METADATA = 8;
const NUMBERS: readonly number[] = [TYPE.float, TYPE.double, TYPE.decimal];
const TIMES: readonly number[] = [TYPE.timestamp, TYPE.date, TYPE.time, TYPE.datetime];
/**
 * These match the `DELIMITER` command of the `mysql` client, and the separator that Drizzle puts between statements.
 */
const DELIMITER = /^[ \t]*delimiter[ \t]+(\S+)[ \t\r]*$/im;
const BREAKPOINT = /--> statement-breakpoint/g;

/**
 * Returns Seedbed's own login packet, which can be sent without waiting for the greeting. If `database` is empty, the
 * server selects the application's database.
 */
export function loginRequest(database: string = "", allowsSeveral: boolean = true): Buffer {
  const flags = CAPABILITY.multipleResults | (allowsSeveral ? CAPABILITY.multipleStatements : 0);
  return framed(
    [loginPayload({ flags, mariadbFlags: JSON_METADATA, collation: UTF8MB4, user: OWN_USER, database })],
    1,
  );
}

export function queryRequest(sql: string): Buffer {
  return framed([command(COMMAND.query, sql)], 0);
}

/**
 * Parses `count` replies, stopping early at an error, and returns their results. Returns undefined while the replies
 * are incomplete.
 */
export function resultsIn(bytes: Buffer, count: number = 1): Result[] | undefined {
  const results: Result[] = [];
  let reply = new Reply(COMMAND.query);
  let left = count;
  for (let at = 0; ; ) {
    const packet = packetIn(bytes.subarray(at));
    if (packet === undefined) return undefined;
    const isGreeting = at === 0 && packet.sequence === 0 && packet.payload[0] !== 0xff;
    at += packet.length;
    if (isGreeting || !reply.add(packet.payload)) continue;
    results.push(...reply.results);
    if (--left === 0 || results.at(-1)!.error !== null) return results;
    reply = new Reply(COMMAND.query);
  }
}

/** True if the column holds binary data rather than text, numbers, times or JSON. */
export function isBytes({ type, isBinary }: Column): boolean {
  return isBinary && !(type in INTEGER_BYTES) && type !== TYPE.json && !NUMBERS.includes(type) && !TIMES.includes(type);
}

/**
 * Runs a SQL script as the `mysql` client would. `database` is the database to select, and must not be one that a setup
 * script creates.
 */
export async function runScript(
  host: Host,
  to: Address,
  script: string,
  database?: string,
): Promise<{ readonly error?: string }> {
  const { error } = (await ask(host, to, loginRequest(database), queriesOf(script))).at(-1)!;
  return error === null ? {} : { error: error.message };
}

export function queriesOf(script: string): string[] {
  const sections = [";", ...script.replace(BREAKPOINT, "").split(DELIMITER)];
  const queries = sections.flatMap((text, i) => {
    if (i % 2 === 0) return [];
    const delimiter = sections[i - 1]!.toLowerCase();
    let at = 0;
    const partOf = ({ length }: string): string => {
      at += length + delimiter.length;
      return text.slice(at - length - delimiter.length, at - delimiter.length);
    };
    return delimiter === ";" ? [text] : codeOf(text).split(delimiter).map(partOf);
  });
  return queries.filter((query) => /[^\s;]/.test(codeOf(query)));
}

/**
 * Returns the application's database, as named by the server's flags or a program's environment. Returns undefined if
 * there is none, or if one of `scripts` creates it.
 */
export function databaseFor(argv: readonly string[], env: Variables, scripts: readonly string[]): string | undefined {
  const url = Object.values(env).find((value) => /^(?:mysql|mariadb)\w*:\/\//.test(value)) ?? "";
  const name =
    argv.findLast((flag) => flag.startsWith("--database="))?.slice("--database=".length) ??
    /\/\/[^/]*\/([\w.-]+)/.exec(url)?.[1] ??
    Object.entries(env).find(([each]) => /^(?:MYSQL|MARIADB|DB|DATABASE)_?(?:DATABASE|DB|NAME)$/.test(each))?.[1];
  const created = scripts.flatMap((script) => [...script.matchAll(/\bCREATE\s+(?:DATABASE|SCHEMA)\s+`?([\w.-]+)/gi)]);
  return created.some((each) => each[1] === name) ? undefined : name;
}

/**
 * Runs the query of an invariant. In the result, `seen` is the total number of rows in the tables that the query names.
 */
export async function selectOnMysql(host: Host, server: Address, sql: string, database?: string): Promise<Selected> {
  const use = database === undefined ? [] : [`USE ${identifier(database)}`];
  const limits = [`SET sql_select_limit = ${ROWS_MAX + 1}`, "SET TRANSACTION READ ONLY", "START TRANSACTION"];
  const tables =
    "SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema = database() ORDER BY 2";
  const results = await ask(host, server, loginRequest("", false), [...use, ...limits, tables, sql]);
  const { error, columns, rows } = results.at(-1)!;
  if (error !== null || columns.length === 0) return { error: error?.message ?? "it is no query." };
  const words = new Set(sql.match(/`[^`]*`|[\p{L}\p{N}_$]+/gu)?.map((word) => word.replaceAll("`", "")));
  const paths = results.at(-2)!.rows.map((row) => valuesIn(row).map(String));
  const counts = paths
    .filter(([, name]) => words.has(name!))
    .map((path) => `(SELECT count(*) FROM ${path.map(identifier).join(".")})`);
  const total = (await ask(host, server, loginRequest(), [`SELECT ${[0, ...counts].join(" + ")}`])).at(-1)!;
  if (total.error !== null) return { error: total.error.message };
  return { rows: rowsOf({ columns, rows }), seen: Number(String(valuesIn(total.rows[0]!)[0])) };
}

/**
 * Runs one statement with bound parameters, as a prepared statement. Strings are sent as hexadecimal literals, so they
 * need no escaping.
 */
export async function execute(
  host: Host,
  server: ServerNode,
  sql: string,
  params: readonly Parameter[],
): Promise<Executed> {
  const variables = [sql, ...params].map(
    (each, i) => `@p${i} = ${typeof each === "string" ? `_utf8mb4 x'${Buffer.from(each).toString("hex")}'` : each}`,
  );
  const using = params.length === 0 ? "" : ` USING ${params.map((_, i) => `@p${i + 1}`)}`;
  const queries = [`SET ${variables}`, "PREPARE step FROM @p0", `EXECUTE step${using}`];
  const runIn = async (database?: string): Promise<Result> =>
    (await ask(host, server.address, loginRequest(database, false), queries)).at(-1)!;
  let result = await runIn();
  // The server knows no default database until a program has connected, so retry with the configured one.
  if (result.error?.code === NO_DATABASE)
    result = await runIn(databaseFor(server.definition.argv ?? [], server.environments[0]!, []));
  return result.error === null ? { rows: rowsOf(result) } : { error: result.error.message };
}

function rowsOf({ columns, rows }: Pick<Result, "columns" | "rows">): Row[] {
  return rows.map((row) =>
    Object.fromEntries(valuesIn(row).map((value, i) => [columns[i]!.name, value && jsonOf(value, columns[i]!)])),
  );
}

function jsonOf(value: Buffer, column: Column): PlainJson {
  if (column.isJson) return JSON.parse(value.toString());
  if (column.type in INTEGER_BYTES || NUMBERS.includes(column.type)) return Number(value.toString());
  return value.toString(isBytes(column) ? "hex" : "utf8");
}

export function ask(host: Host, to: Address, login: Buffer, queries: readonly string[]): Promise<Result[]> {
  return exchange(host, to, Buffer.concat([login, ...queries.map(queryRequest)]), (bytes) =>
    resultsIn(bytes, 1 + queries.length),
  );
}
