/** Decodes AMQP 0-9-1 methods into texts such as "publish to jobs: j7" and "ack tag 3 from jobs: j7". */
import { messageText } from "../../runtime/text/message-text.ts";
import type { Decoder, Parser, Protocol, Request, Response } from "../kit/reader.ts";
import { ALL, HOUSEKEEPING, type Statement, UNKNOWN } from "../kit/statement.ts";
import { PUSHED } from "../redis/decoder.ts";
import { decoded } from "./fields.ts";
import { FRAME, frameAt, PROTOCOL_HEADER } from "./frames.ts";
import { decodeHeader, decodeMethod, type Method } from "./methods.ts";

/** An AMQP method, with its channel and the beginning of its message body. */
type Command = {
  readonly channel: ChannelState;
  readonly method: Method;
  readonly body: string;
  readonly isPersistent: boolean;
};

type ChannelState = {
  readonly id: number;
  /** The queue name of each consumer, by consumer tag. */
  readonly consumers: Map<string, string>;
  /** The description (queue and body) of each unacknowledged delivery, by delivery tag. */
  readonly deliveries: Map<number, string>;
  /** The number of messages published since publisher confirms were enabled, or null if they are not. */
  published: number | null;
  isClosing: boolean;
};

const BODY_BYTES_MAX = 1_000;
/** The delivery mode of a message that a durable queue keeps over a restart. */
const PERSISTENT = 2;
const WITH_CONTENT = /^basic\.(?:publish|deliver|return|get-ok)$/;
const ONE_WAY = /^(?:publish|ack|nack|reject|recover-async|\S+(?:tune|close|cancel)-ok)\b| \((?:no-wait|ignored)\)$/;
const DRIVER_COMMANDS = /^(?:AMQP|connection\.|channel\.|confirm\.|qos|\w+\.declare)/;

export function isAmqp(bytes: Buffer): boolean {
  return bytes.toString("latin1", 0, PROTOCOL_HEADER.length) === PROTOCOL_HEADER;
}

function amqp(): Protocol {
  const channels = new Map<number, ChannelState>();
  const channelOf = (id: number): ChannelState => {
    if (!channels.has(id))
      channels.set(id, { id, consumers: new Map(), deliveries: new Map(), published: null, isClosing: false });
    return channels.get(id)!;
  };
  /** The requests that still await a reply. Seedbed's broker replies in order. */
  const awaited: Command[] = [];
  const commands = parserOf(channelOf, (command): Request => {
    const { channel, method } = command;
    const isIgnored = (channel.isClosing || channelOf(0).isClosing) && !/\.close/.test(method.name);
    const text = requestText(command) + (isIgnored ? " (ignored)" : method.noWait ? " (no-wait)" : "");
    if (method.name === "channel.close-ok" || method.name === "channel.open") channels.delete(channel.id);
    if (!ONE_WAY.test(text)) awaited.push(command);
    return { text, statement: () => statementOf(text), isUnacknowledged: ONE_WAY.test(text) };
  });
  const request: Parser<Request> = (bytes) =>
    isAmqp(bytes)
      ? { length: PROTOCOL_HEADER.length, value: { text: "AMQP 0-9-1", statement: () => HOUSEKEEPING } }
      : commands(bytes);
  const response = parserOf(channelOf, (command): Response => {
    const { channel, method } = command;
    const isError = method.name.endsWith(".close");
    const isReply = isError || /-ok$|-empty$|\.tune$/.test(method.name);
    // An error from the broker serves as the reply to any pending request except a close.
    const isAnswered = ({ channel: { id }, method: { name } }: Command): boolean =>
      isError ? !name.endsWith(".close") && [0, id].includes(channel.id) : id === channel.id;
    const at = isReply ? awaited.findIndex(isAnswered) : -1;
    const text = responseText(command, at < 0 ? undefined : awaited.splice(at, 1)[0]!.method);
    channel.isClosing ||= isError;
    const isPushed = at < 0 && method.name !== "connection.start";
    return { text: isPushed ? `${PUSHED} ${text}` : text, isPushed, error: isError ? "other" : undefined };
  });
  return { name: "rabbitmq", request, response };
}

/**
 * Returns a parser for one direction of a connection. It reassembles methods per channel, because the frames of
 * different channels may interleave.
 */
function parserOf<T>(channelOf: (id: number) => ChannelState, describe: (command: Command) => T): Parser<T> {
  const partial = new Map<
    number,
    { readonly method: Method; body: string; missing: number; mode?: number | undefined }
  >();
  return (bytes) => {
    const frame = frameAt(bytes);
    if (frame === undefined || frame.type === FRAME.heartbeat) return frame;
    const { type, channel, payload, length } = frame;
    if (type === FRAME.method) partial.set(channel, { method: decodeMethod(payload), body: "", missing: 0 });
    const part = partial.get(channel);
    if (part === undefined) throw new RangeError("content follows no method");
    if (type === FRAME.header) {
      const { size, properties } = decodeHeader(payload);
      Object.assign(part, { missing: size, mode: properties.deliveryMode });
    }
    if (type === FRAME.body) {
      part.body += payload.slice(0, BODY_BYTES_MAX - part.body.length);
      part.missing -= payload.length;
    }
    if (type === FRAME.method ? WITH_CONTENT.test(part.method.name) : part.missing > 0)
      return { length, value: "part" };
    partial.delete(channel);
    const body = messageText(Buffer.from(part.body, "latin1"));
    return {
      length,
      value: describe({
        channel: channelOf(channel),
        method: part.method,
        body,
        isPersistent: part.mode === PERSISTENT,
      }),
    };
  };
}

