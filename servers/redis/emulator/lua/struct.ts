/** Implements Redis's Lua library `struct` as on a little-endian 64-bit machine. Alignment ("!") is not supported. */
import { type NumberFormat, packNumber, unpackNumber } from "./binary.ts";
import { type Library, LuaError, type LuaValue, numberAt, stringAt } from "./values.ts";

type Field = NumberFormat & { readonly letter: string; readonly order: (bytes: string) => string };

const SIZES: { readonly [letter: string]: number } = {
  b: 1,
  B: 1,
  h: 2,
  H: 2,
  i: 4,
  I: 4,
  l: 8,
  L: 8,
  T: 8,
  f: 4,
  d: 8,
  x: 1,
  c: 1,
  s: 0,
};

export const STRUCT: Library = {
  pack,
  unpack,
  size: (...args) => {
    const fields = fieldsOf("size", args);
    if (fields.some(({ size }) => size === 0))
      throw new LuaError("bad argument #1 to 'size' (options 'c0' - 's' have undefined sizes)");
    return [fields.reduce((sum, { size }) => sum + size, 0)];
  },
};

function fieldsOf(name: string, args: readonly LuaValue[]): Field[] {
  const fields: Field[] = [];
  let isBigEndian = false;
  for (const [option] of stringAt(name, args, 0).matchAll(/[iIc]\d+|[^ ]/g)) {
    const letter = option[0]!;
    if (letter === "<" || letter === ">") {
      isBigEndian = letter === ">";
      continue;
    }
    const size = option.length > 1 ? Number(option.slice(1)) : SIZES[letter];
    if (size === undefined) throw new LuaError(`bad argument #1 to '${name}' (invalid format option '${letter}')`);
    const kind = /[fd]/.test(letter) ? "float" : /[a-z]/.test(letter) ? "signed" : "unsigned";
    fields.push({ letter, kind, size, order: isBigEndian ? String : (bytes) => [...bytes].reverse().join("") });
  }
  return fields;
}

function pack(...args: LuaValue[]): LuaValue[] {
  let index = 1;
  const parts = fieldsOf("pack", args).map((field) => {
    const { letter, size, order } = field;
    if (letter === "x") return "\0";
    if (letter !== "c" && letter !== "s") return order(packNumber(numberAt("pack", args, index++), field));
    const text = stringAt("pack", args, index++);
    if (text.length < size) throw new LuaError(`bad argument #${index + 1} to 'pack' (string too short)`);
    return letter === "s" ? `${text}\0` : text.slice(0, size || Infinity);
  });
  return [parts.join("")];
}

function unpack(...args: LuaValue[]): LuaValue[] {
  const data = stringAt("unpack", args, 1);
  let at = args.length > 2 ? numberAt("unpack", args, 2) - 1 : 0;
  const take = (count: number): string => {
    if (at + count > data.length) throw new LuaError("bad argument #2 to 'unpack' (data string too short)");
    at += count;
    return data.slice(at - count, at);
  };
  const values: LuaValue[] = [];
  for (const { letter, kind, size, order } of fieldsOf("unpack", args)) {
    if (letter === "x") take(1);
    else if (letter === "c") {
      const length = size || values.pop();
      if (typeof length !== "number") throw new LuaError("format 'c0' needs a previous size");
      values.push(take(length));
    } else if (letter === "s") {
      const end = data.indexOf("\0", at);
      if (end < 0) throw new LuaError("unfinished string in data");
      values.push(take(end + 1 - at).slice(0, -1));
    } else values.push(unpackNumber(order(take(size)), kind));
  }
  return [...values, at + 1];
}
