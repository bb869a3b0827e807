/**
 * Handlers for the methods of the AMQP classes `exchange` and `queue`. Each returns the fields of its reply, or throws
 * AmqpError.
 */
import { fieldIn, textOf } from "../fields.ts";
import type { Arguments, Method, MethodName } from "../methods.ts";
import { queueTypeOf, requireName, requireSame, requireSameArguments, requireValid } from "./arguments.ts";
import type { Channel } from "./channel.ts";
import { AmqpError, failed, unsupported } from "./errors.ts";
import type { Queue } from "./queue.ts";
import { type Binding, MATCHERS } from "./routing.ts";

/** The name of RabbitMQ's pseudo-queue for direct reply-to. The actual reply queues have this name as a prefix. */
export const REPLY_TO = "amq.rabbitmq.reply-to";
const ALTERNATE = "alternate-exchange";

export const DECLARATIONS: { readonly [name in MethodName]?: (channel: Channel, method: Method) => Arguments } = {
  "exchange.declare": declareExchange,
  "exchange.delete": ({ vhost }, { exchange: name, ifUnused }) => {
    const subject = vhost.subject("exchange", name);
    const exchange = vhost.exchanges.get(notDefault(name));
    if (name.startsWith("amq.")) throw new AmqpError("ACCESS_REFUSED", `deletion of system ${subject} not allowed`);
    if (ifUnused && exchange?.bindings.size) throw failed(`${subject} in use`);
    if (exchange !== undefined) vhost.deleteExchange(exchange);
    return {};
  },
  "queue.declare": (channel, method) => {
    if (method.queue === REPLY_TO) return { queue: REPLY_TO, consumerCount: 1 };
    const queue = declareQueue(channel, method);
    if (!queue.isQuorum) queue.touch();
    channel.lastQueue = queue.name;
    return { queue: queue.name, messageCount: queue.ready.length, consumerCount: queue.consumers.size };
  },
  "queue.bind": bind,
  "queue.unbind": unbind,
  "queue.purge": (channel, { queue }) => ({ messageCount: queueOf(channel, queue).purge() }),
  "queue.delete": (channel, { queue: name, ifUnused, ifEmpty }) => {
    if (!channel.vhost.queues.has(nameOf(channel, name))) return {};
    const queue = queueOf(channel, name);
    const subject = channel.vhost.subject("queue", queue.name);
    if (queue.isQuorum && (ifUnused || ifEmpty)) {
      const operations = `queue.delete operations with ${ifUnused ? "if-unused" : "if-empty"} flag set`;
      throw new AmqpError(
        "NOT_IMPLEMENTED",
        `cannot delete ${subject}. ${operations} are not supported by quorum queues`,
      );
    }
    if (ifEmpty && queue.ready.length > 0) throw failed(`${subject} not empty`);
    if (ifUnused && queue.consumers.size > 0) throw failed(`${subject} in use`);
    return { messageCount: channel.vhost.deleteQueue(queue) };
  },
};

/** Returns the queue that a method names. An empty name means the channel's most recently declared queue. */
export function queueOf(channel: Channel, name: string): Queue {
  return channel.vhost.queue(nameOf(channel, name), channel.connection);
}

function nameOf({ lastQueue }: Channel, name: string): string {
  if (name === "" && lastQueue === "") throw new AmqpError("NOT_FOUND", "no previously declared queue");
  return name || lastQueue;
}

function declareExchange({ vhost }: Channel, method: Method): Arguments {
  const { exchange, type, durable, autoDelete, internal } = method;
  if (method.passive) return vhost.exchange(notDefault(exchange));
  if (type.startsWith("x-")) throw unsupported(`the exchange type '${type}'`);
  if (!Object.hasOwn(MATCHERS, type)) throw failed(`invalid exchange type '${type}'`);
  const known = vhost.exchanges.get(notDefault(exchange));
  const subject = vhost.subject("exchange", exchange);
  const alternate = fieldIn(method.arguments, ALTERNATE);
  if (known === undefined) {
    requireNew("exchange", method);
    if (alternate) requireName(ALTERNATE, alternate, subject);
    vhost.addExchange({ exchange, type, durable, autoDelete, internal, ...(alternate && { alternate }) });
    return {};
  }
  requireSame(subject, "type", type, known.type);
  requireSame(subject, "durable", durable, known.durable);
  requireSame(subject, "auto_delete", autoDelete, known.autoDelete);
  requireSame(subject, "internal", internal, known.internal);
  requireSameArguments(subject, method.arguments, known.alternate ? [[ALTERNATE, known.alternate]] : [], [ALTERNATE]);
  return {};
}

function declareQueue({ vhost, connection }: Channel, method: Method): Queue {
  const { exclusive, autoDelete, arguments: received } = method;
  if (method.queue.startsWith(`${REPLY_TO}.`)) return vhost.queue(method.queue, null);
  if (method.passive) return vhost.queue(method.queue, connection);
  const durable = method.durable && !exclusive;
  if (method.queue === "" && queueTypeOf(received) === "quorum")
    throw failed("Cannot declare a server-named queue for type rabbit_quorum_queue");
  const name = method.queue || vhost.broker.newName("amq.gen-");
  const subject = vhost.subject("queue", name);
  if (!vhost.queues.has(name)) {
    const definition = { queue: name, durable, exclusive, autoDelete, arguments: received };
    requireNew("queue", method);
    requireValid(definition, subject);
    return vhost.addQueue(definition, exclusive ? connection : null);
  }
  const queue = vhost.queue(name, connection);
  const known = queue.definition;
  if (exclusive !== known.exclusive) throw vhost.locked(name);
  requireSame(subject, "durable", durable, known.durable);
  requireSame(subject, "auto_delete", autoDelete, known.autoDelete);
  requireSameArguments(subject, received, known.arguments);
  return queue;
}

function requireNew(kind: "queue" | "exchange", method: Method): void {
  if (method[kind].startsWith("amq."))
    throw new AmqpError("ACCESS_REFUSED", `${kind} name '${method[kind]}' contains reserved prefix 'amq.*'`);
}

function bind(channel: Channel, method: Method): Arguments {
  const { vhost } = channel;
  const binding = bindingOf(channel, method);
  const { type } = vhost.exchange(binding.exchange);
  queueOf(channel, binding.queue);
  const mode = textOf(fieldIn(binding.arguments, "x-match")) ?? "all";
  if (type === "headers" && !/^(?:all|any)(?:-with-x)?$/.test(mode))
    throw failed(`Invalid x-match field value <<"${mode}">>; expected all, any, all-with-x, or any-with-x`);
  vhost.bind(binding);
  return {};
}

function unbind(channel: Channel, method: Method): Arguments {
  const binding = channel.vhost.find(bindingOf(channel, method));
  if (binding === undefined) return {};
  queueOf(channel, binding.queue);
  channel.vhost.unbind(binding);
  return {};
}

function bindingOf(channel: Channel, method: Method): Binding {
  const queue = nameOf(channel, method.queue);
  const routingKey = method.queue === "" && method.routingKey === "" ? queue : method.routingKey;
  return { exchange: notDefault(method.exchange), queue, routingKey, arguments: method.arguments };
}

function notDefault(exchange: string): string {
  if (exchange === "") throw new AmqpError("ACCESS_REFUSED", "operation not permitted on the default exchange");
  return exchange;
}
