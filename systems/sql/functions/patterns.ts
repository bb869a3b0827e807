/** The regular expressions that catalogue queries use: text with `.` and `.*`, in at most one group, with optional anchors. */
import { UnsupportedError } from "../errors.ts";

/** The LIKE pattern that matches the same texts. */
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
