/** What the text of a message says about the data that it uses. */
import type { Collection } from "../../checkers/states/state.ts";

const PLAIN_READ = /^SELECT\b(?!.*(?:\bFOR (?:NO KEY |KEY )?(?:UPDATE|SHARE)\b|\bLOCK IN\b|_lock\b))/i;
const NO_WRITE =
  /^(?:SELECT|BEGIN|START|COMMIT|ROLLBACK|H?M?GET|HGETALL|EXISTS|find|aggregate|count|distinct|getMore|(?:commit|abort)Transaction|read|stat|size|close)\b/i;

export function mentions(text: string, { name, word = name }: Collection): boolean {
  if (word.endsWith("/")) return text.includes(word);
  return new RegExp(`(?<!\\w)${word.replace(/\W/g, "\\$&")}(?![a-z_])`, "i").test(text);
}

/** An SQL query that takes no lock. */
export function isPlainRead(text: string): boolean {
  return PLAIN_READ.test(text);
}

export function mayWrite(text: string): boolean {
  return !NO_WRITE.test(text);
}
