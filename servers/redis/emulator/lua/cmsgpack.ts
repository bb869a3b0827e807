/**
 * Implements `cmsgpack.pack` and `cmsgpack.unpack` for Lua scripts
 * (https://github.com/msgpack/msgpack/blob/master/spec.md). Existing MessagePack packages do not fit, because here
 * strings are bytes, and the types bin and ext do not exist.
 */
import { type NumberFormat, packNumber, unpackNumber } from "./binary.ts";
import { itemsOf, type Library, LuaError, type LuaValue, sequenceOf, stringAt } from "./values.ts";

/** Tables nested deeper than this are packed as nil. */
const DEPTH_MAX = 16;

/**
 * The MessagePack encodings of one type's value or length. A number below `fixedCount` is added to the tag `fixed`. A
 * larger one follows the tag `first + i`, in `sizes[i]` bytes.
 */
type Family = { readonly fixed: number; readonly fixedCount: number; readonly first: number; readonly sizes: number[] };

const FAMILIES = {
  unsigned: { fixed: 0x00, fixedCount: 128, first: 0xcc, sizes: [1, 2, 4, 8] },
  signed: { fixed: 0xe0, fixedCount: 32, first: 0xd0, sizes: [1, 2, 4, 8] },
  float: { fixed: 0, fixedCount: 0, first: 0xca, sizes: [4, 8] },
  string: { fixed: 0xa0, fixedCount: 32, first: 0xd9, sizes: [1, 2, 4] },
  array: { fixed: 0x90, fixedCount: 16, first: 0xdc, sizes: [2, 4] },
  map: { fixed: 0x80, fixedCount: 16, first: 0xde, sizes: [2, 4] },
} satisfies { [type: string]: Family };
type Type = keyof typeof FAMILIES;

const kindOf = (type: string): NumberFormat["kind"] => (type === "signed" || type === "float" ? type : "unsigned");

export const CMSGPACK: Library = {
  pack: (...values) => [values.map((value) => pack(value, 0)).join("")],
  unpack: (...args) => {
    let rest = stringAt("unpack", args, 0);
    const take = (count: number): string => {
      if (count > rest.length) throw new LuaError("Missing bytes in input.");
      const bytes = rest.slice(0, count);
      rest = rest.slice(count);
      return bytes;
    };
    const values: LuaValue[] = [];
    while (rest !== "") values.push(unpack(take));
    return values;
  },
};

/** Encodes a number or a length with its type tag, in the shortest form that preserves it. */
function packHead(type: Type, value: number): string {
  const { fixed, fixedCount, first, sizes } = FAMILIES[type];
  const offset = type === "signed" ? value + fixedCount : value;
  if (offset >= 0 && offset < fixedCount) return String.fromCharCode(fixed + offset);
  const kind = kindOf(type);
  const forms = sizes.map((size, i) => String.fromCharCode(first + i) + packNumber(value, { kind, size }));
  return forms.find((form) => unpackNumber(form.slice(1), kind) === value) ?? forms.at(-1)!;
}

function pack(value: LuaValue, depth: number): string {
  if (typeof value === "boolean") return value ? "\xc3" : "\xc2";
  if (typeof value === "string") return packHead("string", value.length) + value;
  if (typeof value === "number") {
    const isInteger = Number.isInteger(value) && Math.abs(value) < 2 ** 63;
    return packHead(isInteger ? (value < 0 ? "signed" : "unsigned") : "float", value);
  }
  if (!(value instanceof Map) || depth === DEPTH_MAX) return "\xc0";
  const items = itemsOf(value);
  const isArray = items.length === value.size;
  const parts = (isArray ? items : [...value].flat()).map((item) => pack(item, depth + 1));
  return packHead(isArray ? "array" : "map", value.size) + parts.join("");
}

function unpackHead(tag: number, take: (count: number) => string): [type: string, value: number] {
  for (const [type, { fixed, fixedCount, first, sizes }] of Object.entries(FAMILIES)) {
    if (tag >= fixed && tag < fixed + fixedCount) return [type, tag - fixed - (type === "signed" ? fixedCount : 0)];
    const size = sizes[tag - first];
    if (size !== undefined) return [type, unpackNumber(take(size), kindOf(type))];
  }
  throw new LuaError("Bad data format in input.");
}

function unpack(take: (count: number) => string): LuaValue {
  const tag = take(1).charCodeAt(0);
  if (tag === 0xc0) return null;
  if (tag === 0xc2 || tag === 0xc3) return tag === 0xc3;
  const [type, value] = unpackHead(tag, take);
  if (type === "string") return take(value);
  if (type === "array") return sequenceOf(Array.from({ length: value }, () => unpack(take)));
  if (type === "map") return new Map(Array.from({ length: value }, () => [unpack(take), unpack(take)]));
  return value;
}