function requestText({ channel, method, body, isPersistent }: Command): string {
  const { name, deliveryTag, multiple, requeue } = method;
  const verb = name.replace(/^basic\.(?!cancel-ok)/, "");
  if (name === "confirm.select") channel.published ??= 0;
  if (name === "basic.publish")
    return `publish ${channel.published === null ? "" : `${++channel.published} `}to ${routeOf(method)}${isPersistent ? "" : " (not persistent)"}: ${body}`;
  if (name === "basic.qos") return `qos ${method.prefetchCount}`;
  if (name === "basic.cancel")
    return `cancel the consumer of ${channel.consumers.get(method.consumerTag) ?? "no queue"}`;
  if (deliveryTag === undefined) {
    const to = [method.queue ?? method.destination, method.exchange].flatMap((each) => each || []).join(" to ");
    return decoded(
      [verb, to, method.routingKey && `with key ${method.routingKey}`, flagsText(method)].filter(Boolean).join(" "),
    );
  }
  const delivery = channel.deliveries.get(deliveryTag) ?? "(no such delivery is open on this channel)";
  for (const tag of multiple ? channel.deliveries.keys() : [deliveryTag])
    if (tag <= deliveryTag || deliveryTag === 0) channel.deliveries.delete(tag);
  const tags =
    multiple && deliveryTag === 0 ? "all tags" : `${multiple ? "tags up to" : "tag"} ${deliveryTag} ${delivery}`;
  return `${verb} ${requeue ? "and requeue " : ""}${tags}`;
}

/** Returns the type and the flags of a declaration, such as "(direct, not durable)". Empty for other methods. */
function flagsText({ name, type, passive, durable, exclusive, autoDelete }: Method): string {
  if (!name.endsWith(".declare")) return "";
  const flags = [type, durable ? "durable" : "not durable", exclusive && "exclusive", autoDelete && "auto-delete"];
  return `(${passive ? "passive" : flags.filter(Boolean).join(", ")})`;
}

function lostAtRestart(requests: readonly string[]): string {
  const declared = requests.map((text) => /^(exchange|queue)\.declare (\S+) \((?!passive)(.*)\)$/.exec(text) ?? []);
  const latest = new Map(declared.map(([, kind, name, flags]) => [`the ${kind} ${name}`, flags]));
  const lost = [...latest].flatMap(([object, flags]) => (flags?.includes("not durable") ? object : []));
  if (lost.length === 0) return "";
  return `${lost.join(", ")} and ${lost.length === 1 ? "its bindings, because it is" : "their bindings, because they are"} not durable`;
}

function responseText({ channel, method, body }: Command, request: Method | undefined): string {
  const { name, deliveryTag, consumerTag } = method;
  const queue = request?.queue === undefined ? channel.consumers.get(consumerTag) : decoded(request.queue);
  if (name.endsWith(".close")) return `ERROR ${method.code} closes the ${name.split(".")[0]}: ${decoded(method.text)}`;
  if (name === "basic.consume-ok") channel.consumers.set(consumerTag, queue ?? "");
  if (name === "basic.cancel") return `cancel the consumer of ${queue}`;
  if (name === "basic.return") return `return the unroutable message to ${routeOf(method)}: ${body}`;
  const publishes = `${method.multiple ? "publishes up to" : "publish"} ${deliveryTag}`;
  if (name === "basic.ack") return `confirm ${publishes}`;
  if (name === "basic.nack") return `reject ${publishes}`;
  if (name === "basic.get-empty") return "nil";
  if (deliveryTag === undefined)
    return method.messageCount === undefined ? "ok" : `ok, ${method.messageCount} messages`;
  const delivery = `from ${queue ?? decoded(method.routingKey)}: ${body}`;
  channel.deliveries.set(deliveryTag, delivery);
  return `${method.redelivered ? "redeliver" : "deliver"} tag ${deliveryTag} ${delivery}`;
}

function routeOf({ exchange, routingKey }: Method): string {
  return decoded(exchange && routingKey ? `${exchange} with key ${routingKey}` : exchange || routingKey);
}

/**
 * Classifies a request by its text. The effects of a data request are unknown, because only the broker knows which
 * queues it reaches.
 */
function statementOf(request: string): Statement {
  return DRIVER_COMMANDS.test(request)
    ? HOUSEKEEPING
    : { ...UNKNOWN, writes: /^(?:publish|\w+\.bind)/.test(request) ? [ALL] : [] };
}

export const DECODER: Decoder = {
  open: (sent) => (isAmqp(sent) ? amqp() : null),
  shown: { statement: statementOf, values: /: .*/, oneWay: ONE_WAY, lostAtRestart },
};
