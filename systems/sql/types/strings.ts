/** The SQL text types, bytea and uuid. */
import {
  arrayOfBytes,
  type Bytes,
  bytesOfArray,
  bytesOfText,
  compareBytes,
  textOfBytes,
} from "../../kit/byte-string.ts";
import { compareText, utf8Length } from "../../kit/text.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { bytesOfHex, hexOfBytes, textOfWire, viewOf, wireOfText } from "./binary.ts";
import { type Definition, defineType, invalidInput, type SqlType, trim, unchanged } from "./type.ts";

const NAME_BYTES_MAX = 63;

/**
 * Encodes a text as an order-preserving key: its UTF-8 bytes and a terminating zero byte, which a SQL text never
 * contains.
 */
export function textKey(value: string): Bytes {
  return bytesOfText(value) + "\0";
}

/** Returns the length of a text in Unicode code points. */
export function lengthOfText(value: string): number {
  let length = 0;
  for (let at = 0; at < value.length; at += value.codePointAt(at)! > 0xffff ? 2 : 1) length++;
  return length;
}

/** Like `String.prototype.slice`, but counts Unicode code points. `start` and `end` must not be negative. */
export function sliceText(value: string, start: number, end: number = Infinity): string {
  const offsetOf = (position: number): number => {
    let at = 0;
    for (let i = 0; i < position && at < value.length; i++) at += value.codePointAt(at)! > 0xffff ? 2 : 1;
    return at;
  };
  return value.slice(offsetOf(start), offsetOf(end));
}

export function withoutPadding(value: string): string {
  return value.endsWith(" ") ? trim(value, " ", "end") : value;
}

export const TEXT_LIKE: Omit<Definition<string>, "name" | "oid" | "arrayOid"> = {
  category: "S",
  parse: unchanged,
  format: unchanged,
  decode: textOfWire,
  encode: wireOfText,
  compare: compareText,
  key: textKey,
  store: bytesOfText,
  load: textOfBytes,
};

export const text: SqlType = defineType({ ...TEXT_LIKE, name: "text", oid: 25, arrayOid: 1009, isPreferred: true });

export const varchar: SqlType = defineType({
  ...TEXT_LIKE,
  name: "varchar",
  displayName: "character varying",
  oid: 1043,
  arrayOid: 1015,
});

export const bpchar: SqlType = defineType<string>({
  ...TEXT_LIKE,
  name: "bpchar",
  displayName: "character",
  oid: 1042,
  arrayOid: 1014,
  compare: (a, b) => compareText(withoutPadding(a), withoutPadding(b)),
  key: (value) => textKey(withoutPadding(value)),
});

export const name: SqlType = defineType<string>({
  ...TEXT_LIKE,
  name: "name",
  oid: 19,
  arrayOid: 1003,
  length: NAME_BYTES_MAX + 1,
  parse(input) {
    let count = NAME_BYTES_MAX;
    while (utf8Length(sliceText(input, 0, count)) > NAME_BYTES_MAX) count--;
    return sliceText(input, 0, count);
  },
});

function parseChar(input: string): string {
  if (input.charCodeAt(0) > 127 || /^\\\d{3}$/.test(input)) throw new UnsupportedError('"char" values outside ASCII');
  return input.slice(0, 1);
}

/** Postgres's one-byte type "char", which the system catalogues use. */
export const char: SqlType = defineType<string>({
  ...TEXT_LIKE,
  name: "char",
  displayName: '"char"',
  oid: 18,
  arrayOid: 1002,
  length: 1,
  category: "Z",
  parse: parseChar,
  decode: (bytes) => parseChar(String.fromCharCode(viewOf(bytes, 1).getUint8(0)).replace("\0", "")),
  encode: (value) => Uint8Array.of(value.charCodeAt(0)),
});

/** The type of a quoted literal, of NULL and of a parameter, until the context determines its real type. */
export const unknown: SqlType = defineType({
  ...TEXT_LIKE,
  name: "unknown",
  oid: 705,
  arrayOid: 0,
  length: -2,
  category: "X",
});

/** The type void, which functions such as pg_sleep return. Its only value is the empty string. */
export const voidType: SqlType = defineType({
  ...TEXT_LIKE,
  name: "void",
  oid: 2278,
  arrayOid: 0,
  length: 4,
  category: "P",
  isComparable: false,
  parse: () => "",
});

/** Reads bytea's "escape" format. */
function bytesOfEscapes(input: string): Bytes {
  return bytesOfText(input).replace(/\\(\\|[0-3][0-7]{2})?/g, (_, escaped: string | undefined) => {
    if (escaped === undefined) throw new SqlError("22P02", "invalid input syntax for type bytea");
    return escaped === "\\" ? escaped : String.fromCharCode(Number.parseInt(escaped, 8));
  });
}

export const bytea: SqlType = defineType<Bytes>({
  name: "bytea",
  oid: 17,
  arrayOid: 1001,
  category: "U",
  decode: bytesOfArray,
  encode: arrayOfBytes,
  compare: compareBytes,
  store: unchanged,
  load: unchanged,
  parse: (input) => (input.startsWith("\\x") ? bytesOfHex(input.slice(2)) : bytesOfEscapes(input)),
  format: (value) => "\\x" + hexOfBytes(value),
  key: (value) => value.replaceAll("\0", "\0\xff") + "\0\x01",
});

function uuidOfHex(hex: string): string {
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function bytesOfUuid(value: string): Bytes {
  return bytesOfHex(value.replaceAll("-", ""));
}

export const uuid: SqlType = defineType<string>({
  name: "uuid",
  oid: 2950,
  arrayOid: 2951,
  length: 16,
  category: "U",
  format: unchanged,
  compare: compareBytes,
  key: bytesOfUuid,
  store: unchanged,
  load: unchanged,
  parse(input) {
    const bare = input.replace(/^\{(.*)\}$/, "$1");
    if (!/^([0-9a-f]{4}-?){7}[0-9a-f]{4}$/i.test(bare)) throw invalidInput("uuid", input);
    return uuidOfHex(bare.replaceAll("-", "").toLowerCase());
  },
  decode(bytes) {
    viewOf(bytes, 16);
    return uuidOfHex(hexOfBytes(bytesOfArray(bytes)));
  },
  encode: (value) => arrayOfBytes(bytesOfUuid(value)),
});
