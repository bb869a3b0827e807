/** RESP2 and RESP3 as "SET lock 1 PX 500" and "OK". */
import { type Parser, type Protocol, readable } from "./reader.ts";

/** Begins a message from the server that answers no command. */
export const PUSHED = "(pushed)";

type Value = string | Value[];

const DEPTH_MAX = 32;

export function isRedis(bytes: Buffer): boolean {
  return /^\*\d+\r\n\$/.test(bytes.toString("latin1", 0, 16));
}

export function redis(): Protocol {
  const request: Parser = (bytes) => {
    const found = valueAt(bytes, 0, 0);
    return found && { length: found.end, text: commandText([found.value].flat().map(textOf)) };
  };
  const response: Parser = (bytes) => {
    const found = valueAt(bytes, 0, 0);
    if (found === undefined) return undefined;
    const { value, end } = found;
    const isPushed = Array.isArray(value) && /^p?message$/.test(String(value[0]));
    return { length: end, text: `${isPushed ? `${PUSHED} ` : ""}${textOf(value)}` };
  };
  return { name: "redis", request, response };
}

function commandText([given = "", ...args]: readonly string[]): string {
  const name = given.toUpperCase();
  if (name === "AUTH" || name === "HELLO") return name;
  // The keys and arguments of a script say more than its text or its hash.
  return [name, ...(/^EVAL/.test(name) ? ["<script>", ...args.slice(2)] : args)].join(" ");
}

function textOf(value: Value): string {
  return Array.isArray(value) ? `[${value.map(textOf).join(", ")}]` : value === "" ? '""' : value;
}

function valueAt(
  bytes: Buffer,
  at: number,
  depth: number,
): { readonly value: Value; readonly end: number } | undefined {
  const lineEnd = bytes.indexOf("\r\n", at);
  if (lineEnd < 0) return undefined;
  const type = bytes.toString("latin1", at, at + 1);
  const line = bytes.toString("utf8", at + 1, lineEnd);
  let end = lineEnd + 2;
  if (type === "_" || (line === "-1" && "$*".includes(type))) return { value: "nil", end };
  if ("+-:,#(".includes(type)) return { value: line, end };
  if (!/^\d+$/.test(line) || depth > DEPTH_MAX) throw new RangeError("no length");
  const count = Number(line);
  if ("$=!".includes(type))
    return end + count + 2 > bytes.length
      ? undefined
      : { value: readable(bytes.subarray(end, end + count)), end: end + count + 2 };
  const items: Value[] = [];
  while (items.length < (type === "%" ? 2 * count : count)) {
    const item = valueAt(bytes, end, depth + 1);
    if (item === undefined) return undefined;
    items.push(item.value);
    end = item.end;
  }
  return { value: items, end };
}
