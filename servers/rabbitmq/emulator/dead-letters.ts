/** What becomes of a message that a queue gives up: its new route, and its history in the header x-death. */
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
import type { Message } from "./routing.ts";

export type Reason = "rejected" | "expired";

type Death = {
  readonly queue: string;
  readonly reason: Reason;
  readonly nowMs: number;
  readonly exchange: string;
  readonly routingKey: string | undefined;
};

export function deadLetterOf(message: Message, { queue, reason, nowMs, exchange, routingKey }: Death): Message {
  const { expiration, headers, ...properties } = message.properties;
  const texts = (values: object): Table => Object.entries(values).map(([name, value]) => [name, textField(value)]);
  const place = texts({ queue, reason, exchange: message.exchange });
  const deaths = deathsOf(message);
  const earlier = deaths.find((death) => textIn(death, "queue") === queue && textIn(death, "reason") === reason);
  const first: Table = [
    ...place,
    ["time", { type: "T", value: uint(Math.floor(nowMs / 1000), 8) }],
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
    exchange,
    routingKey: routingKey ?? message.routingKey,
    body: message.body,
    isDeadLetter: true,
    properties: {
      ...properties,
      headers: withFields(headers, [["x-death", { type: "A", value: history }], ...summaries]),
    },
  };
}

/** Whether the dead letter has been in that queue, and no client has rejected it since. RabbitMQ then drops it. */
export function isCycle(message: Message, queue: string): boolean {
  const last = deathsOf(message).find(
    (each) => textIn(each, "reason") === "rejected" || textIn(each, "queue") === queue,
  );
  return last !== undefined && textIn(last, "reason") !== "rejected";
}

/** The latest first. RabbitMQ 4 ignores the history in a message that a client has published. */
function deathsOf({ properties, isDeadLetter }: Message): Table[] {
  const field = isDeadLetter ? fieldIn(properties.headers, "x-death") : undefined;
  return field?.type === "A" ? field.value.flatMap((death) => (death.type === "F" ? [death.value] : [])) : [];
}

function textIn(table: Table, name: string): string | undefined {
  return textOf(fieldIn(table, name));
}
