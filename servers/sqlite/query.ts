/** Runs SQL directly on a program's SQLite database, for setup scripts, invariants and flows. */
import * as path from "node:path";
import type { PlainJson } from "../../checkers/history.ts";
import { GUEST_ROOT } from "../../runtime/guests/project/project.ts";
import { runWithoutWaiting, type Value } from "../../runtime/guests/sqlite/connection.ts";
import { sqliteOn } from "../../runtime/guests/sqlite/databases.ts";
import { SqliteFailure } from "../../runtime/guests/sqlite/failure.ts";
import { ImageReader, imageOf, replace } from "../../runtime/guests/sqlite/images.ts";
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { systemCallsOf } from "../../sim/disk/system-calls.ts";
import type { Host } from "../../sim/host.ts";
import { type Executed, type Parameter, ROWS_MAX, type Row, type Selected } from "../query.ts";

/** Runs a script on a host's SQLite database. It takes no virtual time, and its changes are durable at once. */
export function executeOnSqlite(host: Host, database: string, sql: string): { readonly error?: string } {
  const { fileSystem } = systemCallsOf(host.disk);
  const file = path.posix.resolve(GUEST_ROOT, database);
  return orError(() => {
    const image = new ImageReader(host).changed(file, imageOf(fileSystem, file), (to) =>
      runWithoutWaiting(to.executing(sql)),
    );
    replace(fileSystem, file, image, null);
    sqliteOn(fileSystem).files.add(file);
    return {};
  });
}

/**
 * Runs one statement on a running program's SQLite database. It takes no virtual time, and its changes are durable at
 * once. Throws if the program holds a lock.
 */
export function runOnSqlite(
  host: Host,
  system: FileSystem,
  database: string,
  sql: string,
  params: readonly Parameter[],
): Executed {
  const file = path.posix.resolve(GUEST_ROOT, database);
  const running = sqliteOn(system).databases;
  if (running?.vfs.isLocked(file)) throw new Error("the database is locked");
  const values = params.map((each) => (typeof each === "boolean" || Number.isSafeInteger(each) ? BigInt(each!) : each));
  const rows: Row[] = [];
  return orError(() => {
    const image = new ImageReader(host).changed(file, imageOf(system, file), (connection) => {
      const { statement, rest } = connection.prepare(sql);
      if (statement?.parameters.length !== params.length || connection.prepare(rest).statement !== null)
        throw new SqliteFailure(1, 'expected one statement, with a parameter for each value of "params"');
      statement.bind(new Map(values.map((value, i) => [i + 1, value])));
      while (runWithoutWaiting(statement.stepping()))
        rows.push(Object.fromEntries(statement.values.map((value, i) => [statement.names[i], plainValue(value)])));
    });
    replace(system, file, image, running);
    return { rows };
  });
}

/**
 * Runs a query on a copy of the committed data. In the result, `seen` counts the returned rows and those of the tables
 * that the query names.
 */
export function selectOnSqlite(host: Host, system: FileSystem, database: string, sql: string): Selected {
  const file = path.posix.resolve(GUEST_ROOT, database);
  const image = imageOf(system, file);
  if (image.size === 0) return { error: `the program has no file ${file}` };
  const words = new Set(sql.toLowerCase().match(/[\p{L}\p{N}_$]+/gu));
  return orError(() =>
    new ImageReader(host).read(file, image, (select) => {
      const { names, rows } = select(sql, ROWS_MAX + 1);
      const counts = select("SELECT name FROM sqlite_schema WHERE type IN ('table', 'view')")
        .rows.filter(([name]) => words.has(String(name).toLowerCase()))
        .map(([name]) => Number(select(`SELECT count(*) FROM ${quotedName(String(name))}`).rows[0]![0]));
      return {
        rows: rows.map((values) => Object.fromEntries(values.map((value, i) => [names[i], plainValue(value)]))),
        seen: counts.reduce((sum, count) => sum + count, rows.length),
      };
    }),
  );
}

export function quotedName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/**
 * Converts a SQLite value to JSON. A blob becomes a hexadecimal string, and a number that JSON cannot represent becomes
 * a string.
 */
export function plainValue(value: Value): PlainJson {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("hex");
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  return typeof value === "number" && !Number.isFinite(value) ? String(value) : value;
}

function orError<T>(act: () => T): T | { readonly error: string } {
  try {
    return act();
  } catch (error) {
    if (error instanceof SqliteFailure) return { error: error.message };
    throw error;
  }
}
