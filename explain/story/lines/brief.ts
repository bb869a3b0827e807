/** A message or a record within a given length. */
import { withEnds, withShortLists } from "../../../sim/short-text.ts";
import { cutAround } from "../requests/exchanges.ts";
import { hasName } from "./line.ts";
import { WHOLE_MAX } from "./words.ts";

const UNSPACED_MAX = 64;
/** The beginning says what kind of message it is. */
const HEAD = 30;
/** A shorter part is kept, since the mark of its absence would save little. */
const GAP_MIN = 12;

/** `values` stay visible. A text that is too long first loses what an `earlier` one of its kind has too. */
export function brief(text: string, length: number, values: readonly string[], earlier?: string): string {
  if (length === WHOLE_MAX) return withEnds(withShortLists(text, length, values), length);
  const plain = plainOf(withShortLists(text, length, values), values);
  const isCut = plain.length > length && earlier !== undefined;
  return cutAround(isCut ? withoutSame(plain, plainOf(earlier, values), length, values) : plain, length, values);
}

/** The newest records of a long journal or file say the most about its state. The `values` stay visible too. */
export function latestOf(text: string, length: number, values: readonly string[]): string {
  const whole = length === WHOLE_MAX ? text : plainOf(withShortLists(text, length, values), values);
  if (whole.length <= length) return whole;
  const endOf = (kept: number): string => whole.slice(-kept).replace(/^\S{0,40} /, "");
  const earlier = values.filter((value) => hasName(whole, value) && !hasName(endOf(length), value));
  if (earlier.length === 0) return `${/^[[{]/.exec(whole)?.[0] ?? ""}… ${endOf(length)}`;
  return `${cutAround(whole.slice(0, -length / 2), length / 2, earlier).replace(/…$/, "")}… ${endOf(length / 2)}`;
}

/** Long ids are cut. Long JSON gets spaces at which its line can break. */
function plainOf(text: string, values: readonly string[]): string {
  const isLongId = (word: string): boolean => /[a-z].*\d.*[a-z].*\d|^\d+$/i.test(word) && !values.includes(word);
  // A time in microseconds has 16 digits, and differs from others in the last ones.
  const isTime = (word: string, at: number): boolean => /^\d{16}$/.test(word) && text[at - 1] !== ".";
  const short = text.replace(/[\w-]{16,}/g, (word, at) =>
    isLongId(word) && !isTime(word, at) ? `${word.slice(0, 8)}…` : word,
  );
  const isJson = /[[{]\\?"|\{\w+:/.test(short) && short.length > UNSPACED_MAX;
  return isJson ? short.replaceAll('\\"', '"').replace(/,(?="?[\w.-]+"?:|\{)|(?<=\]),(?=\[)/g, ", ") : short;
}

/** Takes out the longest unchanged parts, until the text fits. */
function withoutSame(text: string, earlier: string, length: number, values: readonly string[]): string {
  const fieldsOf = (each: string): string[] => each.split(/(?<=, | (?<!, ))/);
  const known = new Set(fieldsOf(earlier));
  const parts: { text: string; readonly isSame: boolean }[] = [];
  let at = 0;
  const fields = fieldsOf(text);
  const isNew = (field?: string): boolean =>
    field !== undefined && (!known.has(field) || values.some((value) => field.includes(value)));
  for (const [i, field] of fields.entries()) {
    // The field before a new one often says whose it is.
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
