/**
 * Analyzes the SQL of a MySQL command, and rewrites it to be deterministic. The text is decoded as Latin-1, so that
 * every byte is preserved.
 */
import { ServerError } from "../../kit/channel.ts";

export type Statement = {
  /** The SQL as the client sent it. */
  readonly text: string;
  /** The SQL in lower case, with strings, quoted names and comments replaced by spaces. */
  readonly code: string;
  /** The SQL that is sent to the real server. */
  readonly rewritten: string;
  /**
   * The blocking function that the statement calls, if any. The rewritten call returns at once and stores its arguments
   * in variables, so that the wait can take place in virtual time.
   */
  readonly waitsIn: "sleep" | "get_lock" | null;
};

const HEX = "sha2(concat(rand(),rand()),256)";
const UUID = `insert(insert(insert(insert(left(${HEX},32),9,0,'-'),14,1,'-1'),19,1,'-a'),24,0,'-')`;
const MARKS = {
  sleep: "0*@seedbed_seconds:=@seedbed_seconds+",
  lock: "@seedbed_lock:=",
  timeout: "0*@seedbed_seconds:=",
};
const COMMENT = String.raw`(?:--(?=\s|$)|#)[^\n]*|\/\*(?![!+]|M!)[\s\S]*?(?:\*\/|$)|\/\*M?!\d*`;
const ESCAPED = String.raw`'[^'\\]*(?:\\[\s\S][^'\\]*)*'?|"[^"\\]*(?:\\[\s\S][^"\\]*)*"?`;
const NOT_CODE = {
  escaped: new RegExp(`${ESCAPED}|\`[^\`]*\`?|${COMMENT}`, "g"),
  plain: new RegExp(`'[^']*'?|"[^"]*"?|\`[^\`]*\`?|${COMMENT}`, "g"),
};
const START = String.raw`(?:^|;)\s*`;
/**
 * A pattern for the start of a function call. It excludes a table or an index that has the same name as the function.
 */
