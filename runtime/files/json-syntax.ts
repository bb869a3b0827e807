/**
 * Finds the line and the cause of a JSON syntax error. The message of JSON.parse lacks them in some versions of Node.
 */
import { quoted } from "../command/errors.ts";

export type JsonProblem = { readonly line: number; readonly column: number; readonly cause: string };

type Expected = "a value" | "a value or ]" | "a key" | "a key or }" | "a colon" | "a comma or a closing bracket";

const SPACE = /[ \t\n\r]*/y;
const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?(?![\w.+-])|(?:true|false|null)\b/y;
const STRING_PART = /[ !#-[\]-\uffff]+|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4}/y;
const WORD = /[\w.+-]+|./suy;
const CUT_OFF = "the text ends in the middle of the document. Is the file cut off?";

/**
 * Returns the first problem in `text`, or null for valid JSON that is nested at most `levelsMax` deep. With
 * `refusesRepeatedKeys`, a duplicate key in an object is a problem too, because JSON.parse would drop its first value.
 */
export function findJsonProblem(text: string, levelsMax: number, refusesRepeatedKeys = false): JsonProblem | null {
  const problem = (at: number, cause: string): JsonProblem => ({ ...positionOf(text, at), cause });
  const closers: string[] = [];
  /** The keys seen so far in the unclosed object at each nesting depth. */
  const keys: Set<string>[] = [];
  let expected: Expected = "a value";
  for (let at = endOf(SPACE, text, 0), previous = ""; ; at = endOf(SPACE, text, at)) {
    const character = text[at];
    const isAfterValue: boolean = expected === "a comma or a closing bracket";
    if (isAfterValue && closers.length === 0)
      return character === undefined ? null : problem(at, commentAt(text, at) ?? "more text follows the document.");
    if (character === undefined) return problem(text.trimEnd().length, previous === "" ? "it is empty." : CUT_OFF);
    const wantsValue: boolean = expected.startsWith("a value");
    let end = at + 1;
    if (character === closers.at(-1) && (isAfterValue || expected.endsWith(character))) {
      closers.pop();
      expected = "a comma or a closing bracket";
    } else if (character === "," && isAfterValue) expected = closers.at(-1) === "}" ? "a key" : "a value";
    else if (character === ":" && expected === "a colon") expected = "a value";
    else if ((character === "[" || character === "{") && wantsValue) {
      if (closers.push(character === "[" ? "]" : "}") > levelsMax)
        return problem(at, `lists and objects are nested more than ${levelsMax} levels deep.`);
      keys[closers.length] = new Set();
      expected = character === "[" ? "a value or ]" : "a key or }";
    } else if (character === '"' && (wantsValue || expected.startsWith("a key"))) {
      for (let next = endOf(STRING_PART, text, end); next > end; next = endOf(STRING_PART, text, end)) end = next;
      if (text[end] !== '"') return problem(end, stringCause(text, end));
      end++;
      if (refusesRepeatedKeys && !wantsValue) {
        const key = JSON.parse(text.slice(at, end)) as string;
        if (keys[closers.length]!.has(key)) return problem(at, `the key ${quoted(key)} is repeated; remove one.`);
        keys[closers.length]!.add(key);
      }
      expected = wantsValue ? "a comma or a closing bracket" : "a colon";
    } else if (wantsValue && (end = endOf(SCALAR, text, at)) > at) expected = "a comma or a closing bracket";
    else return problem(at, tokenCause(text, at, expected, previous));
    previous = character;
    at = end;
  }
}

/** Returns the line and column of an offset in `text`. Both count from 1. */
export function positionOf(text: string, offset: number): Omit<JsonProblem, "cause"> {
  const lines = text.slice(0, offset).split("\n");
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
}

/** Returns the offset of the field or item at `path` in valid JSON, or of its nearest ancestor if it is absent. */
export function offsetOf(text: string, path: readonly PropertyKey[]): number {
  const open: (string | number)[] = [];
  let offset = endOf(SPACE, text, 0);
  let previous = "";
  for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[\w.+-]+|\S/g)) {
    if (token === "]" || token === "}") open.pop();
    else if (["[", "{", ","].includes(previous)) {
      const last = open.pop();
      open.push(typeof last === "number" ? last + 1 : JSON.parse(token));
      if (open.every((key, i) => key === path[i])) offset = index;
    }
    if (token === "[" || token === "{") open.push(token === "[" ? -1 : "");
    previous = token;
  }
  return offset;
}

/** Returns the end offset of the sticky `pattern`'s match at offset `at`, or `at` if it does not match. */
function endOf(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.test(text) ? pattern.lastIndex : at;
}

function commentAt(text: string, at: number): string | null {
  return /^(\/[/*]|#)/.test(text.slice(at, at + 2)) ? "JSON has no comments." : null;
}

function stringCause(text: string, at: number): string {
  if (/^(\\(u[0-9a-fA-F]{0,3})?)?\n?$/.test(text.slice(at))) return CUT_OFF;
  if (text[at] === "\n") return "a string is not closed before the end of its line.";
  if (text[at] === "\\") return `${text.slice(at, at + 2)} is not a JSON escape; write a backslash as \\\\.`;
  return `a string contains the control character ${quoted(text[at])}; write it as an escape.`;
}

function tokenCause(text: string, at: number, expected: Expected, previous: string): string {
  const end = endOf(WORD, text, at);
  const word = text.slice(at, end);
  if (previous === "," && (word === "]" || word === "}")) return `JSON allows no comma before ${word}.`;
  const isPrefix =
    /^-?(\d+(\.\d*)?([eE][+-]?)?)?$/.test(word) || ["true", "false", "null"].some((w) => w.startsWith(word));
  if (end === text.length && isPrefix && expected.startsWith("a value")) return CUT_OFF;
  const hint = /^['“”‘’]$/.test(word) ? ' JSON quotes with ".' : "";
  return commentAt(text, at) ?? `expected ${expected}, found ${quoted(word)}.${hint}`;
}
