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
  /** The argument `alternate-exchange`, which gets the messages that match no binding. */
  readonly alternate?: Field;
};

export type Binding = {
  readonly exchange: string;
  readonly queue: string;
  readonly routingKey: string;
  readonly arguments: Table;
};

export type Exchange = ExchangeDefinition & { readonly bindings: Map<string, Binding> };

/** For each type of exchange, the predicate that decides whether a binding matches a message. */
export const MATCHERS: { readonly [type: string]: (binding: Binding, message: Message) => boolean } = {
  direct: (binding, message) => binding.routingKey === message.routingKey,
  fanout: () => true,
  topic: (binding, message) => matchesTopic(binding.routingKey, message.routingKey),
  headers: (binding, { properties }) => matchesHeaders(binding.arguments, properties.headers),
};

/**
 * Returns the names of the queues to which an exchange routes a message. The default exchange returns the routing key,
 * even if no such queue exists.
 */
export function route({ exchange, type, bindings }: Exchange, message: Message): Set<string> {
  if (exchange === "") return new Set([message.routingKey]);
  return new Set([...bindings.values()].flatMap((binding) => (MATCHERS[type]!(binding, message) ? binding.queue : [])));
}

/**
 * True if a routing key matches a topic pattern, in which `*` matches one word and `#` any number. It takes time
 * proportional to the product of the two lengths.
 */
export function matchesTopic(pattern: string, key: string): boolean {
  const wordsOf = (text: string): string[] => (text === "" ? [] : text.split("."));
  const words = wordsOf(key);
  // `matched[i]` is true if the pattern's parts so far can match the first i words of the key.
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
