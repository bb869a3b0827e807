/**
 * Supports the few regular expressions that catalogue queries use: literal text with `.` and `.*`, optionally in one
 * group and with anchors.
 */
import { UnsupportedError } from "../errors.ts";

/**
 * Converts a regular expression to a LIKE pattern that matches the same strings. Throws UnsupportedError if the
 * expression is too complex for that.
 */
export function likeOfRegex(pattern: string): string {
  const refuse = (): never => {
    throw new UnsupportedError("regular expressions");
  };
  const all: string[] = pattern.match(/\.\*|\\.|./gsu) ?? [];
  const start = all[0] === "^" ? "" : "%";
  const end = all.at(-1) === "$" ? "" : "%";
  const tokens = all.slice(start === "" ? 1 : 0, end === "" ? -1 : undefined);
  const inner = tokens[0] === "(" && tokens.at(-1) === ")" ? tokens.slice(1, -1) : tokens;
  const parts = inner.map((token) => {
    if (token[0] === ".") return token === "." ? "_" : "%";
    if (/^\\[ -/:-@[-`{-~]$/.test(token)) return token;
    return /[\\^$|?*+()[\]{}]/.test(token) ? refuse() : token.replace(/[%_]/, "\\$&");
  });
  return start + parts.join("") + end;
}
