/** Determines what a SQLite statement reads and writes, and defines the catalogue query that refines the result. */
import { type Advice, SQL_ADVICE } from "../kit/advice.ts";
import { type Dialect, sqlStatement } from "../kit/sql.ts";
import { HOUSEKEEPING, type Statement, UNKNOWN } from "../kit/statement.ts";

const KEYS = "FROM sqlite_schema s, pragma_foreign_key_list(s.name) k WHERE s.type = 'table' AND s.rootpage > 0";
/**
 * A query that describes the schema as rows of type CatalogEntry. Views and virtual tables are recognized by having no
 * root page. A table with a conflict clause counts as having a trigger, because ON CONFLICT REPLACE makes an insert
 * delete rows.
 */
export const CATALOG_QUERY: string = `SELECT iif(type = 'trigger', type, iif(rootpage > 0, 'table', 'opaque')), tbl_name, ''
  FROM sqlite_schema WHERE type <> 'index'
  UNION SELECT 'trigger', tbl_name, '' FROM sqlite_schema WHERE sql LIKE '%conflict%'
  UNION SELECT 'parent', s.name, k."table" ${KEYS}
  UNION SELECT 'cascade', k."table", s.name ${KEYS} AND (on_update <> 'NO ACTION' OR on_delete <> 'NO ACTION')`;

const REMEDY = "add a constraint, or check and write in one statement or in one transaction (BEGIN IMMEDIATE).";
export const SQLITE_ADVICE: Advice = { ...SQL_ADVICE, anomalies: { any: REMEDY } };

const DIALECT: Dialect = {
  token: /(--[^\n]*|\/\*.*?(?:\*\/|$))|((?:"[^"]*")+|(?:`[^`]*`)+|\[[^\]]*\])|([\w$\x80-\uffff]+)|(?:'[^']*')+|\S/gs,
  special: (codes) => {
    if (codes[0] === "pragma") return HOUSEKEEPING;
    // BEGIN has unknown effects: a SQLite transaction locks the whole database, and includes the statements of all
    // requests that share its connection.
    if (codes[0] === "begin") return { ...UNKNOWN, role: "begin" };
    const usesSession = codes.some(
      (code, i) => codes[i + 1] === "(" && /^(?:last_insert_rowid|(?:total_)?changes)$/.test(code),
    );
    return usesSession ? UNKNOWN : undefined;
  },
};

export function sqliteStatement(sql: string): Statement {
  return sqlStatement(sql, DIALECT);
}
