/** Validates the optional arguments of queues, and compares a redeclaration with the existing declaration. */
import { type Field, fieldIn, integerOf, SCALARS, type Table, textOf } from "../fields.ts";
import { failed, unsupported } from "./errors.ts";

export type QueueDefinition = {
  readonly queue: string;
  readonly durable: boolean;
  readonly exclusive: boolean;
  readonly autoDelete: boolean;
  readonly arguments: Table;
};

/** The supported queue arguments. Each has its minimum value if it is a number, and "text" if it is a string. */
const ARGUMENTS: { readonly [name: string]: number | "text" } = {
  "x-expires": 1,
  "x-message-ttl": 0,
  "x-dead-letter-exchange": "text",
  "x-dead-letter-routing-key": "text",
};

/**
 * Matches the arguments of queues, exchanges and consumers that RabbitMQ supports but this broker refuses. As in
 * RabbitMQ, unknown arguments are ignored.
 */
const REFUSED =
  /^(?:x-max-.*|x-overflow|x-priority|x-single-active-consumer|x-delivery-limit|x-dead-letter-strategy|alternate-exchange)$/;

/** Throws AmqpError if the table has an argument that this broker does not support. */
export function requireSupported(table: Table): void {
  for (const [name] of table) if (REFUSED.test(name)) throw unsupported(`the argument ${name}`);
  const type = textOf(fieldIn(table, "x-queue-type")) ?? "classic";
  if (type !== "classic") throw unsupported(`the x-queue-type '${type}'`);
}

/** Throws AmqpError if a queue's argument has an invalid type or value. `subject` names the queue in the message. */
export function requireValid(table: Table, subject: string): void {
  const invalid = (name: string, reason: string): Error => failed(`invalid arg '${name}' for ${subject}: ${reason}`);
  for (const [name, least] of Object.entries(ARGUMENTS)) {
    const field = fieldIn(table, name);
    if (field === undefined) continue;
    if (least === "text") {
      if (field.type !== "S") throw failed(`invalid type '${typeOf(field)}' for arg '${name}' in ${subject}`);
      if (field.value.length > 255) throw unsupported(`an ${name} above 255 bytes`);
    } else {
      const value = integerOf(field);
      if (value === undefined) throw invalid(name, `"expected integer, got ${typeOf(field)}"`);
      if (value < least) throw invalid(name, `{value_${value < 0 ? "negative" : "zero"},${value}}`);
    }
  }
  if (fieldIn(table, "x-dead-letter-routing-key") && !fieldIn(table, "x-dead-letter-exchange"))
    throw invalid("x-dead-letter-routing-key", "routing_key_but_no_dlx_defined");
}

/** Throws AmqpError if a redeclaration's value (`received`) differs from the existing value (`current`). */
export function requireSame(subject: string, name: string, received: unknown, current: unknown): void {
  if (received !== current) throw inequivalent(subject, name, `'${received}'`, `'${current}'`);
}

/** Throws AmqpError if a redeclared queue's arguments differ from the existing ones. */
export function requireSameArguments(subject: string, received: Table, current: Table): void {
  for (const name of Object.keys(ARGUMENTS)) {
    const given = fieldIn(received, name);
    const known = fieldIn(current, name);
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
