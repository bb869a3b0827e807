/** Shortens the text of a message or record to a given length. */
import { withEnds, withShortLists } from "../../../sim/short-text.ts";
import { hasName } from "./line.ts";
import { pruned } from "./prune.ts";
import { cutAround, WHOLE_MAX } from "./words.ts";

const UNSPACED_MAX = 64;
/** Number of leading characters that are always kept, because they show the kind of message. */
const HEAD = 30;
/** Minimum length of a part that is replaced by an ellipsis. Eliding less would save little. */
const GAP_MIN = 12;

/**
 * Shortens `text` to about `length` characters, keeping `values` visible. Parts shared with `earlier`, a previous text
 * of the same kind, are elided first.
 */
export function brief(text: string, length: number, values: readonly string[], earlier?: string): string {
  if (length === WHOLE_MAX) return withEnds(withShortLists(text, length, values), length);
  const plain = plainOf(withShortLists(text, length, values), values);
  const short = pruned(plain, length, values);
  const isCut = short.length > length && earlier !== undefined;
  return cutAround(isCut ? withoutSame(short, plainOf(earlier, values), length, values) : short, length, values);
}

/**
 * Shortens a journal or file to its end, because the newest records say the most about its state. `values` also stay
 * visible.
 */
export function latestOf(text: string, length: number, values: readonly string[]): string {
  const whole =
    length === WHOLE_MAX ? text : pruned(plainOf(withShortLists(text, length, values), values), length, values);
  if (whole.length <= length) return whole;
  const endOf = (kept: number): string => whole.slice(-kept).replace(/^\S{0,40} /, "");
  const earlier = values.filter((value) => hasName(whole, value) && !hasName(endOf(length), value));
  if (earlier.length === 0) return `${/^[[{]/.exec(whole)?.[0] ?? ""}… ${endOf(length)}`;
  return `${cutAround(whole.slice(0, -length / 2), length / 2, earlier).replace(/…$/, "")}… ${endOf(length / 2)}`;
}

/** Truncates long ids, and adds spaces to long JSON so that the line can wrap. */
function plainOf(text: string, values: readonly string[]): string {
  const isLongId = (word: string): boolean => /[a-z].*\d.*[a-z].*\d|^\d+$/i.test(word) && !values.includes(word);
  // Keep timestamps whole: a time in microseconds has 16 digits, and only the last digits distinguish it.
  const isTime = (word: string, at: number): boolean => /^\d{16}$/.test(word) && text[at - 1] !== ".";
  const short = text.replace(/[\w-]{16,}/g, (word, at) =>
    isLongId(word) && !isTime(word, at) ? `${word.slice(0, 8)}…` : word,
  );
  const isJson = /[[{]\\?"|\{\w+:/.test(short) && short.length > UNSPACED_MAX;
  return isJson ? short.replaceAll('\\"', '"').replace(/,(?="?[\w.-]+"?:|\{)|(?<=\]),(?=\[)/g, ", ") : short;
}

/** Elides the longest parts that `text` shares with `earlier`, until it fits in `length`. */
function withoutSame(text: string, earlier: string, length: number, values: readonly string[]): string {
  const fieldsOf = (each: string): string[] => each.split(/(?<=, | (?<!, ))/);
  const known = new Set(fieldsOf(earlier));
  const parts: { text: string; readonly isSame: boolean }[] = [];
  let at = 0;
  const fields = fieldsOf(text);
  const isNew = (field?: string): boolean =>
    field !== undefined && (!known.has(field) || values.some((value) => field.includes(value)));
  for (const [i, field] of fields.entries()) {
    // Keep the field before a changed field too, because it often identifies what changed.
    const isSame = at >= HEAD && !isNew(field) && !isNew(fields[i + 1]);
    if (parts.at(-1)?.isSame === isSame) parts.at(-1)!.text += field;
    else parts.push({ text: field, isSame });
    at += field.length;
  }
  if (parts.length <= 2) return text;
  for (const part of parts.filter(({ isSame }) => isSame).sort((x, y) => y.text.length - x.text.length)) {
    if (at <= length || part.text.length < GAP_MIN) break;
    at -= part.text.length - 2;
    part.text = "… ";
  }
  return parts.map((part) => part.text).join("");
}
