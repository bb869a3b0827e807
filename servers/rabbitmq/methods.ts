/**
 * The methods and message properties of AMQP 0-9-1 with RabbitMQ's extensions, and a codec that is driven by their
 * tables.
 */
import { Cursor, encodeTable, sized, type Table, uint } from "./fields.ts";

type Types = {
  bit: boolean;
  u8: number;
  u16: number;
  u32: number;
  u64: number;
  short: string;
  long: string;
  /** A timestamp, kept as its eight raw bytes. */
  time: string;
  table: Table;
};

/**
 * The field names of each wire type. A name has the same type in every method. Reserved fields are named after their
 * type.
 */
const FIELDS = {
  bit: `active autoDelete durable exclusive global ifEmpty ifUnused immediate internal mandatory multiple noAck noLocal
    noWait passive redelivered requeue bit`,
  u8: "major minor deliveryMode priority",
  u16: "channelMax classId code heartbeat methodId prefetchCount u16",
  u32: "consumerCount frameMax messageCount prefetchSize",
  u64: "deliveryTag",
  short: `consumerTag destination exchange locale mechanism queue routingKey text type vhost short contentType
    contentEncoding correlationId replyTo expiration messageId userId appId clusterId`,
  long: "locales mechanisms response long",
  time: "timestamp",
  table: "arguments headers peer",
} as const;

/** For each AMQP method: its class id, its method id, and its fields in wire order. */
export const METHODS = {
  "connection.start": [10, 10, "major minor peer mechanisms locales"],
  "connection.start-ok": [10, 11, "peer mechanism response locale"],
  "connection.tune": [10, 30, "channelMax frameMax heartbeat"],
  "connection.tune-ok": [10, 31, "channelMax frameMax heartbeat"],
  "connection.open": [10, 40, "vhost short bit"],
  "connection.open-ok": [10, 41, "short"],
  "connection.close": [10, 50, "code text classId methodId"],
  "connection.close-ok": [10, 51, ""],
  "connection.update-secret": [10, 70, "long short"],
  "channel.open": [20, 10, "short"],
  "channel.open-ok": [20, 11, "long"],
  "channel.flow": [20, 20, "active"],
  "channel.close": [20, 40, "code text classId methodId"],
  "channel.close-ok": [20, 41, ""],
  "exchange.declare": [40, 10, "u16 exchange type passive durable autoDelete internal noWait arguments"],
  "exchange.declare-ok": [40, 11, ""],
  "exchange.delete": [40, 20, "u16 exchange ifUnused noWait"],
  "exchange.delete-ok": [40, 21, ""],
  "exchange.bind": [40, 30, "u16 destination exchange routingKey noWait arguments"],
  "exchange.unbind": [40, 40, "u16 destination exchange routingKey noWait arguments"],
  "queue.declare": [50, 10, "u16 queue passive durable exclusive autoDelete noWait arguments"],
  "queue.declare-ok": [50, 11, "queue messageCount consumerCount"],
  "queue.bind": [50, 20, "u16 queue exchange routingKey noWait arguments"],
  "queue.bind-ok": [50, 21, ""],
  "queue.purge": [50, 30, "u16 queue noWait"],
  "queue.purge-ok": [50, 31, "messageCount"],
  "queue.delete": [50, 40, "u16 queue ifUnused ifEmpty noWait"],
  "queue.delete-ok": [50, 41, "messageCount"],
  "queue.unbind": [50, 50, "u16 queue exchange routingKey arguments"],
  "queue.unbind-ok": [50, 51, ""],
  "basic.qos": [60, 10, "prefetchSize prefetchCount global"],
  "basic.qos-ok": [60, 11, ""],
  "basic.consume": [60, 20, "u16 queue consumerTag noLocal noAck exclusive noWait arguments"],
  "basic.consume-ok": [60, 21, "consumerTag"],
  "basic.cancel": [60, 30, "consumerTag noWait"],
  "basic.cancel-ok": [60, 31, "consumerTag"],
  "basic.publish": [60, 40, "u16 exchange routingKey mandatory immediate"],
  "basic.return": [60, 50, "code text exchange routingKey"],
  "basic.deliver": [60, 60, "consumerTag deliveryTag redelivered exchange routingKey"],
  "basic.get": [60, 70, "u16 queue noAck"],
  "basic.get-ok": [60, 71, "deliveryTag redelivered exchange routingKey messageCount"],
  "basic.get-empty": [60, 72, "short"],
  "basic.ack": [60, 80, "deliveryTag multiple"],
  "basic.reject": [60, 90, "deliveryTag requeue"],
  "basic.recover-async": [60, 100, "requeue"],
  "basic.recover": [60, 110, "requeue"],
  "basic.nack": [60, 120, "deliveryTag multiple requeue"],
  "confirm.select": [85, 10, "noWait"],
  "confirm.select-ok": [85, 11, ""],
  "tx.select": [90, 10, ""],
  "tx.commit": [90, 20, ""],
  "tx.rollback": [90, 30, ""],
} as const;

