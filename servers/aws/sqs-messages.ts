/** Translates messages between clients and fauxqs, for the options and the characters that fauxqs does not support. */
import { createHash } from "node:crypto";
import type { Json } from "./sqs-checks.ts";

/** The first character of a placeholder, which fauxqs stores in place of a body that it would wrongly reject. */
const MARK = "\uF8FF";
/** Matches a body that needs a placeholder: fauxqs rejects characters above U+FFFF, and the mark would be ambiguous. */
const NEEDS_PLACEHOLDER = /[\u{10000}-\u{10FFFF}\uF8FF]/u;
/** Matches a character that SQS rejects in a body. */
const INVALID_CHARACTER = /[^\t\n\r -\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/u;

const hashOf = (algorithm: string, text: string): string => createHash(algorithm).update(text).digest("hex");

export class Translator {
  /** For each message id, when the message was sent, and the system attributes that fauxqs does not store. */
  readonly #sent: Map<string, { readonly atMs: number; readonly attributes: Json }> = new Map();
  /** The bodies that have been replaced by placeholders. A placeholder contains the index of its body. */
  readonly #bodies: string[] = [];

  /**
   * Converts a message from a client into the form that the SQS emulator fauxqs stores. `attributes` are the queue's
   * attributes.
   */
  toStored(message: Json, attributes: Json): Json {
    const body = String(message.MessageBody);
    const stored = { ...message, MessageBody: this.storedBody(body) };
    const id =
      message.MessageDeduplicationId ?? (attributes.ContentBasedDeduplication === "true" && hashOf("sha256", body));
    if (!id) return stored;
    if (attributes.DeduplicationScope !== "messageGroup") return { ...stored, MessageDeduplicationId: id };
    // fauxqs deduplicates across the whole queue. To deduplicate per message group, prefix the id with the group and a
    // space, which neither can contain.
    return { ...stored, MessageDeduplicationId: `${message.MessageGroupId} ${id}` };
  }

  /** Returns the body that a client sent, given the one that fauxqs stores. */
  clientBody(stored: string): string {
    return stored.startsWith(MARK) ? (this.#bodies[Number.parseInt(stored.slice(1), 36)] ?? stored) : stored;
  }

  /** Records a message that fauxqs has accepted, and corrects its result in place. */
  onSent({ MessageBody, MessageGroupId, MessageSystemAttributes }: Json, result: Json, nowMs: number): void {
    const attributes = { MessageGroupId, AWSTraceHeader: MessageSystemAttributes?.AWSTraceHeader?.StringValue };
    if (!this.#sent.has(result.MessageId)) this.#sent.set(result.MessageId, { atMs: nowMs, attributes });
    result.MD5OfMessageBody = hashOf("md5", String(MessageBody));
  }

  /** Returns the time at which the message was sent, or NaN if the message was restored from a snapshot. */
  sentMs({ MessageId }: Json): number {
    return this.#sent.get(MessageId)?.atMs ?? Number.NaN;
  }

  /** Returns a message from fauxqs, in the form for the client whose request was `input`. */
  toReceived(message: Json, input: Json): Json {
    const asked = [input.AttributeNames ?? [], input.MessageSystemAttributeNames ?? []].flat();
    const added = Object.entries(this.#sent.get(message.MessageId)?.attributes ?? {}).filter(
      ([name, value]) => value !== undefined && (asked.includes(name) || asked.includes("All")),
    );
    const Attributes =
      added.length === 0 ? message.Attributes : { ...message.Attributes, ...Object.fromEntries(added) };
    if (Attributes?.MessageDeduplicationId)
      Attributes.MessageDeduplicationId = Attributes.MessageDeduplicationId.split(" ").at(-1);
    const Body = this.clientBody(message.Body);
    return { ...message, Body, MD5OfBody: hashOf("md5", Body), Attributes };
  }

  /**
   * Returns the body itself, or a placeholder. The placeholder is padded to the body's size in bytes, so that fauxqs
   * applies the size limits of messages and batches correctly.
   */
  storedBody(body: string): string {
    if (!NEEDS_PLACEHOLDER.test(body) || INVALID_CHARACTER.test(body)) return body;
    const index = this.#bodies.push(body) - 1;
    return MARK + index.toString(36).padEnd(Buffer.byteLength(body) - Buffer.byteLength(MARK));
  }
}
