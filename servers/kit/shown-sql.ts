/** How reports read SQL in a trace. */
import type { Shown } from "./reader.ts";
import { HOUSEKEEPING, type Statement } from "./statement.ts";

/** `others` are the texts of the protocol's requests that are not SQL. */
export function shownSql(parse: (sql: string) => Statement, others: readonly string[] = []): Shown {
  return { statement: (text) => (others.includes(text) ? HOUSEKEEPING : parse(text)), values: /'(?:[^']|'')*'?/g };
}
