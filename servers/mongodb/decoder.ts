/** MongoDB's commands and replies. A transaction belongs to a session, not to a connection, so its commands name it. */
import { at, type Document, dataOf, numberOf } from "./bson.ts";
import { commandText, replyText } from "./text.ts";
import { lengthOf, nameOf, parse } from "./wire.ts";
import { CONNECT } from "../postgres/decoder.ts";
import type { Parser, Protocol } from "../kit/reader.ts";

export type TransactionStep = { readonly id: string; readonly step: "starts" | "in" | "commits" | "aborts" };

/** Ends the text of a request that gets no reply. */
export const UNACKNOWLEDGED = " (unacknowledged)";

/** What drivers send by themselves. The payload of a login is not for a trace. */
const OF_DRIVER = /^(?:hello|ismaster|saslStart|saslContinue|buildInfo|endSessions|ping)$/i;
/** The reader's own limit must not cut off what follows the command. */
const TEXT_MAX = 1_900;

export function mongodb(): Protocol {
  const waiting: string[] = [];
  const request: Parser = (bytes) => {
    const length = lengthOf(bytes);
    if (length === undefined) return undefined;
    const { body, wantsReply } = parse(bytes.subarray(0, length));
    if (wantsReply) waiting.push(nameOf(body));
    if (OF_DRIVER.test(nameOf(body))) return wantsReply ? { length, text: CONNECT } : { length };
    const text = commandText(body);
    const cut = text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX - 1)}…` : text;
    return { length, text: cut + (wantsReply ? transactionText(body) : UNACKNOWLEDGED) };
  };
  const response: Parser = (bytes) => {
    const length = lengthOf(bytes);
    if (length === undefined) return undefined;
    return { length, text: replyText(waiting.shift() ?? "", parse(bytes.subarray(0, length)).body) };
  };
  return { name: "mongodb", request, response };
}

/** Undefined for the text of a request outside of a transaction. */
export function transactionStepOf(request: string): TransactionStep | undefined {
  const [, step, id] = / \((starts|in) transaction ([\da-f]+\.\d+)\)$/.exec(request) ?? [];
  if (id === undefined) return undefined;
  if (request.startsWith("commitTransaction")) return { id, step: "commits" };
  return { id, step: request.startsWith("abortTransaction") ? "aborts" : (step as "starts" | "in") };
}

function transactionText(command: Document): string {
  if (!command.has("autocommit")) return "";
  const id = `${dataOf(at(command, "lsid", "id")).toString("hex", 0, 3)}.${numberOf(command.get("txnNumber"))}`;
  return ` (${command.has("startTransaction") ? "starts" : "in"} transaction ${id})`;
}
