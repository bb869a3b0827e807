/** Exchanges, and the queues to which they route a message. */
import { type Field, fieldIn, integerOf, type Table, textOf } from "../fields.ts";
import type { Content } from "../methods.ts";

export type Message = Content & {
  readonly exchange: string;
  readonly routingKey: string;
  readonly isDeadLetter?: true;
};

export type ExchangeDefinition = {
  readonly exchange: string;
  readonly type: string;
  readonly durable: boolean;
  readonly autoDelete: boolean;
  readonly internal: boolean;
};

export type Binding = {
  readonly exchange: string;
  readonly queue: string;
  readonly routingKey: string;
  readonly arguments: Table;
};

export type Exchange = ExchangeDefinition & { readonly bindings: Map<string, Binding> };

/** By the type of exchange: whether a binding takes a message. */
export const MATCHERS: { readonly [type: string]: (binding: Binding, message: Message) => boolean } = {
  direct: (binding, message) => binding.routingKey === message.routingKey,
  fanout: () => true,
  topic: (binding, message) => matchesTopic(binding.routingKey, message.routingKey),
  headers: (binding, { properties }) => matchesHeaders(binding.arguments, properties.headers),
};

/** The names of the queues, each once. The default exchange gives the routing key, whether or not such a queue exists. */
export function route({ exchange, type, bindings }: Exchange, message: Message): Set<string> {
  if (exchange === "") return new Set([message.routingKey]);
  return new Set([...bindings.values()].flatMap((binding) => (MATCHERS[type]!(binding, message) ? binding.queue : [])));
}

/** `*` stands for one word, and `#` for any number. The time is at most the product of the two lengths. */
export function matchesTopic(pattern: string, key: string): boolean {
  const wordsOf = (text: string): string[] => (text === "" ? [] : text.split("."));
  const words = wordsOf(key);
  // Whether the parts so far can match the first i words.
  let matched = [true, ...words.map(() => false)];
  for (const part of wordsOf(pattern)) {
    const before = matched;
    const first = before.indexOf(true);
    if (first < 0) return false;
    matched = before.map((_, i) =>
      part === "#" ? i >= first : before[i - 1] === true && ["*", words[i - 1]].includes(part),
    );
  }
  return matched.at(-1)!;
}

function matchesHeaders(wanted: Table, headers: Table | undefined): boolean {
  const mode = textOf(fieldIn(wanted, "x-match")) ?? "all";
  const compared = wanted.filter(
    ([name]) => name !== "x-match" && (mode.endsWith("-with-x") || !name.startsWith("x-")),
  );
  const keyOf = (field: Field): string => JSON.stringify(integerOf(field) ?? field.value);
  const isMatch = ([name, field]: Table[number]): boolean => {
    const found = fieldIn(headers, name);
    return found !== undefined && (field.type === "V" || keyOf(field) === keyOf(found));
  };
  return mode.startsWith("any") ? compared.some(isMatch) : compared.every(isMatch);
}
