/** A virtual host: its exchanges, queues and bindings. */
import { inAnyOrder } from "../../kit/fidelity.ts";
import { textOf } from "../fields.ts";
import type { QueueDefinition } from "./arguments.ts";
import type { Broker } from "./broker.ts";
import { AmqpError } from "./errors.ts";
import { type Entry, Queue } from "./queue.ts";
import { type Binding, type Exchange, type ExchangeDefinition, type Message, route } from "./routing.ts";

type Item =
  | { readonly exchange: ExchangeDefinition }
  | { readonly queue: QueueDefinition }
  | { readonly binding: Binding }
  | { readonly in: string; readonly entry: Entry };
export type Stored = Item & { readonly vhost: string };

const BUILT_IN = {
  "": "direct",
  "amq.direct": "direct",
  "amq.fanout": "fanout",
  "amq.topic": "topic",
  "amq.headers": "headers",
  "amq.match": "headers",
};

export class Vhost {
  readonly name: string;
  readonly broker: Broker;
  readonly exchanges: Map<string, Exchange> = new Map();
  readonly queues: Map<string, Queue> = new Map();

  constructor(broker: Broker, name: string) {
    this.broker = broker;
    this.name = name;
    const flags = { durable: true, autoDelete: false, internal: false };
    for (const [exchange, type] of Object.entries(BUILT_IN)) this.addExchange({ exchange, type, ...flags });
  }

  /** Describes a queue or an exchange in the wording of RabbitMQ's error messages. */
  subject(kind: "queue" | "exchange", name: string): string {
    return `${kind} '${name}' in vhost '${this.name}'`;
  }

  /** Returns the exchange with this name. Throws AmqpError if there is none. */
  exchange(name: string): Exchange {
    const exchange = this.exchanges.get(name);
    if (exchange === undefined) throw new AmqpError("NOT_FOUND", `no ${this.subject("exchange", name)}`);
    return exchange;
  }

  /**
   * Returns the queue with this name. Throws AmqpError if there is none, or if it is exclusive to a connection other
   * than `user`.
   */
  queue(name: string, user: object | null): Queue {
    const queue = this.queues.get(name);
    if (queue === undefined) throw new AmqpError("NOT_FOUND", `no ${this.subject("queue", name)}`);
    if (queue.owner !== null && queue.owner !== user) throw this.locked(name);
    return queue;
  }

  locked(name: string): AmqpError {
    return new AmqpError(
      "RESOURCE_LOCKED",
      `cannot obtain exclusive access to locked ${this.subject("queue", name)}. It could be originally declared on ` +
        "another connection or the exclusive property value does not match that of the original declaration.",
    );
  }

  /**
   * Registers an object in the broker's storage. If it is durable, `item` is persisted and passed to `restore` after a
   * restart. `needsSync` is false if RabbitMQ writes the item without a sync.
   */
  hold(object: object, item: Item, isDurable: boolean, needsSync = true): void {
    const value = isDurable ? { ...item, vhost: this.name } : null;
    this.broker.storage.add(object, JSON.stringify(item).length, value, needsSync);
  }

  /**
   * Recreates one stored object. After a crash, every message is marked as redelivered, because the queue cannot know
   * which ones it had delivered.
   */
  restore(stored: Stored, hasCrashed: boolean): void {
    if ("exchange" in stored) this.addExchange(stored.exchange);
    else if ("queue" in stored) this.addQueue(stored.queue, null);
    else if ("binding" in stored) this.bind(stored.binding);
    else this.queue(stored.in, null).add({ ...stored.entry, redelivered: hasCrashed || stored.entry.redelivered });
  }

  addExchange(definition: ExchangeDefinition): void {
    const exchange = { ...definition, bindings: new Map() };
    this.exchanges.set(definition.exchange, exchange);
    this.hold(exchange, { exchange: definition }, definition.durable && !Object.hasOwn(BUILT_IN, definition.exchange));
  }

  deleteExchange(exchange: Exchange): void {
    this.exchanges.delete(exchange.exchange);
    for (const object of [exchange, ...exchange.bindings.values()]) this.broker.storage.remove(object);
  }

  addQueue(definition: QueueDefinition, owner: object | null): Queue {
    const queue = new Queue(this, definition, owner);
    this.queues.set(queue.name, queue);
    this.hold(queue, { queue: definition }, definition.durable);
    return queue;
  }

  /**
   * Deletes a queue with its bindings, and cancels its consumers. Returns the number of messages that awaited delivery.
   */
  deleteQueue(queue: Queue): number {
    this.queues.delete(queue.name);
    const consumers = [...queue.consumers];
    queue.consumers.clear();
    for (const consumer of consumers) consumer.cancel();
    for (const entry of queue.unacknowledged) queue.settle(entry);
    for (const { bindings } of this.exchanges.values())
      for (const binding of bindings.values()) if (binding.queue === queue.name) this.unbind(binding);
    this.broker.storage.remove(queue);
    return queue.purge();
  }

  /** Adds a binding, unless an equal one exists. Its exchange and its queue must exist. */
  bind(binding: Binding): void {
    if (this.find(binding) !== undefined) return;
    const { bindings, durable } = this.exchange(binding.exchange);
    bindings.set(keyOf(binding), binding);
    this.hold(binding, { binding }, durable && this.queues.get(binding.queue)!.definition.durable);
  }

  /** Returns the existing binding that equals `binding`, if there is one. */
  find(binding: Binding): Binding | undefined {
    return this.exchanges.get(binding.exchange)?.bindings.get(keyOf(binding));
  }

  /**
   * Removes a binding, which must be the stored object, as `find` returns it. An auto-delete exchange is deleted with
   * its last binding.
   */
  unbind(binding: Binding): void {
    const exchange = this.exchange(binding.exchange);
    exchange.bindings.delete(keyOf(binding));
    this.broker.storage.remove(binding);
    if (exchange.autoDelete && exchange.bindings.size === 0) this.deleteExchange(exchange);
  }

  /** Returns the queues to which a message is routed. Throws AmqpError if its copies would exceed the memory limit. */
  queuesFor(message: Message): Queue[] {
    const queues: Queue[] = [];
    const exchanges = new Set([this.exchanges.get(message.exchange)]);
    for (const exchange of exchanges) {
      if (exchange === undefined) break;
      queues.push(...[...route(exchange, message)].flatMap((name) => this.queues.get(name) ?? []));
      // The default exchange, whose name is empty, routes nothing when it is an alternate exchange.
      const alternate = textOf(exchange.alternate);
      if (queues.length === 0 && alternate) exchanges.add(this.exchanges.get(alternate));
    }
    this.broker.storage.requireRoom(queues.length * JSON.stringify(message).length, "message");
    return inAnyOrder(this.broker.host.random, queues);
  }
}

function keyOf(binding: Binding): string {
  const table = binding.arguments.toSorted(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([binding.exchange, binding.queue, binding.routingKey, table]);
}
