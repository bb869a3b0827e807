/** A message of SQS, and the forms in which its sender and its receivers see it. */
import { createHash } from "node:crypto";
import type { HostRandom } from "../../sim/host.ts";
import { attributeBytes, type Json } from "./sqs-checks.ts";

export const ACCOUNT = "000000000000";

export type Message = {
  readonly id: string;
  readonly body: string;
  readonly attributes: Json;
  readonly group: string | undefined;
  readonly deduplicationId: string | undefined;
  readonly sequenceNumber: string | undefined;
  readonly traceHeader: string | undefined;
  readonly sentMs: number;
  /** For a dead letter, the ARN of the queue that it came from. */
  readonly sourceArn?: string | undefined;
  /** The time at which the message becomes visible to receivers: the end of its delay, or of its visibility timeout. */
  visibleMs: number;
  receiveCount: number;
  firstReceiveMs?: number | undefined;
  /** The receipt of the message's latest delivery from its current queue, if there has been such a delivery. */
  receipt?: Receipt | undefined;
};

/** One delivery of a message by ReceiveMessage, with the receipt handle that the consumer got for it. */
export type Receipt = { readonly message: Message; readonly handle: string; readonly atMs: number };

export const hashOf = (algorithm: string, data: string | Buffer): string =>
  createHash(algorithm).update(data).digest("hex");

/** Returns a random identifier in the form of a UUID. */
export function newId(random: HostRandom): string {
  const digits = Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, "0")).join("");
  return digits.replace(/(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-a$4-");
}

/** Returns the reply to SendMessage. `stored` is the queued message, or the original if this send was deduplicated. */
export function sentReply(input: Json, stored: Message): Json {
  return {
    MessageId: stored.id,
    MD5OfMessageBody: hashOf("md5", input.MessageBody),
    MD5OfMessageAttributes: digestOf(input.MessageAttributes ?? {}),
    MD5OfMessageSystemAttributes: digestOf(input.MessageSystemAttributes ?? {}),
    SequenceNumber: stored.sequenceNumber,
  };
}

/** Returns a message as ReceiveMessage does, with the attributes that `input` asks for. */
export function receivedForm({ message, handle }: Receipt, input: Json): Json {
  const asked = [input.AttributeNames ?? [], input.MessageSystemAttributeNames ?? []].flat();
  const system = Object.entries({
    SenderId: ACCOUNT,
    SentTimestamp: message.sentMs,
    ApproximateReceiveCount: message.receiveCount,
    ApproximateFirstReceiveTimestamp: message.firstReceiveMs,
    MessageGroupId: message.group,
    MessageDeduplicationId: message.deduplicationId,
    SequenceNumber: message.sequenceNumber,
    AWSTraceHeader: message.traceHeader,
    DeadLetterQueueSourceArn: message.sourceArn,
  }).filter(([name, value]) => value !== undefined && (asked.includes(name) || asked.includes("All")));
  const patterns: string[] = [input.MessageAttributeNames ?? []].flat().map(String);
  const own = Object.entries(message.attributes).filter(([name]) => patterns.some((each) => matches(each, name)));
  return {
    MessageId: message.id,
    ReceiptHandle: handle,
    MD5OfBody: hashOf("md5", message.body),
    Body: message.body,
    Attributes: unlessEmpty(Object.fromEntries(system.map(([name, value]) => [name, String(value)]))),
    MD5OfMessageAttributes: digestOf(Object.fromEntries(own)),
    MessageAttributes: unlessEmpty(Object.fromEntries(own)),
  };
}

/** Returns undefined for an empty list or map, because SQS omits such fields from its replies. */
export function unlessEmpty<T extends object>(items: T): T | undefined {
  return Object.keys(items).length === 0 ? undefined : items;
}

function matches(pattern: string, name: string): boolean {
  return ["All", "*", name].includes(pattern) || (pattern.endsWith(".*") && name.startsWith(pattern.slice(0, -2)));
}

/** Computes the MD5 digest of message attributes, in the encoding that SDKs verify. */
function digestOf(attributes: Json): string | undefined {
  const sized = (bytes: Buffer): Buffer[] => [Buffer.from(bytes.length.toString(16).padStart(8, "0"), "hex"), bytes];
  const parts = Object.keys(attributes)
    .sort()
    .flatMap((name) => {
      const type = String(attributes[name]?.DataType);
      const transport = Buffer.of(type.startsWith("Binary") ? 2 : 1);
      return [
        ...sized(Buffer.from(name)),
        ...sized(Buffer.from(type)),
        transport,
        ...sized(attributeBytes(attributes[name])),
      ];
    });
  return parts.length === 0 ? undefined : hashOf("md5", Buffer.concat(parts));
}
