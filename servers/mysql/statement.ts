/** What a statement of MySQL or MariaDB uses, and the query for the catalogue that completes it. */
import { type Dialect, sqlStatement } from "../kit/sql.ts";
import { EMPTY, HOUSEKEEPING, type Statement, UNKNOWN, wordsOf } from "../kit/statement.ts";

const OWN = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
/** Each gives rows of CatalogEntry. */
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

/** Executable comments, named locks, and the state of a session, which a pool passes from one request to another. */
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
  // With ANSI_QUOTES, double quotes enclose a name.
  const token = String.raw`(${comment})|(${plain("`")}|${quoted('"')})|([\w$\x80-\uffff]+)|${quoted("'")}|\/\*m?!|@@|\S`;
  return { token: new RegExp(token, "gs"), special };
}

const ESCAPED = dialectOf(true);
const PLAIN = dialectOf(false);

/** `escapes`: whether a backslash escapes a quote, as the server's status says. */
export function mysqlStatement(sql: string, escapes = true): Statement {
  return sqlStatement(sql, escapes ? ESCAPED : PLAIN);
}
