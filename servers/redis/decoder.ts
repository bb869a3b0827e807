/** Describes the messages of Redis as "SET lock 1 PX 500" and "OK". */
import { messageText } from "../../runtime/text/message-text.ts";
import type { Advice } from "../kit/advice.ts";
import {
  type Decoder,
  type Parser,
  type Protocol,
  type Request,
  type Response,
  readable,
  type Scripts,
} from "../kit/reader.ts";
import { type RespLeaves, type RespValue, respAt } from "./resp.ts";
import { withScript } from "./scripts.ts";
import { redisStatement } from "./statement.ts";

/** Begins a message from the server that answers no command. */
export const PUSHED = "(pushed)";

/** Awaited for each channel of a subscription after its first. */
const FURTHER = "(further channel)";
const DEPTH_MAX = 32;
const ADVICE: Advice = {
  anomalies: {
    any: "change the key with one atomic command or a script, or under WATCH.",
    revival: "write the key only if it still exists (SET with XX), and do not save a value that has not changed.",
    repeatedEffect: "claim the key first (GETDEL, or SET with NX), and go on only if that succeeded.",
  },
  isKeyValue: true,
};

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
  /** The commands without a reply. */
  const awaited: string[] = [];
  /** Only then can a plain array be pushed. RESP3 has a type for that. */
  let isSubscribed = false;
  const request: Parser<Request> = (bytes) => {
    const found = respAt(bytes, 0, LEAVES, DEPTH_MAX);
    if (found === undefined) return undefined;
    const words = [found.value].flat().map(textOf);
    awaited.push(String(words[0]).toUpperCase());
    if (/^[PS]?SUBSCRIBE$/.test(awaited.at(-1)!)) awaited.push(...words.slice(2).map(() => FURTHER));
    const traced = (scripts: Scripts): string => {
      const [name = "", ...args] = withScript([withWords(bytes)].flat().map(textOf), words, scripts);
      return /^eval/i.test(name) ? [name.toUpperCase(), ...args].join(" ") : commandText([name, ...args]);
    };
    return { length: found.end, value: { text: commandText(words), traced, statement: () => redisStatement(words) } };
  };
  const response: Parser<Response> = (bytes) => {
    const found = respAt(bytes, 0, LEAVES, DEPTH_MAX);
    if (found === undefined) return undefined;
    const { value, end } = found;
    const isPush = bytes.toString("latin1", 0, 1) === ">";
    const isEvent = Array.isArray(value) && (isPush || isSubscribed || /SUBSCRIBE$/.test(awaited[0] ?? ""));
    const kind = isEvent ? String(value[0]).toUpperCase() : "";
    if (kind.endsWith("SUBSCRIBE")) isSubscribed = !isPush && value?.[2] !== "0";
    // A command for several channels is confirmed once for each.
    const isPushed = /MESSAGE$|SUBSCRIBE$|INVALIDATE/.test(kind) && kind !== awaited[0];
    if (awaited[0] === FURTHER && kind.endsWith("SUBSCRIBE")) awaited.shift();
    const traced = (): string => `${isPushed ? `${PUSHED} ` : ""}${textOf(withWords(bytes))}`;
    if (isPushed) return { length: end, value: { text: `${PUSHED} ${textOf(value)}`, traced, isPushed } };
    const name = awaited.shift();
    // One error answers for all channels.
    while (kind === "" && awaited[0] === FURTHER) awaited.shift();
    const isInTransaction = name === "MULTI" ? true : name === "EXEC" || name === "DISCARD" ? false : undefined;
    // A watched key has changed.
    const contended = name === "EXEC" && value === null && { isContended: true };
    return { length: end, value: { text: textOf(value), traced, isInTransaction, ...contended } };
  };
  return { name: "redis", request, response, advice: ADVICE };
}

/** The complete value at the start of `bytes`, with the words in its binary parts. */
function withWords(bytes: Buffer): RespValue<string> {
  return respAt(bytes, 0, { ...LEAVES, bulk: messageText }, DEPTH_MAX)!.value;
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

export const DECODER: Decoder = {
  open: (sent) => (isRedis(sent) ? redis() : null),
  shown: {
    statement: (text) => {
      const statement = redisStatement(text.split(" ", 1));
      // The results of a transaction are in the reply to EXEC.
      return statement.role === "housekeeping" ? statement : { ...statement, role: "data" };
    },
  },
};
