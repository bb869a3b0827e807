/**
 * Derives the reads and writes of SQL statements from tokens alone, for dialects without a parser. Every name in a
 * statement is treated as a table that it may read, so no clause can hide a table. Only single-table writes are
 * recognized; all other forms are marked unknown.
 */
import { combined, EMPTY, HOUSEKEEPING, type Statement, UNKNOWN, wordsOf } from "./statement.ts";

export type Dialect = {
  /**
   * A global regular expression that matches one token. Its three groups capture a comment, a quoted name and a word.
   * Any other match is a string or a symbol.
   */
  readonly token: RegExp;
  /**
   * Classifies statements specific to the dialect, given their lower-case tokens. Returns undefined for any other
   * statement.
   */
  readonly special: (codes: readonly string[]) => Statement | undefined;
};

/**
 * A SQL token. `code` is its text in lower case, or empty for a quoted name. `name` is set if the token may be an
 * identifier.
 */
type Token = { readonly code: string; readonly name: string | undefined };

const WRITES = wordsOf("insert replace update delete merge");
const MODIFIERS = wordsOf("low_priority high_priority delayed quick ignore or replace rollback abort fail into from");
const AFTER_TARGET = wordsOf("set where order limit returning ;");

export function sqlStatement(sql: string, dialect: Dialect): Statement {
  const statements: Token[][] = [[]];
  for (const [text, comment, quoted, word] of sql.toLowerCase().matchAll(dialect.token)) {
    const name = quoted?.slice(1, -1).replaceAll(quoted[0]!.repeat(2), quoted[0]!) ?? word;
    if (text === ";") statements.push([]);
    else if (comment === undefined) statements.at(-1)!.push({ code: quoted === undefined ? text : "", name });
  }
  return combined(statements.filter((tokens) => tokens.length > 0).map((tokens) => statementOf(tokens, dialect)));
}

function statementOf(tokens: readonly Token[], { special }: Dialect): Statement {
  const codes = tokens.map(({ code }) => code);
  const known = special(codes) ?? controlOf(codes);
  if (known !== undefined) return known;
  const verb = codes.find((code) => code !== "(") ?? "";
  const isWrite = WRITES.has(verb);
  const start = codes.findIndex((code, i) => i > 0 && !MODIFIERS.has(code));
  const withoutSchema = (i: number): number => (codes[i + 1] === "." ? i + 2 : i);
  const target = isWrite ? withoutSchema(start) : -1;
  const reads = codes.flatMap((code, i) =>
    (code === "from" || code === "join") && codes[i + 1] !== "(" ? [tokens[withoutSchema(i + 1)]?.name ?? ""] : [],
  );
  const names = [...new Set(tokens.flatMap(({ name }, i) => (i === target ? [] : (name ?? []))))];
  const locks = codes.includes("for") || codes.includes("lock");
  const hasInnerWrite = codes.some(
    (code, i) => i > 0 && WRITES.has(code) && codes[i - 1] !== "for" && codes[i + 1] !== "(",
  );
  if (!isWrite) {
    const isQuery = verb === "select" || (verb === "with" && !hasInnerWrite);
    return { ...EMPTY, reads, names, locks, isUnknown: !isQuery || codes.includes("into") };
  }
  const table = tokens[target]?.name;
  if (table === undefined) return UNKNOWN;
  const next = codes[target + (codes[target + 1] === "as" ? 3 : 1)] ?? ";";
  const isUnknown = verb !== "insert" && verb !== "replace" && !AFTER_TARGET.has(next);
  const onlyAdds = verb === "insert" && !hasInnerWrite && !codes.includes("ignore") && !codes.includes("conflict");
  return { ...EMPTY, reads: onlyAdds ? reads : [...reads, table], writes: [table], names, locks, isUnknown };
}

function controlOf(codes: readonly string[]): Statement | undefined {
  const [verb] = codes;
  const text = codes.join(" ");
  if (/^select (?:\d+|(?:sqlite_)?version \( \))$/.test(text) || verb === "show") return HOUSEKEEPING;
  // BEGIN with options has unknown effects, because an option may take a snapshot or a lock.
  if (verb === "begin" || verb === "start")
    return { ...EMPTY, role: "begin", isUnknown: !/^\w+(?: work| transaction)?$/.test(text) };
  if (verb === "commit" || verb === "end") return { ...EMPTY, role: "commit" };
  if (verb === "rollback") return codes.includes("to") ? UNKNOWN : { ...EMPTY, role: "rollback" };
  return undefined;
}
