/** Loads Postgres's parser, which is WebAssembly. After a stack overflow or a trap, the package replaces its instance. */
import { utf8Length } from "../../kit/text.ts";
import { LimitError, SqlError } from "../errors.ts";
import type { Parse } from "../session/statements.ts";

/** About a tenth of a second. */
const RESCANNED_MAX = 30_000_000;

/** Within a run of operator characters, the lexer reads the rest again after each "/*" and each "+". */
function checkOperatorRuns(sql: string): void {
  let rescanned = 0;
  for (const [run] of sql.matchAll(/[-+*/<>=~!@#%^&|`?]{32,}/g)) rescanned += run.split(/\/\*|\+/).length * run.length;
  if (rescanned > RESCANNED_MAX)
    throw new LimitError("the statement has too many operator characters in a row", "54001");
}

export async function loadParser(): Promise<Parse> {
  const { hasSqlDetails, loadModule, parseSync } = await import("libpg-query");
  await loadModule();
  return (sql) => {
    checkOperatorRuns(sql);
    try {
      return parseSync(sql).stmts ?? [];
    } catch (error) {
      if (error instanceof Error && /^(stack depth limit exceeded|memory exhausted)/.test(error.message))
        throw new LimitError("the statement is nested too deeply", "54001");
      if (!hasSqlDetails(error)) throw error;
      // The package does not pass on the SQLSTATE, and counts characters.
      const { message, cursorPosition } = error.sqlDetails!;
      const isMissing = /^[^"]*not (yet )?(implemented|supported)/.test(message);
      const position = utf8Length([...sql].slice(0, cursorPosition).join(""));
      throw new SqlError(isMissing ? "0A000" : "42601", message, { position });
    }
  };
}
