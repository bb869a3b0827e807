/** SQL array types. Only one-dimensional arrays whose first index is 1 are supported. */
import { ByteWriter } from "../../kit/bytes.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { malformedBinary, viewOf } from "./binary.ts";
import { defineType, type SqlType, trim, type Value } from "./type.ts";

const SPACE = " \t\n\r\v\f";

function otherShape(): UnsupportedError {
  return new UnsupportedError("arrays with several dimensions or explicit bounds");
}

/** Splits an array literal such as `{a,"b c",NULL}` into the unquoted texts of its elements, with null for NULL. */
function splitLiteral(input: string): (string | null)[] {
  const text = trim(input);
  if (/^(\[|\{\s*\{)/.test(text)) throw otherShape();
  if (/^\{[ \t-\r]*\}$/.test(text)) return [];
  const malformed = (): SqlError => new SqlError("22P02", `malformed array literal: "${input}"`);
  if (text[0] !== "{") throw malformed();
  const items: (string | null)[] = [];
  let at = 0;
  const skipSpace = (): void => {
    while (at < text.length && SPACE.includes(text[at]!)) at++;
  };
  do {
    at++;
    skipSpace();
    const isQuoted = text[at] === '"';
    const start = isQuoted ? ++at : at;
    let end = start;
    while (at < text.length && !(isQuoted ? '"' : '",{}').includes(text[at]!)) {
      const character = text[at]!;
      at += character === "\\" ? 2 : 1;
      if (isQuoted || !SPACE.includes(character)) end = at;
    }
    if (isQuoted) at++;
    else if (end === start) throw malformed();
    const item = text.slice(start, end);
    items.push(!isQuoted && /^null$/i.test(item) ? null : item.replace(/\\(.)/gs, "$1"));
    skipSpace();
  } while (text[at] === ",");
  if (text.slice(at) !== "}") throw malformed();
  return items;
}

function quoted(text: string): string {
  return /^(null)?$|[ \t-\r"\\{},]/i.test(text) ? `"${text.replace(/["\\]/g, "\\$&")}"` : text;
}

function decodeArray(bytes: Uint8Array, element: SqlType): Value[] {
  let at = 0;
  const take = (length: number): Uint8Array => {
    if (length < 0 || at + length > bytes.length) throw malformedBinary();
    return bytes.subarray(at, (at += length));
  };
  const int = (): number => viewOf(take(4), 4).getInt32(0);
  const dimensions = int();
  // Skip the flag that says whether the array contains a null.
  int();
  const oid = int();
  if (oid !== element.oid) throw new SqlError("42804", "binary data has the wrong array element type");
  const [count, first] = dimensions === 0 ? [0, 1] : [int(), int()];
  if (dimensions < 0 || count < 0) throw malformedBinary();
  if (dimensions > 1 || first !== 1) throw otherShape();
  const values: Value[] = [];
  while (values.length < count) {
    const length = int();
    values.push(length === -1 ? null : element.decode(take(length)));
  }
  if (at < bytes.length) throw malformedBinary();
  return values;
}

function encodeArray(values: readonly Value[], element: SqlType): Uint8Array {
  const writer = new ByteWriter();
  const header =
    values.length === 0 ? [0, 0, element.oid] : [1, Number(values.includes(null)), element.oid, values.length, 1];
  for (const field of header) writer.u32(field);
  for (const value of values) {
    const bytes = value === null ? null : element.encode(value);
    writer.u32(bytes?.length ?? 0xffff_ffff);
    if (bytes !== null) writer.raw(bytes);
  }
  return writer.finish();
}

export function defineArray(element: SqlType): SqlType {
  return defineType<readonly Value[]>({
    name: `_${element.name}`,
    displayName: `${element.displayName}[]`,
    oid: element.arrayOid,
    arrayOid: 0,
    category: "A",
    element,
    isComparable: element.isComparable,
    parse: (text, zoneUs) => splitLiteral(text).map((item) => (item === null ? null : element.parse(item, zoneUs))),
    format: (values, zoneUs) =>
      `{${values.map((value) => (value === null ? "NULL" : quoted(element.format(value, zoneUs)))).join(",")}}`,
    decode: (bytes) => decodeArray(bytes, element),
    encode: (values) => encodeArray(values, element),
    compare(a, b) {
      for (let i = 0; i < a.length && i < b.length; i++) {
        const x = a[i]!;
        const y = b[i]!;
        const order = x === null || y === null ? Number(x === null) - Number(y === null) : element.compare(x, y);
        if (order !== 0) return order;
      }
      return a.length - b.length;
    },
    key: (values) => values.map((value) => (value === null ? "\x02" : "\x01" + element.key(value))).join("") + "\0",
  });
}
