/** Describes the messages of Redis as "SET lock 1 PX 500" and "OK". */
import { type Parser, type Protocol, readable } from "../kit/reader.ts";
import { type RespLeaves, type RespValue, respAt } from "./resp.ts";

/** Begins a message from the server that answers no command. */
export const PUSHED = "(pushed)";

const DEPTH_MAX = 32;

const LEAVES: RespLeaves<string> = {
  line: (type, text) => {
    if (!"+-:,#(".includes(type)) throw new RangeError("no length");
    return text;
  },
  bulk: readable,
};

export function isRedis(bytes: Buffer): boolean {
  return /^\*\d+\r\n\$/.test(bytes.toString("latin1", 0, 16));
}

export function redis(): Protocol {
  const request: Parser = (bytes) => {
    const found = respAt(bytes, 0, LEAVES, DEPTH_MAX);
    return found && { length: found.end, text: commandText([found.value].flat().map(textOf)) };
  };
  const response: Parser = (bytes) => {
    const found = respAt(bytes, 0, LEAVES, DEPTH_MAX);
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

function textOf(value: RespValue<string>): string {
  return Array.isArray(value) ? `[${value.map(textOf).join(", ")}]` : value === "" ? '""' : (value ?? "nil");
}
