/** A virtual host: its exchanges, queues and bindings. */
import type { QueueDefinition } from "./arguments.ts";
import type { Broker } from "./broker.ts";
import { isCycle } from "./dead-letters.ts";
import { AmqpError } from "./errors.ts";
import { type Entry, Queue } from "./queue.ts";
import { type Binding, type Exchange, type ExchangeDefinition, type Message, route } from "./routing.ts";

export type Stored = { readonly vhost: string } & (
  | { readonly exchange: ExchangeDefinition }
  | { readonly queue: QueueDefinition }
  | { readonly binding: Binding }
  | { readonly in: string; readonly entry: Entry }
);

export const OBJECT_BYTES = 512;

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

  /** As RabbitMQ's errors name it. */
  subject(kind: "queue" | "exchange", name: string): string {
    return `${kind} '${name}' in vhost '${this.name}'`;
  }

  /** Throws AmqpError if there is none. */
  exchange(name: string): Exchange {
    const exchange = this.exchanges.get(name);
    if (exchange === undefined) throw new AmqpError("NOT_FOUND", `no ${this.subject("exchange", name)}`);
    return exchange;
  }

  /** Throws AmqpError if there is none, or if it is exclusive to another connection than `user`. */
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

  /** Its declarations and messages, each after what it depends on. */
  *contents(): Iterable<readonly [object, Stored, isDurable: boolean]> {
    const vhost = this.name;
    for (const each of this.exchanges.values()) {
      const { bindings: _, ...exchange } = each;
      if (!Object.hasOwn(BUILT_IN, each.exchange)) yield [each, { vhost, exchange }, each.durable];
    }
    for (const queue of this.queues.values()) {
      yield [queue, { vhost, queue: queue.definition }, queue.definition.durable];
      for (const entry of [...queue.unacknowledged, ...queue.ready])
        yield [entry, { vhost, in: queue.name, entry }, queue.keeps(entry.message)];
    }
    for (const { bindings, durable } of this.exchanges.values())
      for (const binding of bindings.values())
        yield [binding, { vhost, binding }, durable && this.queues.get(binding.queue)!.definition.durable];
  }

  /** After a crash, a queue cannot know which of its messages it has delivered. */
  restore(stored: Stored, hasCrashed: boolean): void {
    if ("exchange" in stored) this.addExchange(stored.exchange);
    else if ("queue" in stored) this.addQueue(stored.queue, null);
    else if ("binding" in stored) this.bind(stored.binding);
    else this.queue(stored.in, null).add({ ...stored.entry, redelivered: hasCrashed || stored.entry.redelivered });
  }

  addExchange(definition: ExchangeDefinition): void {
    this.exchanges.set(definition.exchange, { ...definition, bindings: new Map() });
  }

  addQueue(definition: QueueDefinition, owner: object | null): Queue {
    const queue = new Queue(this, definition, owner);
    this.queues.set(queue.name, queue);
    return queue;
  }

  /** Returns the number of messages that were ready. */
  deleteQueue(queue: Queue): number {
    this.queues.delete(queue.name);
    const consumers = [...queue.consumers];
    queue.consumers.clear();
    for (const consumer of consumers) consumer.cancel();
    queue.unacknowledged.clear();
    for (const { bindings } of this.exchanges.values())
      for (const binding of bindings.values()) if (binding.queue === queue.name) this.unbind(binding);
    this.broker.wake(queue);
    return queue.purge();
  }

  /** Both ends must exist. */
  bind(binding: Binding): void {
    this.exchange(binding.exchange).bindings.set(keyOf(binding), binding);
  }

  has(binding: Binding): boolean {
    return this.exchanges.get(binding.exchange)?.bindings.has(keyOf(binding)) === true;
  }

  unbind(binding: Binding): void {
    const exchange = this.exchanges.get(binding.exchange);
    if (!exchange?.bindings.delete(keyOf(binding))) return;
    if (exchange.autoDelete && exchange.bindings.size === 0) this.exchanges.delete(binding.exchange);
  }

  /** The queues that the message reaches. Throws AmqpError if their copies would not fit into the memory. */
  queuesFor(message: Message): Queue[] {
    const exchange = this.exchanges.get(message.exchange);
    if (exchange === undefined) return [];
    const queues = [...route(exchange, message)].flatMap((name) => this.queues.get(name) ?? []);
    this.broker.reserve(queues.length * sizeOf(message), "message");
    return queues;
  }

  publishDeadLetter(message: Message): void {
    try {
      for (const queue of this.queuesFor(message)) if (!isCycle(message, queue.name)) queue.publish(message);
    } catch (error) {
      if (!(error instanceof AmqpError)) throw error;
      this.broker.logError("drops a dead letter", error);
    }
  }
}

/** An estimate of the memory that it occupies. */
export function sizeOf(data: object): number {
  return JSON.stringify(data).length + OBJECT_BYTES;
}

function keyOf(binding: Binding): string {
  const table = binding.arguments.toSorted(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([binding.exchange, binding.queue, binding.routingKey, table]);
}
