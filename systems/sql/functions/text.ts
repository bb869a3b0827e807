/** Operators and functions on text and bytea. The collation is C, so case conversion affects only ASCII letters. */
import { utf8Length } from "../../kit/text.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { bytesOfHex, hexOfBytes } from "../types/binary.ts";
import { castOf, type SqlType, sizeOfValue, TYPES, type Value } from "../types/index.ts";
import { lengthOfText, sliceText } from "../types/strings.ts";
import { checkSize, checkSteps, trim } from "../types/type.ts";
import { type Call, define, generic, missing, type Overload, STABLE, TAKES_NULL } from "./overload.ts";
import { likeOfRegex } from "./patterns.ts";

export function joined(parts: readonly string[], separator: string = ""): string {
  checkSize(parts.reduce((size, part) => size + part.length + separator.length, -separator.length));
  return parts.join(separator);
}

function lower(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/**
 * True if `text` matches the LIKE `pattern`. After a mismatch it backtracks only to the most recent %, which then
 * consumes one more character.
 */
function isLike(text: string, pattern: string): boolean {
  const widthAt = (index: number): number => (text.codePointAt(index)! > 0xffff ? 2 : 1);
  let at = 0;
  let next = 0;
  let retryAt = 0;
  let retryNext = -1;
  for (let steps = 0; at < text.length; steps++) {
    checkSteps("a LIKE pattern", steps);
    const symbol = pattern[next++];
    if (symbol === "\\" && next === pattern.length) {
      throw new SqlError("22025", "LIKE pattern must not end with escape character");
    }
    if (symbol === "%") [retryAt, retryNext] = [at, next];
    else if (symbol === "_") at += widthAt(at);
    else if ((symbol === "\\" ? pattern[next++] : symbol) === text[at]) at++;
    else if (retryNext < 0) return false;
    else [at, next] = [(retryAt += widthAt(retryAt)), retryNext];
  }
  return /^%*$/.test(pattern.slice(next));
}

/** Rewrites a LIKE pattern whose escape character is `mark` into one whose escape character is the backslash. */
function likeEscape(pattern: string, mark: string): string {
  if (lengthOfText(mark) > 1) throw new SqlError("22025", "invalid escape string");
  let isEscaped = false;
  return pattern.replace(/./gsu, (symbol) => {
    const wasEscaped = isEscaped;
    isEscaped = symbol === mark && !wasEscaped;
    return isEscaped ? "\\" : symbol === "\\" && !wasEscaped ? "\\\\" : symbol;
  });
}

function substring(text: string, start: number, count: number = Infinity): string {
  if (count < 0) throw new SqlError("22011", "negative substring length not allowed");
  return sliceText(text, Math.max(start - 1, 0), Math.max(start - 1 + count, 0));
}

function position(text: string, part: string): number {
  const at = text.indexOf(part);
  return at < 0 ? 0 : lengthOfText(text.slice(0, at)) + 1;
}

function repeat(text: string, count: number): string {
  checkSize(text.length * count);
  return text.repeat(Math.max(count, 0));
}

function padding(text: string, length: number, fill: string = " "): string {
  const needed = Math.max(length - lengthOfText(text), 0);
  return fill === "" ? "" : sliceText(repeat(fill, Math.ceil(needed / lengthOfText(fill))), 0, needed);
}

function split(text: string, separator: string): string[] {
  return separator === "" ? [text] : text.split(separator);
}

function splitPart(text: string, separator: string, field: number): string {
  if (field === 0) throw new SqlError("22023", "field position must not be zero");
  return split(text, separator).at(field > 0 ? field - 1 : field) ?? "";
}

function inHex(convert: (input: string) => string): (input: string, format: string) => string {
  return (input, format) => {
    if (lower(format) !== "hex") throw new UnsupportedError(`the encoding ${format}`);
    checkSize(input.length);
    return convert(input);
  };
}

function textsOf(types: readonly SqlType[], args: readonly Value[], zoneUs?: number): string[] {
  checkSize(sizeOfValue(args));
  return args.flatMap((value, index) => (value === null ? [] : [types[index]!.format(value, zoneUs)]));
}

function concatenation(types: readonly SqlType[]): Call {
  const casts = types.map((type) => castOf(type, TYPES.text, "explicit")!);
  return (args, { zoneUs }) => joined(args.map((value, index) => casts[index]!(value, zoneUs) as string));
}

export const TEXT: readonly Overload[] = [
  ...["text", "bpchar", "name"].flatMap((type) => [
    define("~~", `${type} text -> bool`, isLike),
    define("!~~", `${type} text -> bool`, (text, pattern) => !isLike(text, pattern)),
    define("~~*", `${type} text -> bool`, (text, pattern) => isLike(lower(text), lower(pattern))),
    define("!~~*", `${type} text -> bool`, (text, pattern) => !isLike(lower(text), lower(pattern))),
    define("~", `${type} text -> bool`, (text, pattern) => isLike(text, likeOfRegex(pattern))),
    define("!~", `${type} text -> bool`, (text, pattern) => !isLike(text, likeOfRegex(pattern))),
  ]),
  ...["text", "bytea"].flatMap((type) => [
    define("||", `${type} ${type} -> ${type}`, (a, b) => joined([a, b])),
    define("length", `${type} -> int4`, lengthOfText),
    define("position", `${type} ${type} -> int4`, position),
    define("substr substring", `${type} int4 -> ${type}`, substring),
    define("substr substring", `${type} int4 int4 -> ${type}`, substring),
  ]),
  ...["text -> text", "text text -> text", "bytea bytea -> bytea"].flatMap((signature) => [
    define("btrim", signature, (text, characters: string = " ") => trim(text, characters)),
    define("ltrim", signature, (text, characters: string = " ") => trim(text, characters, "start")),
    define("rtrim", signature, (text, characters: string = " ") => trim(text, characters, "end")),
  ]),
  ...["text int4 -> text", "text int4 text -> text"].flatMap((signature) => [
    define(
      "lpad",
      signature,
      (text, length, fill) => padding(text, length, fill) + substring(text, 1, Math.max(length, 0)),
    ),
    define(
      "rpad",
      signature,
      (text, length, fill) => substring(text, 1, Math.max(length, 0)) + padding(text, length, fill),
    ),
  ]),
  generic("||", "text anynonarray -> text", concatenation, STABLE),
  generic("||", "anynonarray text -> text", concatenation, STABLE),
  generic(
    "concat",
    "any... -> text",
    (types) =>
      (args, { zoneUs }) =>
        joined(textsOf(types, args, zoneUs)),
    { ...STABLE, ...TAKES_NULL },
  ),
  generic(
    "concat_ws",
    "text any... -> text",
    (types) =>
      (args, { zoneUs }) =>
        args[0] === null ? null : joined(textsOf(types, args, zoneUs).slice(1), args[0] as string),
    { ...STABLE, ...TAKES_NULL },
  ),
  define("like_escape", "text text -> text", likeEscape),
  define("lower", "text -> text", lower),
  define("upper", "text -> text", (text: string) => text.replace(/[a-z]+/g, (letters) => letters.toUpperCase())),
  define("char_length", "text -> int4", lengthOfText),
  define("octet_length", "text -> int4", utf8Length),
  define("octet_length", "bpchar -> int4", utf8Length),
  define("octet_length", "bytea -> int4", lengthOfText),
  define("strpos", "text text -> int4", position),
  define("starts_with", "text text -> bool", (text: string, start) => text.startsWith(start)),
  define("left", "text int4 -> text", (text, count) =>
    sliceText(text, 0, count < 0 ? lengthOfText(text) + count : count),
  ),
  define("right", "text int4 -> text", (text, count) =>
    sliceText(text, count < 0 ? -count : lengthOfText(text) - count),
  ),
  define("repeat", "text int4 -> text", repeat),
  define("replace", "text text text -> text", (text, from, to) => joined(split(text, from), to)),
  define("split_part", "text text int4 -> text", splitPart),
  define(
    "string_to_array",
    "text text -> _text",
    (text: string | null, separator: string | null) => {
      if (text === null) return null;
      return text === "" || separator === null ? [...text] : split(text, separator);
    },
    TAKES_NULL,
  ),
  define("encode", "bytea text -> text", inHex(hexOfBytes)),
  define("decode", "text text -> bytea", inHex(bytesOfHex)),
  missing("~~ !~~ like_escape", "bytea bytea"),
  missing("substring", "text text", "text text text"),
  missing("string_to_array", "text text text"),
  missing("length", "bytea name"),
].flat();
