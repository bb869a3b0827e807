/**
 * Loads Postgres's parser from the WebAssembly package libpg-query. After a stack overflow or a trap, that package
 * replaces its WebAssembly instance.
 */
import { utf8Length } from "../../kit/text.ts";
import { LimitError, SqlError } from "../errors.ts";
import type { Parse } from "../session/statements.ts";

/**
 * Maximum number of characters that the lexer may have to rescan for one statement. That takes about a tenth of a
 * second.
 */
const RESCANNED_MAX = 30_000_000;

/**
 * Rejects SQL whose long runs of operator characters would take quadratic time to lex. Within such a run, the lexer
 * rescans the remainder after each "/*" and each "+".
 */
function checkOperatorRuns(sql: string): void {
  let rescanned = 0;
  for (const [run] of sql.matchAll(/[-+*/<>=~!@#%^&|`?]{32,}/g)) rescanned += run.split(/\/\*|\+/).length * run.length;
  if (rescanned > RESCANNED_MAX)
    throw new LimitError("the statement has too many operator characters in a row", "54001");
}

/**
 * True if the SQL may contain a number such as `0x10` or `1_000` outside strings and comments. This cheap test avoids
 * most calls of the slow scanner.
 */
function mayHaveJunk(sql: string): boolean {
  const junk = /(?<!\w)(0[xob]|\d+(e\d+)?_)/i;
  return junk.test(sql) && (/\\'|\/\*|\$\w*\$/.test(sql) || junk.test(sql.replace(/'[^']*'|"[^"]*"|--.*/g, " ")));
}

/**
 * Rejects numeric literals such as `1_000` and `0x10`, as Postgres 15 does. The parser comes from a later release,
 * which accepts them.
 */
function checkNumbers(tokens: readonly { readonly text: string; readonly start: number }[]): void {
  const junk = tokens.find(({ text }) => /^(0[xob]|\$?[\d.][\d.e+-]*_)/i.test(text));
  if (junk === undefined) return;
  const message = `trailing junk after numeric literal at or near "${junk.text}"`;
  throw new SqlError("42601", message, { position: junk.start });
}

export async function loadParser(): Promise<Parse> {
  const { hasSqlDetails, loadModule, parseSync, scanSync } = await import("libpg-query");
  await loadModule();
  return (sql) => {
    checkOperatorRuns(sql);
    try {
      const statements = parseSync(sql).stmts ?? [];
      if (mayHaveJunk(sql)) checkNumbers(scanSync(sql).tokens);
      return statements;
    } catch (error) {
      if (error instanceof Error && /^(stack depth limit exceeded|memory exhausted)/.test(error.message))
        throw new LimitError("the statement is nested too deeply", "54001");
      if (!hasSqlDetails(error)) throw error;
      // libpg-query reports no SQLSTATE, so derive one from the message. Its position counts characters, and is
      // converted to bytes.
      const { message, cursorPosition } = error.sqlDetails!;
      const isMissing = /^[^"]*not (yet )?(implemented|supported)/.test(message);
      const position = utf8Length([...sql].slice(0, cursorPosition).join(""));
      throw new SqlError(isMissing ? "0A000" : "42601", message, { position });
    }
  };
}
