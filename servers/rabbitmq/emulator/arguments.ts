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

const wrongType = (field: Field): string => `{unacceptable_type,${typeOf(field)}}`;
const integer: Check = (field) => (integerOf(field) === undefined ? wrongType(field) : undefined);
const count: Check = (field) =>
  integer(field) ?? (integerOf(field)! < 0 ? `{value_negative,${integerOf(field)}}` : undefined);
const positive: Check = (field) => (integerOf(field) === 0 ? "{value_zero,0}" : count(field));
const text: Check = (field) => (field.type === "S" ? undefined : wrongType(field));
const mode: Check = (field) =>
  text(field) ?? (["default", "lazy"].includes(textOf(field)!) ? undefined : "invalid_queue_mode");

/** With the only type of queue that accepts it, if there is one. */
const ARGUMENTS: { readonly [name: string]: readonly [Check, only?: "classic" | "quorum"] } = {
  "x-expires": [positive],
  "x-message-ttl": [count],
  "x-dead-letter-exchange": [text],
  "x-dead-letter-routing-key": [text],
  "x-queue-mode": [mode, "classic"],
  "x-delivery-limit": [integer, "quorum"],
};

/** The arguments of queues, exchanges and consumers that only RabbitMQ has. Like RabbitMQ, the broker ignores others. */
const REFUSED =
  /^(?:x-max-.*|x-overflow|x-priority|x-single-active-consumer|x-dead-letter-strategy|alternate-exchange)$/;

/** Throws AmqpError. */
export function requireSupported(table: Table): void {
  for (const [name] of table) if (REFUSED.test(name)) throw unsupported(`the argument ${name}`);
}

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
  if (type === "classic") return;
  const { autoDelete, exclusive, durable } = definition;
  const property = autoDelete ? "auto-delete" : exclusive ? "exclusive-owner" : durable ? null : "non-durable";
  if (property !== null) throw failed(`invalid property '${property}' for ${subject}`);
}

/** Throws AmqpError if the two differ. */
export function requireSame(subject: string, name: string, received: unknown, current: unknown): void {
  if (received !== current) throw inequivalent(subject, name, `'${received}'`, `'${current}'`);
}

/** Throws AmqpError if one of a queue's arguments differs. */
export function requireSameArguments(subject: string, received: Table, current: Table): void {
  for (const name of Object.keys(ARGUMENTS)) {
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
  return String(integerOf(field) ?? field.value);
}

function typeOf({ type }: Field): string {
  return type === "F" ? "table" : type === "A" ? "array" : SCALARS[type][1];
}