const CALL = String.raw`\b(?=\w+\s*\()(?<![$.@]|\b(?:into|table|exists|references|key|index|unique|insert|call)\s+)`;
const SETTING = String.raw`(?:${START}set\s|\/\*\+)[^;]*\b`;
const REFUSED: readonly (readonly [RegExp, string])[] = [
  [
    RegExp(`${START}load\\s+(?:data|xml)\\b|\\binto\\s+(?:out|dump)file\\b|${CALL}load_file\\s*\\(`),
    "a statement on files",
  ],
  [
    RegExp(`${START}(?:(?:un)?install|clone|create\\s+server)\\s|\\breturns\\s+\\w+\\s+soname\\b`),
    "a plugin or a foreign server",
  ],
  [RegExp(`${START}(?:change|start)\\s+(?:master|slave|replica|group_replication)`), "replication"],
  [RegExp(`${START}(?:shutdown|restart)\\b`), "SHUTDOWN or RESTART"],
  [RegExp(`${START}xa\\s`), "an XA transaction"],
  [RegExp(`${START}create\\s+(?:or\\s+replace\\s+)?(?:definer\\s*=[\\s@\\w]*?)?event\\s`), "a scheduled event"],
  [RegExp(`${START}set\\s+(?:session\\s+|@@(?:session\\.)?)?timestamp\\s*=`), "SET timestamp"],
  [/(?:\b(?:global|persist)\s+|@@global\.)(?:wait|interactive)_timeout\s*=/, "a global wait_timeout"],
  [
    RegExp(`${SETTING}(?:max_(?:execution|statement)_time|idle_\\w*transaction_timeout)\\s*[=(](?!\\s*0(?![\\d.]))`),
    "a time limit of the server",
  ],
  [/\b(?:update|mode)\s+wait\s+[\d?]|\bset\s+statement\s[^;]*_timeout/, "a lock timeout within a statement"],
  [RegExp(`${CALL}(?:uuid_(?:short|v\\d)|sys_guid|random_bytes)\\s*\\(`), "random values other than RAND() and UUID()"],
  [
    RegExp(`${START}kill\\s(?!\\s*(?:query\\s+|connection\\s+)?\\d+[\\s;]*$)|;\\s*kill\\s`),
    "KILL without a number, or after another statement",
  ],
];
const REWRITTEN = RegExp(`${CALL}(?:uuid\\s*\\(\\s*\\)|(sleep|get_lock)\\s*\\()`, "g");
/** Matches the statements whose effects the server undoes completely if they fail. */
const ATOMIC = /^[\s(]*(?:select|with|insert|replace|update|delete|do|set|lock|alter|create|drop|truncate|rename)\b/;
/** Matches the statements that contain semicolons, or that return several results. */
const COMPOUND = /^\s*(?:call|execute|begin\s+not|if|for|while|create\b[^(]*\b(?:procedure|function|trigger))\b/;
const BRIEF_MAX = 200;

/**
 * Analyzes and rewrites SQL. Throws ServerError for a feature that cannot be simulated. `escapes` is true if a
 * backslash escapes a quote.
 */
export function statementOf(text: string, escapes: boolean): Statement {
  const code = codeOf(text, escapes);
  const refuse = (what: string): never => {
    throw new ServerError(`Seedbed cannot simulate ${what} (in: ${brief(text)})`, "Leave it out of the scenario.");
  };
  for (const [pattern, what] of REFUSED) if (pattern.test(code)) refuse(what);
  const edits: (readonly [from: number, to: number, text: string])[] = [];
  let waitsIn: Statement["waitsIn"] = null;
  for (const { 0: whole, 1: name, index } of code.matchAll(REWRITTEN)) {
    const end = index + whole.length;
    if (name === undefined) {
      edits.push([index, end, UUID]);
      continue;
    }
    const isAlone =
      /^\s*(?:select|do)\b[^;]*(?:;[\s;]*)?$/.test(code) && !/\bfor\s+(?:update|share)\b|\bshare\s+mode\b/.test(code);
    if (!isAlone || waitsIn !== null || (name === "get_lock" && /\bfrom\b(?!\s+dual\b)/.test(code)))
      refuse(`${name.toUpperCase()}() other than once, in a plain SELECT or DO`);
    waitsIn = name as Statement["waitsIn"];
    edits.push([end, end, name === "sleep" ? MARKS.sleep : MARKS.lock]);
    const second = name === "get_lock" ? nextArgument(code, end) : -1;
    if (second >= 0) edits.push([second, second, MARKS.timeout]);
  }
  let rewritten = text;
  for (const [from, to, added] of edits.sort((x, y) => y[0] - x[0]))
    rewritten = rewritten.slice(0, from) + added + rewritten.slice(to);
  return { text, code, rewritten, waitsIn };
}

/**
 * Returns the rest of a multi-statement query that was interrupted after `done` statements. Throws ServerError if the
 * interrupted statement cannot safely be retried.
 */
export function remainderOf(statement: Statement, done: number, escapes: boolean): Statement {
  const parts = statement.code.split(";", done + 1);
  const next = parts[done] ?? "";
  if (parts.some((part) => COMPOUND.test(part)) || !ATOMIC.test(next) || next.includes(":="))
    throw new ServerError(
      `Seedbed cannot simulate a lock wait in a stored procedure, or in a statement that assigns with := (in: ${brief(statement.text)})`,
      "Send its statements one by one, or leave it out of the scenario.",
    );
  return done === 0 ? statement : statementOf(statement.text.slice(parts.join(";").length - next.length), escapes);
}

/** Undoes Seedbed's rewriting in a column's name, which the server derives from the text of the column's expression. */
export function originalName(name: string, { text, code }: Statement): string {
  const { index = 0, 0: call = "" } = /\buuid\s*\(\s*\)/.exec(code) ?? {};
  const restored = name.replaceAll(UUID, text.slice(index, index + call.length));
  return Object.values(MARKS).reduce((rest, mark) => rest.replace(mark, ""), restored);
}

export function brief(text: string): string {
  const flat = Buffer.from(text, "latin1").toString().replace(/\s+/g, " ").trim();
  return flat.length > BRIEF_MAX ? `${flat.slice(0, BRIEF_MAX - 1)}…` : flat;
}

/** Returns SQL in lower case, with strings, quoted names and comments replaced by spaces. All offsets stay the same. */
export function codeOf(text: string, escapes: boolean = true): string {
  return text
    .replace(NOT_CODE[escapes ? "escaped" : "plain"], (found) => " ".repeat(found.length))
    .replace(/[A-Z]+/g, (word) => word.toLowerCase());
}

/** Returns the offset of the function argument that follows the one at `from`, or -1 if there is none. */
function nextArgument(code: string, from: number): number {
  let depth = 0;
  for (let at = from; at < code.length && depth >= 0; at++) {
    if (code[at] === "," && depth === 0) return at + 1;
    depth += code[at] === "(" ? 1 : code[at] === ")" ? -1 : 0;
  }
  return -1;
}