/** The message properties, in the order of their flag bits in a content header. */
export const PROPERTIES = `contentType contentEncoding headers deliveryMode priority correlationId replyTo expiration
  messageId timestamp type userId appId clusterId` as const;

type Words<Text> = Text extends `${infer Word} ${infer Rest}`
  ? Words<Word> | Words<Rest>
  : Exclude<Text extends `${infer Word}\n` ? Word : Text, "">;
type Fields = { readonly [Type in keyof Types as Words<(typeof FIELDS)[Type]>]: Types[Type] };

export type MethodName = keyof typeof METHODS;
/** A decoded AMQP method. Despite its type, it has only the fields that METHODS lists for its name. */
export type Method = Fields & { readonly name: MethodName };
/** The fields of a method to send. A missing field is encoded as zero, false or empty. */
export type Arguments = Partial<Fields>;
export type Properties = Pick<Arguments, Words<typeof PROPERTIES>>;
export type Content = { readonly properties: Properties; readonly body: string };

const BASIC_CLASS = 60;
const SIZES = { u8: 1, u16: 2, u32: 4, u64: 8, short: 1, long: 4, time: 8 };

export const namesIn = (text: string): (keyof Fields)[] => (text.match(/\w+/g) ?? []) as (keyof Fields)[];

export const TYPE_OF: ReadonlyMap<string, keyof Types> = new Map(
  Object.entries(FIELDS).flatMap(([type, names]) => namesIn(names).map((name) => [name, type as keyof Types])),
);
const NAME_OF = new Map(Object.entries(METHODS).map(([name, [a, b]]) => [`${a}.${b}`, name as MethodName]));

/** Decodes the payload of a method frame. Throws RangeError if it is malformed or the method is unknown. */
export function decodeMethod(payload: string): Method {
  const cursor = new Cursor(payload);
  const id = `${cursor.uint(2)}.${cursor.uint(2)}`;
  const name = NAME_OF.get(id);
  if (name === undefined) throw new RangeError(`the method ${id} is unknown`);
  return { name, ...read(cursor, namesIn(METHODS[name][2])) } as Method;
}

export function encodeMethod(name: MethodName, values: Arguments): string {
  const [classId, methodId, fields] = METHODS[name];
  return uint(classId, 2) + uint(methodId, 2) + write(values, namesIn(fields));
}

/** Decodes a content header into the body's size and the message properties. Throws RangeError if it is malformed. */
export function decodeHeader(payload: string): { readonly size: number; readonly properties: Properties } {
  const cursor = new Cursor(payload);
  if (cursor.uint(4) !== BASIC_CLASS << 16) throw new RangeError("a content header is not of the class basic");
  const size = cursor.uint(8);
  const flags = cursor.uint(2);
  const present = namesIn(PROPERTIES).filter((_, i) => flags & (0x8000 >> i));
  return { size, properties: read(cursor, present) };
}

export function encodeHeader({ properties, body }: Content): string {
  const isPresent = (name: keyof Fields): boolean => (properties as Arguments)[name] !== undefined;
  const all = namesIn(PROPERTIES);
  const flags = all.reduce((sum, name, i) => (isPresent(name) ? sum | (0x8000 >> i) : sum), 0);
  return uint(BASIC_CLASS << 16, 4) + uint(body.length, 8) + uint(flags, 2) + write(properties, all.filter(isPresent));
}

/** Reads the named fields in order. It relies on all bit fields of a method being adjacent and packed into one byte. */
function read(cursor: Cursor, names: readonly string[]): Arguments {
  let bits: number | undefined;
  const next = (type: keyof Types): Types[keyof Types] => {
    if (type === "table") return cursor.table();
    if (type === "time") return cursor.take(SIZES.time);
    if (type === "short" || type === "long") return cursor.sized(SIZES[type]);
    if (type !== "bit") return cursor.uint(SIZES[type]);
    bits = bits === undefined ? cursor.uint(1) : bits >> 1;
    return bits % 2 === 1;
  };
  const values = Object.fromEntries(names.map((name) => [name, next(TYPE_OF.get(name)!)]));
  if (!cursor.isAtEnd) throw new RangeError("a frame is longer than its fields");
  return values;
}

function write(values: Arguments, names: readonly (keyof Fields)[]): string {
  const bits = names.filter((name) => TYPE_OF.get(name) === "bit");
  const packed = bits.reduce((sum, name, i) => (values[name] ? sum | (1 << i) : sum), 0);
  const parts = names.map((name) => {
    const type = TYPE_OF.get(name)!;
    if (type === "bit") return name === bits[0] ? uint(packed, 1) : "";
    if (type === "table") return encodeTable((values[name] ?? []) as Table);
    if (type === "time") return values[name] as string;
    if (type === "short" || type === "long") return sized((values[name] ?? "") as string, SIZES[type]);
    return uint((values[name] ?? 0) as number, SIZES[type]);
  });
  return parts.join("");
}
