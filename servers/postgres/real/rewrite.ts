/**
 * Rewrites the parts of SQL that would read the real clock, and detects statements that would have effects outside the
 * simulation.
 */
import { TIME_KEYWORDS } from "./catalog.ts";
import { LOCK_WAIT_LOGGING, INERT, storedName, TIMEOUTS, type Timeouts, timeoutUs } from "./settings.ts";

export type Statement = {
  /** The SQL as the program sent it. */
  readonly text: string;
  readonly rewritten: string;
  /** A description of the feature in the statement that cannot be simulated, if there is one. */
  readonly refused?: string;
  /** Present if the statement may change a timeout setting. It holds the values that the SQL assigns as literals. */
  readonly timeouts?: Timeouts;
  readonly listens?: boolean;
  /** True if the statement may cancel or terminate another session. */
  readonly signals?: boolean;
};

export type Token = { readonly text: string; readonly at: number };

const KEYWORDS = Object.keys(TIME_KEYWORDS).join("|");
const SETTINGS = [...TIMEOUTS, ...Object.keys(LOCK_WAIT_LOGGING)].join("|");
/** Matches any word that may require rewriting or refusal. Most statements contain none, and need no tokenizing. */
const TRIGGERS = new RegExp(
  `\\b(?:${KEYWORDS}|${SETTINGS}|listen|copy|reset|discard|extension|subscription|system|tablespace|lo_[ie][mx]port` +
    "|pg_(?:cancel|terminate)_backend|pg_backend_pid)\\b|'(?:now|today|tomorrow|yesterday)",
  "i",
);
/**
 * Matches one SQL token, but only the start of a comment or a string: a pattern for a whole long one would overflow the
 * stack.
 */
const TOKEN =
  /--|\/\*|[eE]?'|"|\$(?:[A-Za-z_\x80-\xff][\w\x80-\xff]*)?\$|[A-Za-z_\x80-\xff][\w$\x80-\xff]*|\d+\.?\d*|::|\S/g;

/**
 * The unsupported statements, with their descriptions. Each pattern is matched against a statement's lower-case tokens,
 * with each string reduced to one quote.
 */
