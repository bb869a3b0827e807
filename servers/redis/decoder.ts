/** Decodes Redis's protocol into texts such as "SET lock 1 PX 500" and "OK". */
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

/** The prefix of the decoded text of a server message that is not a reply to any command. */
export const PUSHED = "(pushed)";

/**
 * A placeholder in the list of awaited replies, for the confirmation of each channel after the first in a SUBSCRIBE.
 */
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
  /** The names of the commands that still await a reply. */
  const awaited: string[] = [];
  /**
   * True while a RESP2 connection is subscribed. Only then can a plain array be a pushed message; RESP3 has a separate
   * push type.
   */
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
    // A command with several channels gets one confirmation per channel. Only the first counts as its reply, and the
    // rest as pushed.
    const isPushed = /MESSAGE$|SUBSCRIBE$|INVALIDATE/.test(kind) && kind !== awaited[0];
    if (awaited[0] === FURTHER && kind.endsWith("SUBSCRIBE")) awaited.shift();
    const traced = (): string => `${isPushed ? `${PUSHED} ` : ""}${textOf(withWords(bytes))}`;
    if (isPushed) return { length: end, value: { text: `${PUSHED} ${textOf(value)}`, traced, isPushed } };
    const name = awaited.shift();
    // If a SUBSCRIBE fails, the single error is the reply for all of its channels.
    while (kind === "" && awaited[0] === FURTHER) awaited.shift();
    const isInTransaction = name === "MULTI" ? true : name === "EXEC" || name === "DISCARD" ? false : undefined;
    // A null reply to EXEC means that a watched key has changed.
    const contended = name === "EXEC" && value === null && { isContended: true };
    return { length: end, value: { text: textOf(value), traced, isInTransaction, ...contended } };
  };
  return { name: "redis", request, response, advice: ADVICE };
}

/**
 * Parses the complete RESP value at the start of `bytes`. Binary strings are shown by the readable words in them, not
 * only by their size.
 */
function withWords(bytes: Buffer): RespValue<string> {
  return respAt(bytes, 0, { ...LEAVES, bulk: messageText }, DEPTH_MAX)!.value;
}

function commandText([given = "", ...args]: readonly string[]): string {
  const name = given.toUpperCase();
  if (name === "AUTH" || name === "HELLO") return name;
  // Show a script's keys and arguments, which are more informative than its source or its hash.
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
      // Report MULTI and EXEC as data commands, because the reply to EXEC holds the transaction's results.
      return statement.role === "housekeeping" ? statement : { ...statement, role: "data" };
    },
  },
};
