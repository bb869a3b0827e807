/** Translates messages between clients and fauxqs, for the options and the characters that fauxqs does not support. */
import { createHash } from "node:crypto";
import type { Json } from "./sqs-checks.ts";

/**
 * The escape character in stored message bodies. The SQS emulator fauxqs rejects surrogate pairs, so each surrogate is
 * stored as this character followed by its code unit in hex.
 */
const ESCAPE = "\uF8FF";
const ESCAPED = /[\u{10000}-\u{10FFFF}\uF8FF]/gu;

const hashOf = (algorithm: string, text: string): string => createHash(algorithm).update(text).digest("hex");

/** Returns the body that a client sent, given the one that fauxqs stores. */
export function clientBody(stored: string): string {
  return stored.replace(/\uF8FF([\da-f]{4})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 16)));
}

export class Translator {
  /** For each message id, when the message was sent, and the system attributes that fauxqs does not store. */
  readonly #sent: Map<string, { readonly atMs: number; readonly attributes: Json }> = new Map();

  /**
   * Converts a message from a client into the form that the SQS emulator fauxqs stores. `attributes` are the queue's
   * attributes.
   */
  toStored(message: Json, attributes: Json): Json {
    const body = String(message.MessageBody);
    const units = (text: string): string[] => text.split("").map((unit) => ESCAPE + unit.charCodeAt(0).toString(16));
    const stored = { ...message, MessageBody: body.replace(ESCAPED, (text) => units(text).join("")) };
    const id =
      message.MessageDeduplicationId ?? (attributes.ContentBasedDeduplication === "true" && hashOf("sha256", body));
    if (!id || attributes.DeduplicationScope !== "messageGroup") return stored;
    // fauxqs deduplicates across the whole queue. To deduplicate per message group, prefix the id with the group and a
    // space, which neither can contain.
    return { ...stored, MessageDeduplicationId: `${message.MessageGroupId} ${id}` };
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
    const Body = clientBody(message.Body);
    return { ...message, Body, MD5OfBody: hashOf("md5", Body), Attributes };
  }
}
