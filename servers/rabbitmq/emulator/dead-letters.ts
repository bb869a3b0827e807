/**
 * Dead-lettering: reroutes a message that its queue discards, and records the message's history in the header x-death.
 */
import {
  type Field,
  fieldIn,
  integerOf,
  longField,
  type Table,
  textField,
  textOf,
  uint,
  withFields,
} from "../fields.ts";
import { AmqpError, unsupported } from "./errors.ts";
import type { Queue } from "./queue.ts";
import type { Message } from "./routing.ts";

export type Reason = "rejected" | "expired" | "maxlen" | "delivery_limit";

/** Publishes a message to its queue's dead-letter exchange, or drops it if there is none. */
export function deadLetterOrDrop(message: Message, from: Queue, reason: Reason): void {
  const { vhost } = from;
  const hasExchange = from.text("x-dead-letter-exchange") !== undefined;
  vhost.broker.log(`${hasExchange ? "dead-letters" : "drops"} a message of ${from.name} (${reason})`, message.body);
  if (!hasExchange) return;
  const letter = deadLetterOf(message, from, reason);
  try {
    const outcomes = vhost.queuesFor(letter).map((queue) => isCycle(letter, queue.name) || queue.publish(letter));
    const mustArrive = from.text("x-dead-letter-strategy") === "at-least-once" && from.limits.overflow !== "drop-head";
    // RabbitMQ would keep an at-least-once dead letter that is unroutable or rejected, and retry every three minutes.
    // That is not emulated.
    if (mustArrive && (outcomes.length === 0 || outcomes.includes(false)))
      throw unsupported("an at-least-once dead letter that is unroutable or rejected");
  } catch (error) {
    if (!(error instanceof AmqpError)) throw error;
    vhost.broker.logError("drops a dead letter", error);
  }
}

function deadLetterOf(message: Message, from: Queue, reason: Reason): Message {
  const queue = from.name;
  const { expiration, headers, ...properties } = message.properties;
  const texts = (values: object): Table => Object.entries(values).map(([name, value]) => [name, textField(value)]);
  const place = texts({ queue, reason, exchange: message.exchange });
  const deaths = deathsOf(message);
  const earlier = deaths.find((death) => textIn(death, "queue") === queue && textIn(death, "reason") === reason);
  const first: Table = [
    ...place,
    ["time", { type: "T", value: uint(Math.floor(from.vhost.broker.nowMs() / 1000), 8) }],
    ["routing-keys", { type: "A", value: [textField(message.routingKey)] }],
    ...texts(expiration === undefined ? {} : { "original-expiration": expiration }),
  ];
  const latest = withFields(earlier ?? first, [["count", longField((integerOf(fieldIn(earlier, "count")) ?? 0) + 1)]]);
  const history = [latest, ...deaths.filter((death) => death !== earlier)].map(
    (value): Field => ({ type: "F", value }),
  );
  const summaries = (deaths.length === 0 ? ["first", "last"] : ["last"]).flatMap((which) =>
    place.map(([name, field]) => [`x-${which}-death-${name}`, field] as const),
  );
  return {
    exchange: from.text("x-dead-letter-exchange")!,
    routingKey: from.text("x-dead-letter-routing-key") ?? message.routingKey,
    body: message.body,
    isDeadLetter: true,
    properties: {
      ...properties,
      headers: withFields(headers, [["x-death", { type: "A", value: history }], ...summaries]),
    },
  };
}

/**
 * True if the dead letter has already been in `queue`, and no client has rejected it since. RabbitMQ drops such a
 * message.
 */
function isCycle(message: Message, queue: string): boolean {
  const last = deathsOf(message).find(
    (each) => textIn(each, "reason") === "rejected" || textIn(each, "queue") === queue,
  );
  return last !== undefined && textIn(last, "reason") !== "rejected";
}

/**
 * Returns a message's x-death entries, latest first. As in RabbitMQ 4, the entries in a message that a client has
 * published are ignored.
 */
function deathsOf({ properties, isDeadLetter }: Message): Table[] {
  const field = isDeadLetter ? fieldIn(properties.headers, "x-death") : undefined;
  return field?.type === "A" ? field.value.flatMap((death) => (death.type === "F" ? [death.value] : [])) : [];
}

function textIn(table: Table, name: string): string | undefined {
  return textOf(fieldIn(table, name));
}
