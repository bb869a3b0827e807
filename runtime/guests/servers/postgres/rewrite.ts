/** Rewrites the parts of SQL that would read the real clock, and finds the statements that would leave the simulation. */
import { TIME_KEYWORDS } from "./catalog.ts";
import { ANNOUNCING, INERT, storedName, TIMEOUTS, type Timeouts, timeoutUs } from "./settings.ts";

export type Statement = {
  /** As the program sent it. */
  readonly text: string;
  readonly rewritten: string;
  /** What it uses that cannot be simulated. */
  readonly refused?: string;
  /** Present if it may change a timeout: the values that it spells out. */
  readonly timeouts?: Timeouts;
  readonly listens?: boolean;
  /** It may cancel or end another session. */
  readonly signals?: boolean;
};

export type Token = { readonly text: string; readonly at: number };

const KEYWORDS = Object.keys(TIME_KEYWORDS).join("|");
const SETTINGS = [...TIMEOUTS, ...Object.keys(ANNOUNCING)].join("|");
/** Most statements have none of these, and need no lexing. */
const TRIGGERS = new RegExp(
  `\\b(?:${KEYWORDS}|${SETTINGS}|listen|copy|reset|discard|extension|subscription|system|tablespace|lo_[ie][mx]port` +
    "|pg_(?:cancel|terminate)_backend)\\b|'(?:now|today|tomorrow|yesterday)'",
  "i",
);
/** Only the start of a comment or a string: a pattern for all of a long one would overflow the stack. */
const TOKEN =
  /--|\/\*|[eE]?'|"|\$(?:[A-Za-z_\x80-\xff][\w\x80-\xff]*)?\$|[A-Za-z_\x80-\xff][\w$\x80-\xff]*|\d+\.?\d*|::|\S/g;

/** They apply to the words of one statement, in which each string is a quote. */
const REFUSED: readonly (readonly [RegExp, string])[] = [
  [/^copy .*\b(?:from|to) (?:program )?'(?![^()]*\))/, "COPY with a file or a program"],
  [
    /^create extension (?:if not exists )?"?(?:dblink|\w+_fdw|pl(?:perlu|python3u|tclu)|pg_cron|pg_net|http)\b/,
    "that extension",
  ],
  [/^(?:create subscription|create tablespace|alter system)\b/, "that statement"],
  [/\blo_(?:import|export) \(/, "large objects in files"],
];
const DAYS: { readonly [literal: string]: string } = { "'today'": "", "'tomorrow'": " + 1", "'yesterday'": " - 1" };
const TIME_TYPE = /^(?:timestamp|timestamptz|date|time|timetz)$/;

/** Without white space and comments. */
export function tokensOf(sql: string): Token[] {
  const tokens: Token[] = [];
  const after = (end: string, from: number): number => (sql.indexOf(end, from) + 1 || Infinity) + end.length - 1;
  TOKEN.lastIndex = 0;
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
    if (start !== "--" && start !== "/*") tokens.push({ text: sql.slice(found.index, end), at: found.index });
  }
  return tokens;
}

export function rewrite(text: string, major: number): Statement {
  if (!TRIGGERS.test(text)) return { text, rewritten: text };
  const tokens = tokensOf(text);
  const words = tokens.map((token) => (isString(token.text) ? "'" : token.text.toLowerCase()));
  const statements = words.join(" ").split(/ ?; ?/);
  const refused = REFUSED.find(([pattern]) => statements.some((each) => pattern.test(each)))?.[1];
  let timeouts: Timeouts | undefined = statements.some((each) => /^(?:reset|discard) all/.test(each)) ? {} : undefined;
  let [rewritten, copied, start] = ["", 0, 0];
  for (const [i, { text: token, at }] of tokens.entries()) {
    if (words[i - 1] === ";") start = i;
    const isRoutine = /^(?:do|create (?:or replace )?(?:function|procedure))\b/.test(
      words.slice(start, start + 4).join(" "),
    );
    const setting = settingAt(tokens, words, i, major);
    const replacement = setting ?? (isRoutine && words[i] === "'" ? inBody(token, major) : timeAt(token, words, i));
    if (replacement === token) continue;
    if (replacement.includes(INERT)) timeouts = { ...timeouts, ...(setting !== null && assignedAt(tokens, words, i)) };
    rewritten += text.slice(copied, at) + replacement;
    copied = at + token.length;
  }
  return {
    text,
    rewritten: rewritten + text.slice(copied),
    ...(refused === undefined ? {} : { refused }),
    ...(timeouts === undefined ? {} : { timeouts }),
    listens: /\blisten\b/i.test(text),
    signals: /pg_(?:cancel|terminate)_backend/i.test(text),
  };
}

function isString(token: string): boolean {
  return /^(?:[eE]?'|\$.)/s.test(token);
}

/** The token with the name under which the server keeps it; null unless it names such a setting. */
function settingAt(tokens: readonly Token[], words: readonly string[], i: number, major: number): string | null {
  const isNamed =
    words[i] === "'"
      ? words[i - 1] === "(" && ["set_config", "current_setting"].includes(words[i - 2]!)
      : ["set", "reset", "show"].includes(words[i - (["local", "session"].includes(words[i - 1]!) ? 2 : 1)]!);
  if (!isNamed) return null;
  const { text } = tokens[i]!;
  // UPDATE has SET too, for a column that may have such a name.
  const first = words.lastIndexOf(";", i) + 1;
  if (words[i] !== "'" && !/^(?:set|reset|show|alter|create)$/.test(words[first]!)) return null;
  const renamed = text.replace(/\w+/, (name) => storedName(name, major));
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

/** A keyword becomes a call of the function of the same name, so that a column keeps its heading. */
function timeAt(token: string, words: readonly string[], i: number): string {
  const word = words[i]!;
  if (Object.hasOwn(TIME_KEYWORDS, word) && words[i - 1] !== "." && words[i - 1] !== "as")
    return `"${word}"${words[i + 1] === "(" ? "" : "()"}`;
  const literal = word === "'" && token.length < 12 ? token.toLowerCase() : "";
  const type = words[i + 1] === "::" ? words[words[i + 2] === "text" && words[i + 3] === "::" ? i + 4 : i + 2] : "";
  if (!TIME_TYPE.test(type ?? "")) return token;
  if (literal === "'now'") return "now()";
  return Object.hasOwn(DAYS, literal) ? `("current_date"()${DAYS[literal]})` : token;
}

/** The body of a routine may be in any language, and may build statements in strings: it is searched as plain text. */
function inBody(body: string, major: number): string {
  const setting = `(?<=\\b(?:(?:re)?set\\s{1,9}(?:local\\s{1,9}|session\\s{1,9})?|set_config\\s?\\(\\s{0,9}'{1,2}))(?:${SETTINGS})\\b`;
  return body
    .replace(
      new RegExp(`(?<![\\w$."]|\\bas\\s{1,9})(${KEYWORDS})(?![\\w$"])(\\s*\\()?`, "gi"),
      (_all, word: string, open: string | undefined) => `"${word.toLowerCase()}"${open ?? "()"}`,
    )
    .replace(new RegExp(setting, "gi"), (name) => storedName(name, major));
}
