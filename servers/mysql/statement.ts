/**
 * Determines what a MySQL or MariaDB statement reads and writes, and defines the catalogue queries that refine the
 * result.
 */
import { type Dialect, sqlStatement } from "../kit/sql.ts";
import { EMPTY, HOUSEKEEPING, type Statement, UNKNOWN, wordsOf } from "../kit/statement.ts";

const OWN = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
/** Queries that describe the schema. Each returns rows of type CatalogEntry. */
export const CATALOG_QUERIES: readonly string[] = [
  `SELECT IF(engine = 'InnoDB' AND table_type <> 'SEQUENCE', 'table', 'opaque'), table_name FROM information_schema.tables
    WHERE table_schema ${OWN} ORDER BY 1, 2`,
  `SELECT 'opaque', routine_name FROM information_schema.routines WHERE routine_schema ${OWN} ORDER BY 2`,
  `SELECT 'trigger', event_object_table FROM information_schema.triggers WHERE trigger_schema ${OWN} ORDER BY 2`,
  `SELECT 'parent', table_name, referenced_table_name FROM information_schema.referential_constraints
    WHERE constraint_schema ${OWN} ORDER BY 2, 3`,
  `SELECT 'cascade', referenced_table_name, table_name FROM information_schema.referential_constraints
    WHERE constraint_schema ${OWN} AND concat(update_rule, delete_rule) REGEXP 'CASCADE|SET' ORDER BY 2, 3`,
];

/**
 * Tokens that make a statement's effects unknown: executable comments, named locks, and session state, which a
 * connection pool carries from one request to the next.
 */
const OPAQUE = wordsOf(`/*! /*m! @ get_lock release_lock release_all_locks is_free_lock is_used_lock last_insert_id
  row_count found_rows`);

const special: Dialect["special"] = (codes) => {
  if (codes.some((code) => OPAQUE.has(code))) return UNKNOWN;
  if (codes[0] !== "set" || ["(", "autocommit", "statement", "global"].some((code) => codes.includes(code)))
    return undefined;
  return codes.includes("transaction") ? EMPTY : HOUSEKEEPING;
};

function dialectOf(escapes: boolean): Dialect {
  const plain = (quote: string): string => `(?:${quote}[^${quote}]*${quote})+`;
  const quoted = (quote: string): string =>
    escapes ? String.raw`(?:${quote}[^${quote}\\]*(?:\\.[^${quote}\\]*)*${quote})+` : plain(quote);
  const comment = String.raw`(?:--(?=\s|$)|#)[^\n]*|\/\*(?!m?!).*?\*\/`;
  // Treat double-quoted text as a name, because it is one in the mode ANSI_QUOTES.
  const token = String.raw`(${comment})|(${plain("`")}|${quoted('"')})|([\w$\x80-\uffff]+)|${quoted("'")}|\/\*m?!|@@|\S`;
  return { token: new RegExp(token, "gs"), special };
}

const ESCAPED = dialectOf(true);
const PLAIN = dialectOf(false);

/**
 * Returns what the SQL reads and writes. `escapes` is true if a backslash escapes a quote, which the server's status
 * flags report.
 */
export function mysqlStatement(sql: string, escapes = true): Statement {
  return sqlStatement(sql, escapes ? ESCAPED : PLAIN);
}
