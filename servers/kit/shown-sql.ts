/** Defines how reports interpret the SQL statements in a trace. */
import type { Shown } from "./reader.ts";
import { HOUSEKEEPING, type Statement } from "./statement.ts";

/**
 * Returns the rules for interpreting a SQL protocol in a trace. `others` lists the texts of its requests that are not
 * SQL.
 */
export function shownSql(parse: (sql: string) => Statement, others: readonly string[] = []): Shown {
  return { statement: (text) => (others.includes(text) ? HOUSEKEEPING : parse(text)), values: /'(?:[^']|'')*'?/g };
}
