/** The optional arguments of queues, and the comparison of a declaration with an earlier one. */
import { type Field, fieldIn, integerOf, SCALARS, type Table, textOf } from "../fields.ts";
import { failed, unsupported } from "./errors.ts";

export type QueueDefinition = {
  readonly queue: string;
  readonly durable: boolean;
  readonly exclusive: boolean;
  readonly autoDelete: boolean;
  readonly arguments: Table;
};

/** Returns why a value is invalid, in RabbitMQ's words. */
type Check = (field: Field) => string | undefined;
type QueueType = "classic" | "quorum";

const wrongType = (field: Field): string => `{unacceptable_type,${typeOf(field)}}`;
const integer: Check = (field) => (integerOf(field) === undefined ? wrongType(field) : undefined);
const count: Check = (field) =>
  integer(field) ?? (integerOf(field)! < 0 ? `{value_negative,${integerOf(field)}}` : undefined);
const positive: Check = (field) => (integerOf(field) === 0 ? "{value_zero,0}" : count(field));
const priority: Check = (field) =>
  count(field) ?? (integerOf(field)! > 255 ? `{max_value_exceeded,${integerOf(field)}}` : undefined);
const text: Check = (field) => (field.type === "S" ? undefined : wrongType(field));
const flag: Check = (field) => (field.type === "t" ? undefined : wrongType(field));
const oneOf =
  (error: string, ...values: readonly string[]): Check =>
  (field) =>
    text(field) ?? (values.includes(textOf(field)!) ? undefined : error);

/** With the only type of queue that accepts it, if there is one. RabbitMQ ignores the arguments that it does not know. */
const ARGUMENTS: { readonly [name: string]: readonly [Check, only?: QueueType | "stream"] } = {
  "x-expires": [positive],
  "x-message-ttl": [count],
  "x-dead-letter-exchange": [text],
  "x-dead-letter-routing-key": [text],
  "x-dead-letter-strategy": [oneOf("invalid_dlx_strategy", "at-most-once", "at-least-once"), "quorum"],
  "x-max-length": [count],
  "x-max-length-bytes": [count],
  "x-max-in-memory-length": [count],
  "x-max-in-memory-bytes": [count],
  "x-max-priority": [priority, "classic"],
  "x-overflow": [oneOf("invalid_overflow", "drop-head", "reject-publish", "reject-publish-dlx")],
  "x-queue-mode": [oneOf("invalid_queue_mode", "default", "lazy"), "classic"],
  "x-queue-version": [count, "classic"],
  "x-single-active-consumer": [flag],
  "x-delivery-limit": [integer, "quorum"],
  "x-quorum-initial-group-size": [positive, "quorum"],
  "x-max-age": [text, "stream"],
  "x-stream-max-segment-size-bytes": [count, "stream"],
  "x-queue-leader-locator": [text],
};

export function queueTypeOf(table: Table): string {
  return textOf(fieldIn(table, "x-queue-type")) ?? "classic";
}

/** Throws AmqpError. `subject` names the queue. */
export function requireValid(definition: QueueDefinition, subject: string): void {
  const table = definition.arguments;
  const type: string = queueTypeOf(table);
  if (type !== "classic" && type !== "quorum") throw unsupported(`the x-queue-type '${type}'`);
  const invalid = (name: string, more: string): Error => failed(`invalid arg '${name}' for ${subject}${more}`);
  for (const [name, [check, only]] of Object.entries(ARGUMENTS)) {
    const field = fieldIn(table, name);
    if (field === undefined) continue;
    if (check(field) !== undefined) throw invalid(name, `: ${check(field)}`);
    if (only !== undefined && only !== type) throw invalid(name, ` of queue type rabbit_${type}_queue`);
    if (name.startsWith("x-dead-letter") && textOf(field)!.length > 255)
      throw unsupported(`an ${name} above 255 bytes`);
  }
  if (fieldIn(table, "x-dead-letter-routing-key") && !fieldIn(table, "x-dead-letter-exchange"))
    throw invalid("x-dead-letter-routing-key", ": routing_key_but_no_dlx_defined");
  if (textOf(fieldIn(table, "x-dead-letter-strategy")) === "at-least-once")
    throw unsupported("the x-dead-letter-strategy 'at-least-once'");
  if (type === "classic") return;
  if (textOf(fieldIn(table, "x-overflow")) === "reject-publish-dlx")
    throw unsupported("the x-overflow 'reject-publish-dlx' of a quorum queue");
  const { autoDelete, exclusive, durable } = definition;
  const property = autoDelete ? "auto-delete" : exclusive ? "exclusive-owner" : durable ? null : "non-durable";
  if (property !== null) throw failed(`invalid property '${property}' for ${subject}`);
}

/** Throws AmqpError if the two differ. */
export function requireSame(subject: string, name: string, received: unknown, current: unknown): void {
  if (received !== current) throw inequivalent(subject, name, `'${received}'`, `'${current}'`);
}

/** Throws AmqpError if one of the named arguments differs. */
export function requireSameArguments(
  subject: string,
  { received, current }: { readonly received: Table; readonly current: Table },
  names: readonly string[] = Object.keys(ARGUMENTS),
): void {
  for (const name of names) {
    const [given, known] = [fieldIn(received, name), fieldIn(current, name)];
    if (given && known && shown(given) === shown(known)) continue;
    const describe = (field: Field | undefined): string => {
      if (field === undefined) return "none";
      return given?.type === known?.type
        ? `'${shown(field)}'`
        : `the value '${shown(field)}' of type '${typeOf(field)}'`;
    };
    if (given || known) throw inequivalent(subject, name, describe(given), describe(known));
  }
}

function inequivalent(subject: string, name: string, received: string, current: string): Error {
  return failed(`inequivalent arg '${name}' for ${subject}: received ${received} but current is ${current}`);
}

function shown(field: Field): string {
  return field.type === "t" ? String(field.value !== "\0") : String(integerOf(field) ?? field.value);
}

function typeOf({ type }: Field): string {
  return type === "F" ? "table" : type === "A" ? "array" : SCALARS[type][1];
}
