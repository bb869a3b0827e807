/**
 * Identifies the source statement at a stack frame by its normalized text. Corpora store these texts, so neither
 * reformatting the source nor a new release may change them.
 */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Frame } from "../../runtime/user-code/caller.ts";
import { withoutProbes } from "../../runtime/loader/probes.mjs";
import { INSIGNIFICANT, tokensOf } from "../../runtime/user-code/imports-lexer.ts";

/**
 * A statement as a list of tokens (`words`), in which a nested block is only "{}". `closers` has the token to emit for
 * each bracket that is still open.
 */
type Statement = { readonly words: string[]; readonly closers: string[] };

const LENGTH_MAX = 100;
const WORD = /^[\p{L}\d_$"'`]/u;
const ENDS_VALUE = /([\p{L}\d_$"`)\]}!]|.\/|\+\+|--)$/u;
const BEFORE_VALUE = /^([([,=:?<|&]|\.\.\.|&&|\|\||\?\?|const|let|var|return|await|async|of|in|as)$/;
const HEADER = /^(else|(if|for|while) .*\))$/s;

/**
 * Returns the normalized text of the statement at a stack frame, or "" if the source is unreadable. Repeats within one
 * top-level statement, such as a script, get a suffix like "#2".
 */
export function statementAt({ file, line, column }: Frame): string {
  let source: string;
  try {
    source = readFileSync(file, "utf8");
  } catch {
    return "";
  }
  const offset = source.split("\n", Number(line) - 1).reduce((sum, each) => sum + each.length + 1, Number(column) - 1);
  const texts = statementsUpTo(withoutProbes(source), withoutProbes(source.slice(0, offset)).length).map(({ words }) =>
    words
      .filter(Boolean)
      .reduce((text, word) => text + (/\w\0[\w"`{]|[,:=]\0|=>\0|\0!?=/.test(`${text}\0${word}`) ? " " : "") + word, ""),
  );
  const own = texts.at(-1) ?? "";
  const count = texts.filter((text) => text === own).length;
  const hash = createHash("sha256").update(own).digest("hex").slice(0, 6);
  const short = own.length > LENGTH_MAX ? `${own.slice(0, LENGTH_MAX)}…${hash}` : own;
  return count > 1 ? `${short} #${count}` : short;
}

/** Returns the statements from the start of the enclosing top-level statement up to the one that contains `offset`. */
function statementsUpTo(source: string, offset: number): Statement[] {
  const outer: Statement[] = [];
  let all: Statement[] = [];
  let found: Statement[] | undefined;
  let end = 0;
  let isNewLine = false;
  let current: Statement | undefined;
  for (const { type, value } of tokensOf(source, false)) {
    end += value.length;
    isNewLine ||= type === "LineTerminatorSequence";
    if (INSIGNIFICANT.has(type)) continue;
    const last = current?.words.at(-1) ?? "";
    if (current?.closers.length === 0) {
      const lacksSemicolon = (isNewLine || last === "{}") && ENDS_VALUE.test(last) && WORD.test(value);
      if (value === ";" || value === "}" || lacksSemicolon || HEADER.test(current.words.join(" "))) current = undefined;
    }
    isNewLine = false;
    if (current === undefined && (value === ";" || value === "}")) {
      if (value === "}") current = outer.pop();
      continue;
    }
    if (current === undefined && outer.length === 0) all = [];
    if (current === undefined) all.push((current = { words: [], closers: [] }));
    if (end > offset) found ??= all.slice(0, all.indexOf(current) + 1);
    if (value === "{" && !BEFORE_VALUE.test(last) && !(last === "" && current.closers.length > 0)) {
      current.words.push("{}");
      outer.push(current);
      current = undefined;
    } else addWord(current, type, value);
  }
  return found ?? [];
}

/**
 * Appends a token to a statement, normalizing what formatters may change: quotes, trailing commas, and grouping
 * parentheses.
 */
function addWord({ words, closers }: Statement, type: string, value: string): void {
  const last = words.at(-1) ?? "";
  if (/^[([{]$/.test(value)) {
    const isGroup = value === "(" && (BEFORE_VALUE.test(last) || !ENDS_VALUE.test(last));
    closers.push(isGroup ? "" : ")]}"["([{".indexOf(value)]!);
    words.push(isGroup ? "" : value);
  } else if (/^[)\]}]$/.test(value)) {
    if (last === ",") words.pop();
    const closer = closers.pop();
    if (closer) words.push(closer);
  } else if (type === "StringLiteral" || type === "NoSubstitutionTemplate")
    words.push(`"${value.slice(1, -1).replace(/\\(["'`])/g, "$1")}"`);
  else if (value === ":") words.splice(-1, 1, last.replace(/^"(\w+)"$/, "$1"), value);
  else words.push(type === "NumericLiteral" ? String(Number(value.replaceAll("_", ""))) : value);
}
