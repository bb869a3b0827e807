/**
 * Splits a script into statements and meta-commands, as psql does. All text is in the wire encoding, with one character
 * per byte (see `encoded` in wire.ts).
 */
import { tokenAt } from "./real/rewrite.ts";

/**
 * One command of a psql script: a SQL statement, a meta-command, or a statement terminated by a meta-command such as
 * `\gexec`.
 */
export type Command = {
  readonly line: number;
  readonly sql: string;
  /**
   * The tokens of `sql` in lower case, joined by spaces. Each string literal is reduced to a single quote character.
   */
  readonly words: string;
  /** The data of COPY FROM STDIN. */
  readonly rows?: string;
  /** The meta-command's name without its backslash, or a backquote if its arguments contain a shell command. */
  readonly meta?: string;
  readonly args?: readonly string[];
};

const VARIABLE = /:(['"]?)(\w+)\1/y;
const META = /\\([^\s\\]*)((?:'(?:[^'\\\n]|\\.)*'|"[^"\n]*"|[^\\\n])*)(?:\\\\)?/y;
const ARGUMENT = /(?:'(?:[^'\\]|\\.)*'|"[^"]*"|[^ \t\r])+/g;
const PIECE = /:(['"]?)\w+\1|'((?:[^'\\]|\\.|'')*)'|"[^"]*"|`/g;
const ROWS = /[^\n]*\n?([\s\S]*?)(?:(?<=\n)\\\.\r?(?=\n|$)|$)/y;
const ESCAPES: { readonly [letter: string]: string } = { n: "\n", t: "\t", r: "\r", b: "\b", f: "\f" };

/**
 * Yields the commands of a psql script, with variables substituted. The caller may change `variables` between two
 * commands.
 */
export function* commandsOf(script: string, variables: ReadonlyMap<string, string>): Generator<Command> {
  let sql = "";
  let words = [] as string[];
  let depth = 0;
  let end = 0;
  let line = 1;
  let counted = 0;
  const read = (pattern: RegExp, at: number): RegExpExecArray => {
    pattern.lastIndex = at;
    const found = pattern.exec(script)!; // Callers pass only patterns that match at `at`.
    end = pattern.lastIndex;
    return found;
  };
  const statement = (): Command => {
    const done = { line, sql, words: words.join(" ") };
    [sql, words, depth] = ["", [], 0];
    return /^copy [^(].* from stdin\b/.test(done.words) ? { ...done, rows: read(ROWS, end)[1]! } : done;
  };
  for (let token = tokenAt(script, 0); token !== null; token = tokenAt(script, end)) {
    const { text, at } = token;
    if (sql === "") for (; counted < at; counted++) line += Number(script[counted] === "\n");
    else sql += script.slice(end, at);
    end = at + text.length;
    if (text === "\\") {
      const [, name, rest] = read(META, at);
      yield {
        ...(name!.startsWith("g") ? statement() : { line, sql: "", words: "" }),
        ...metaOf(name!, rest!, variables),
      };
    } else if (text === ";" && depth <= 0) {
      if (sql !== "") yield statement();
    } else {
      const value = text === ":" ? valueAt(script, at, variables) : undefined;
      if (value !== undefined) read(VARIABLE, at);
      const word = /^(?:e?'|\$.)/is.test(text) ? "'" : text.toLowerCase();
      // The body of a routine in standard SQL has semicolons between BEGIN ATOMIC and END.
      if (word === "(" || (word === "atomic" && words.at(-1) === "begin")) depth++;
      else if (word === ")") depth--;
      else if ((word === "case" || word === "end") && words.includes("atomic")) depth += word === "end" ? -1 : 1;
      sql += value ?? text;
      words.push(word);
    }
  }
  if (sql !== "") yield statement();
}

function metaOf(name: string, rest: string, variables: ReadonlyMap<string, string>): Pick<Command, "meta" | "args"> {
  let meta = name;
  const expand = (piece: string, _: string, quoted?: string): string => {
    if (piece === "`") meta = piece;
    const text = quoted?.replace(/''|\\(.)/g, (_, letter = "'") => ESCAPES[letter] ?? letter);
    return text ?? valueAt(piece, 0, variables) ?? piece;
  };
  const args = (rest.match(ARGUMENT) ?? []).map((each) => each.replace(PIECE, expand));
  return { meta, args };
}

/**
 * Returns the substitution for a psql variable (`:name`, `:'name'` or `:"name"`) at offset `at`, or undefined if the
 * variable is not set.
 */
function valueAt(text: string, at: number, variables: ReadonlyMap<string, string>): string | undefined {
  VARIABLE.lastIndex = at;
  const [, quote = "", name = ""] = VARIABLE.exec(text) ?? [];
  const value = variables.get(name);
  return value === undefined ? undefined : quote + value.replaceAll(quote, quote + quote) + quote;
}
