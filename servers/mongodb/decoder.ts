/**
 * Decodes MongoDB's commands and replies. A transaction belongs to a session rather than to a connection, so the text
 * of each of its commands includes the transaction's id.
 */
import type { Advice } from "../kit/advice.ts";
import { HOUSEKEEPING } from "../kit/statement.ts";
import { at, type Document, dataOf, document, documentsIn, numberOf } from "./bson.ts";
import { mongodbStatement } from "./statement.ts";
import { commandText, replyText } from "./text.ts";
import { FAIL_NEXT, isMongodb, isOk, lengthOf, message, nameOf, parse } from "./wire.ts";
import { CONNECT } from "../postgres/decoder.ts";
import type { Decoder, Failure, Parser, Protocol, Request, Response } from "../kit/reader.ts";

export type TransactionStep = { readonly id: string; readonly step: "starts" | "in" | "commits" | "aborts" };

/** The suffix of the decoded text of a request that gets no reply. */
const UNACKNOWLEDGED = " (unacknowledged)";

/**
 * Matches the commands that drivers send on their own. They are shown without their contents, which keeps login
 * payloads out of traces.
 */
const DRIVER_COMMANDS = /^(?:hello|ismaster|saslStart|saslContinue|buildInfo|endSessions|ping)$/i;
/**
 * Maximum length of a command's text. It is below the limit in kit/reader.ts, so that a suffix such as the transaction
 * id is never cut off.
 */
const TEXT_MAX = 1_900;
const ERRORS: { readonly [code: number]: Response["error"] } = { 112: "conflict", 11000: "duplicate" };
const FAILURE: Failure = {
  request: message(document({ [FAIL_NEXT]: 1 })),
  isPrefix: true,
  reply: (received) => received,
};
const ADVICE: Advice = {
  anomalies: {
    any: "put the check into the filter of the update, or update the checked document in the same transaction.",
    duplicate: "add a unique index and handle its error 11000.",
    writeSkew:
      "in withTransaction, first update one common document, such as the parent. A transaction alone does not help.",
    repeatedEffect:
      "claim the document first, with the check in the filter of findOneAndUpdate, and go on only if it matched.",
    revival: "update without upsert.",
    lostUpdate: "change the document with one update ($inc, $push), or put the version that was read into its filter.",
  },
  conflict: "use withTransaction, which retries after a write conflict.",
  upsert: "an upsert",
};

export function mongodb(): Protocol {
  const waiting: Document[] = [];
  const request: Parser<Request> = (bytes) => {
    const length = lengthOf(bytes);
    if (length === undefined) return undefined;
    const { body, wantsReply } = parse(bytes.subarray(0, length));
    if (wantsReply) waiting.push(body);
    if (DRIVER_COMMANDS.test(nameOf(body)))
      return wantsReply ? { length, value: { text: CONNECT, statement: () => HOUSEKEEPING } } : { length };
    const text = commandText(body);
    const cut = text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX - 1)}…` : text;
    const facts = {
      statement: () => mongodbStatement(body),
      isUnacknowledged: !wantsReply,
      session: transactionOf(body),
    };
    return { length, value: { ...facts, text: cut + (wantsReply ? transactionText(body) : UNACKNOWLEDGED) } };
  };
  const response: Parser<Response> = (bytes) => {
    const length = lengthOf(bytes);
    if (length === undefined) return undefined;
    const command = waiting.shift() ?? document({});
    const { body } = parse(bytes.subarray(0, length));
    const name = nameOf(command);
    const failed = isOk(body) ? documentsIn(body.get("writeErrors"))[0] : body;
    const error = failed && (ERRORS[numberOf(failed.get("code"))] ?? "other");
    // MongoDB aborts a transaction at its first error, so an error ends it just as a commit or an abort does.
    const goesOn = error === undefined && name !== "commitTransaction" && name !== "abortTransaction";
    return {
      length,
      value: { text: replyText(name, body), error, isInTransaction: command.has("autocommit") && goesOn },
    };
  };
  return { name: "mongodb", request, response, failure: FAILURE, advice: ADVICE };
}

/**
 * Extracts the transaction's id and step from a request's decoded text. Returns undefined for a request outside a
 * transaction.
 */
export function transactionStepOf(request: string): TransactionStep | undefined {
  const [, step, id] = / \((starts|in) transaction ([\da-f]+\.\d+)\)$/.exec(request) ?? [];
  if (id === undefined) return undefined;
  if (request.startsWith("commitTransaction")) return { id, step: "commits" };
  return { id, step: request.startsWith("abortTransaction") ? "aborts" : (step as "starts" | "in") };
}

function transactionOf(command: Document): string | undefined {
  if (!command.has("autocommit")) return undefined;
  return `${dataOf(at(command, "lsid", "id")).toString("hex", 0, 3)}.${numberOf(command.get("txnNumber"))}`;
}

function transactionText(command: Document): string {
  const id = transactionOf(command);
  return id === undefined ? "" : ` (${command.has("startTransaction") ? "starts" : "in"} transaction ${id})`;
}

export const DECODER: Decoder = {
  open: (sent) => (isMongodb(sent) ? mongodb() : null),
  shown: {
    statement: (text) => {
      const [name = "", subject = ""] = text.split(" ", 2);
      return text === CONNECT ? HOUSEKEEPING : mongodbStatement(new Map([[name, subject]]));
    },
    values: /"(?:[^"\\]|\\.)*"?| \(\w+ transaction \S+$/g,
    // "ok" is the reply to a command that creates a collection or an index, which changes no documents.
    unchanged: /^(?:deleted 0|matched \d+, modified 0|no documents|ok)$/,
    oneWay: / \(unacknowledged\)$/,
    session: transactionStepOf,
  },
};