const REFUSED: readonly (readonly [RegExp, string])[] = [
  [/^copy .*\b(?:from|to) (?:program )?'(?![^()]*\))/, "COPY with a file or a program"],
  [
    /^create extension (?:if not exists )?"?(?:dblink|\w+_fdw|pl(?:perlu|python3u|tclu)|pg_cron|pg_net|http)\b/,
    "an extension for other servers or programs",
  ],
  [/^(?:create subscription|create tablespace|alter system)\b/, "a subscription, a tablespace or ALTER SYSTEM"],
  [/\blo_(?:import|export) \(/, "large objects in files"],
];
const TIME_LITERALS: { readonly [literal: string]: string } = {
  "'now'": "now()",
  "'now()'": "now()",
  "'today'": '"current_date"()',
  "'tomorrow'": '("current_date"() + 1)',
  "'yesterday'": '("current_date"() - 1)',
};
const TIME_TYPE = "(?:timestamp|timestamptz|date|time|timetz)";
/**
 * CAST matches the tokens after a literal that is cast to a time type. TYPED matches a time type's name before a
 * literal.
 */
const CAST = new RegExp(`^(?:(?::: text (?:\\) )?)?::|as) ${TIME_TYPE}\\b`);
const TYPED = new RegExp(`(?<=^| )${TIME_TYPE}(?: \\( \\d \\))?(?: with(?:out)? time zone)?$`);
const ROUTINE = /^(?:do|create (?:or replace )?(?:function|procedure))\b/;
/** Matches the tokens before a string that is all or part of the argument of PL/pgSQL's EXECUTE. */
const EXECUTED = /\bexecute(?: format \(| (?:(?!\busing\b)[^,])*\| \|)?$/;
/**
 * Matches the system views and functions that show real process ids. In a statement that uses them, pg_backend_pid()
 * must return the real id too.
 */
const PROCESS_VIEWS = /\bpg_(?:stat_\w+|locks|blocking_pids)\b/i;

/** Splits SQL into tokens, omitting white space and comments. */
export function tokensOf(sql: string): Token[] {
  const tokens: Token[] = [];
  for (let next = tokenAt(sql, 0); next !== null; next = tokenAt(sql, next.at + next.text.length)) tokens.push(next);
  return tokens;
}

/** Returns the first token at or after `offset`, or null if there is none. */
export function tokenAt(sql: string, offset: number): Token | null {
  const after = (end: string, from: number): number => (sql.indexOf(end, from) + 1 || Infinity) + end.length - 1;
  TOKEN.lastIndex = offset;
  for (let found = TOKEN.exec(sql); found !== null; found = TOKEN.exec(sql)) {
    const [start] = found;
    let end = TOKEN.lastIndex;
    if (start === "--") end = after("\n", end);
    else if (start === "/*")
      for (let depth = 1; depth > 0 && end < sql.length; end++) {
        const change = sql.startsWith("/*", end) ? 1 : sql.startsWith("*/", end) ? -1 : 0;
        [depth, end] = [depth + change, end + Math.abs(change)];
      }
    else if (/['"]$/.test(start)) {
      const quote = start.at(-1)!;
      for (; end < sql.length && (sql[end] !== quote || sql[end + 1] === quote); end++)
        if (sql[end] === quote || (start.length === 2 && sql[end] === "\\")) end++;
      end++;
    } else if (start.length > 1 && start[0] === "$") end = after(start, end);
    TOKEN.lastIndex = Math.min(end, sql.length);
    if (start !== "--" && start !== "/*") return { text: sql.slice(found.index, end), at: found.index };
  }
  return null;
}

export function rewrite(text: string, major: number): Statement {
  if (!TRIGGERS.test(text)) return { text, rewritten: text };
  const tokens = tokensOf(text);
  const statements = wordsOf(tokens).join(" ").split(/ ?; ?/);
  const refused = REFUSED.find(([pattern]) => statements.some((each) => pattern.test(each)))?.[1];
  const timeouts = {};
  const rewritten = rewriteTokens(text, tokens, major, timeouts);
  const hasTimeouts = rewritten.includes(INERT) || statements.some((each) => /^(?:reset|discard) all/.test(each));
  return {
    text,
    rewritten,
    ...(refused === undefined ? {} : { refused }),
    ...(hasTimeouts ? { timeouts } : {}),
    listens: /\blisten\b/i.test(text),
    signals: /pg_(?:cancel|terminate)_backend/i.test(text),
  };
}

/**
 * Returns the SQL with its time expressions and emulated settings rewritten. Timeout values that it assigns are added
 * to `timeouts`, which is null inside the body of a routine.
 */
function rewriteTokens(text: string, tokens: readonly Token[], major: number, timeouts: Timeouts | null): string {
  const words = wordsOf(tokens);
  const needsRealPid = PROCESS_VIEWS.test(text);
  let rewritten = "";
  let copied = 0;
  let start = 0;
  const replace = (from: number, i: number, replacement: string): void => {
    rewritten += text.slice(copied, tokens[from]!.at) + replacement;
    copied = tokens[i]!.at + tokens[i]!.text.length;
  };
  const before = (i: number, count: number): string => words.slice(Math.max(start, i - count), i).join(" ");
  const isCode = (i: number): boolean =>
    (ROUTINE.test(words.slice(start, start + 4).join(" ")) && (words[start] === "do" || words[i - 1] === "as")) ||
    (timeouts === null && EXECUTED.test(before(i, 100)));
  for (const [i, word] of words.entries()) {
    if (words[i - 1] === ";") start = i;
    const token = tokens[i]!.text;
    const setting = settingAt(tokens, words, i, major);
    const time = word === "'" && token.length < 12 ? TIME_LITERALS[token.toLowerCase()] : undefined;
    if (setting !== null) {
      replace(i, i, setting);
      if (timeouts !== null) Object.assign(timeouts, assignedAt(tokens, words, i));
    } else if (time !== undefined) {
      const type = TYPED.exec(before(i, 7))?.[0];
      if (type !== undefined) replace(i - type.split(" ").length, i, `${time}::${type}`);
      else if (CAST.test(words.slice(i + 1, i + 6).join(" "))) replace(i, i, time);
    } else if (word === "'" && isCode(i)) replace(i, i, inString(token, major));
    // Replace a time keyword with a call of the function of the same name, so that the result column keeps its name.
    else if (Object.hasOwn(TIME_KEYWORDS, word) && !/^(?:\.|as|'|\d.*)$/.test(words[i - 1] ?? ""))
      replace(i, i, `"${word}"${words[i + 1] === "(" ? "" : "()"}`);
    else if (word === "pg_backend_pid" && words[i + 1] === "(" && needsRealPid) replace(i, i, `seedbed_real_${word}`);
  }
  return rewritten + text.slice(copied);
}

/** Rewrites the SQL inside a string literal, such as a function's body. An escape string (E'…') is left unchanged. */
function inString(token: string, major: number): string {
  const quote = /^(?:'|\$[^$]*\$)/.exec(token)?.[0];
  if (quote === undefined || token.length < 2 * quote.length || !token.endsWith(quote)) return token;
  const inside = token.slice(quote.length, -quote.length);
  const code = quote === "'" ? inside.replaceAll("''", "'") : inside;
  const rewritten = TRIGGERS.test(code) ? rewriteTokens(code, tokensOf(code), major, null) : code;
  return rewritten === code ? token : quote + (quote === "'" ? rewritten.replaceAll("'", "''") : rewritten) + quote;
}

function wordsOf(tokens: readonly Token[]): string[] {
  return tokens.map(({ text }) => (isString(text) ? "'" : text.toLowerCase()));
}

function isString(token: string): boolean {
  return /^(?:[eE]?'|\$.)/s.test(token);
}

/**
 * If token `i` names a setting that Seedbed emulates, returns the token with the name under which the server stores it.
 * Otherwise returns null.
 */
function settingAt(tokens: readonly Token[], words: readonly string[], i: number, major: number): string | null {
  const isNamed =
    words[i] === "'"
      ? words[i - 1] === "(" && ["set_config", "current_setting"].includes(words[i - 2]!)
      : ["set", "reset", "show"].includes(words[i - (["local", "session"].includes(words[i - 1]!) ? 2 : 1)]!);
  if (!isNamed) return null;
  const { text } = tokens[i]!;
  const renamed = text.replace(/\w+/, (name) => storedName(name, major));
  // Skip the SET of an UPDATE, which assigns a column that may merely have a setting's name.
  if (renamed !== text && words[i] !== "'" && words.slice(words.lastIndexOf(";", i) + 1, i).includes("update"))
    return null;
  return renamed === text ? null : renamed;
}

function assignedAt(tokens: readonly Token[], words: readonly string[], i: number): Timeouts {
  const isSet = words[i] === "'" || words[words.lastIndexOf(";", i) + 1] === "set";
  const us = isSet && ["=", "to", ","].includes(words[i + 1]!) ? timeoutUs(unquoted(tokens[i + 2]?.text ?? "")) : null;
  return us === null ? {} : { [unquoted(tokens[i]!.text).toLowerCase()]: us };
}

function unquoted(token: string): string {
  return token.replace(/^['"]|['"]$/g, "");
}
