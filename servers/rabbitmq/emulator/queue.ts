/** A classic or a quorum queue: its messages, their order and expiry, and whose turn it is among its consumers. */
import type { Timer } from "../../../sim/host.ts";
import { fieldIn, integerOf, textOf } from "../fields.ts";
import { type QueueDefinition, queueTypeOf } from "./arguments.ts";
import { deadLetterOf, type Reason } from "./dead-letters.ts";
import type { Message } from "./routing.ts";
import type { Vhost } from "./vhost.ts";

/** A message in one queue. */
export type Entry = {
  /** Unique in the broker, and ascending. */
  readonly id: number;
  readonly message: Message;
  /** By the wall clock, so that it survives a restart. */
  readonly expiresMs: number | null;
  /** How often it has come back from a client. */
  readonly returns: number;
};

export type Consumer = {
  readonly queue: Queue;
  readonly priority: number;
  readonly isExclusive: boolean;
  readonly hasRoom: () => boolean;
  readonly deliver: (entry: Entry) => void;
  /** Ends it from the broker's side. */
  readonly cancel: () => void;
  /** Its client has announced that it understands a cancellation. */
  readonly isNotified: boolean;
};

const QUORUM_DELIVERY_LIMIT = 20;

export class Queue {
  readonly name: string;
  readonly definition: QueueDefinition;
  /** The connection of an exclusive queue. */
  readonly owner: object | null;
  readonly isQuorum: boolean;
  /** In the order of delivery. */
  readonly ready: Entry[] = [];
  readonly unacknowledged: Set<Entry> = new Set();
  /** In the order of their turns. */
  readonly consumers: Set<Consumer> = new Set();
  hasHadConsumer = false;
  readonly #vhost: Vhost;
  #readyBytes = 0;
  #usedMs = 0;
  #alarm: { readonly atMs: number; readonly timer: Timer } | null = null;

  constructor(vhost: Vhost, definition: QueueDefinition, owner: object | null) {
    this.#vhost = vhost;
    this.name = definition.queue;
    this.definition = definition;
    this.owner = owner;
    this.isQuorum = queueTypeOf(definition.arguments) === "quorum";
    this.touch();
  }

  /** The value of an argument. */
  integer(name: string): number | undefined {
    return integerOf(fieldIn(this.definition.arguments, name));
  }

  text(name: string): string | undefined {
    return textOf(fieldIn(this.definition.arguments, name));
  }

  /** Whether the message would survive a restart here. */
  keeps({ properties }: Message): boolean {
    return this.definition.durable && (this.isQuorum || properties.deliveryMode === 2);
  }

  /** Renews the lease of `x-expires`, and has the queue look for work. */
  touch(): void {
    this.#usedMs = this.#vhost.broker.nowMs();
    this.#vhost.broker.wake(this);
  }

  /** False if the queue is full, and rejects publishes. */
  publish(message: Message): boolean {
    const { broker } = this.#vhost;
    const overflow = this.text("x-overflow");
    // A quorum queue notices its limit only once that is exceeded.
    if (overflow?.startsWith("reject") && this.#isOverLimit(this.isQuorum ? undefined : message)) {
      if (overflow === "reject-publish-dlx") this.#deadLetter(message, "maxlen");
      return false;
    }
    const ttlMs = Math.min(
      this.integer("x-message-ttl") ?? Infinity,
      Number(message.properties.expiration ?? Infinity),
    );
    this.add({
      id: broker.nextId(),
      message,
      expiresMs: ttlMs === Infinity ? null : broker.nowMs() + ttlMs,
      returns: 0,
    });
    return true;
  }

  /** In a classic queue, a returned message regains its place. A quorum queue keeps the order of the returns. */
  add(entry: Entry): void {
    const priorityMax = this.integer("x-max-priority") ?? 0;
    const rankOf = ({ message, returns }: Entry): number =>
      this.isQuorum ? Math.sign(returns) : Math.min(message.properties.priority ?? 0, priorityMax);
    const isAhead = (other: Entry): boolean =>
      rankOf(other) === rankOf(entry) ? this.isQuorum || other.id < entry.id : rankOf(other) > rankOf(entry);
    this.ready.splice(this.ready.findLastIndex(isAhead) + 1, 0, entry);
    this.#readyBytes += entry.message.body.length;
    this.#vhost.broker.wake(this);
  }

  /** Removes the first message, which then awaits `settle` or `requeue`. */
  take(): Entry | undefined {
    this.#expire(this.#vhost.broker.nowMs() - 1);
    const entry = this.#shift();
    if (entry !== undefined) this.unacknowledged.add(entry);
    return entry;
  }

  /** Removes a delivered message for good. With a reason, it becomes a dead letter. */
  settle(entry: Entry, reason?: Reason): void {
    if (this.unacknowledged.delete(entry) && reason !== undefined) this.#deadLetter(entry.message, reason);
    this.#vhost.broker.wake(this);
  }

  requeue(entry: Entry): void {
    const limit = this.isQuorum ? (this.integer("x-delivery-limit") ?? QUORUM_DELIVERY_LIMIT) : -1;
    if (limit >= 0 && entry.returns >= limit) this.settle(entry, "delivery_limit");
    else if (this.unacknowledged.delete(entry)) this.add({ ...entry, returns: entry.returns + 1 });
  }

  /** Returns the number of messages that were ready. */
  purge(): number {
    this.#readyBytes = 0;
    return this.ready.splice(0).length;
  }

  addConsumer(consumer: Consumer): void {
    this.consumers.add(consumer);
    this.hasHadConsumer = true;
    this.touch();
  }

  removeConsumer(consumer: Consumer): void {
    if (!this.consumers.delete(consumer)) return;
    this.touch();
    if (this.definition.autoDelete && this.consumers.size === 0) this.#vhost.deleteQueue(this);
  }

  /** Does all that is due. */
  run(): void {
    if (this.#vhost.queues.get(this.name) !== this) return;
    const nowMs = this.#vhost.broker.nowMs();
    // A message whose time to live is 0 gets one chance of a delivery.
    for (let consumer = this.#nextConsumer(); consumer !== undefined; consumer = this.#nextConsumer()) {
      const entry = this.take();
      if (entry === undefined) break;
      if (!this.#hasSingleConsumer() && this.consumers.delete(consumer)) this.consumers.add(consumer);
      consumer.deliver(entry);
    }
    this.#expire(nowMs);
    if (!this.text("x-overflow")?.startsWith("reject"))
      while (this.#isOverLimit()) this.#deadLetter(this.#shift()!.message, "maxlen");
    const unusedMs = this.consumers.size > 0 ? Infinity : this.#usedMs + (this.integer("x-expires") ?? Infinity);
    if (unusedMs <= nowMs) this.#vhost.deleteQueue(this);
    else this.#setAlarm(Math.min(unusedMs, this.ready[0]?.expiresMs ?? Infinity));
  }

  #hasSingleConsumer(): boolean {
    return fieldIn(this.definition.arguments, "x-single-active-consumer")?.value === "\x01";
  }

  #nextConsumer(): Consumer | undefined {
    const active = [...this.consumers].slice(0, this.#hasSingleConsumer() ? 1 : undefined);
    return active.filter(({ hasRoom }) => hasRoom()).sort((a, b) => b.priority - a.priority)[0];
  }

  #setAlarm(atMs: number): void {
    if (atMs === this.#alarm?.atMs) return;
    const { broker } = this.#vhost;
    this.#alarm?.timer.cancel();
    const ring = (): void => {
      this.#alarm = null;
      broker.wake(this);
    };
    const delayUs = 1000 * (atMs - broker.nowMs());
    this.#alarm = atMs === Infinity ? null : { atMs, timer: broker.after(delayUs, ring) };
  }

  /** As in RabbitMQ, a message expires only at the head of its queue. */
  #expire(untilMs: number): void {
    while ((this.ready[0]?.expiresMs ?? Infinity) <= untilMs) this.#deadLetter(this.#shift()!.message, "expired");
  }

  #isOverLimit(added?: Message): boolean {
    return (
      this.ready.length + (added ? 1 : 0) > (this.integer("x-max-length") ?? Infinity) ||
      this.#readyBytes + (added?.body.length ?? 0) > (this.integer("x-max-length-bytes") ?? Infinity)
    );
  }

  #shift(): Entry | undefined {
    this.#readyBytes -= this.ready[0]?.message.body.length ?? 0;
    return this.ready.shift();
  }

  #deadLetter(message: Message, reason: Reason): void {
    const exchange = this.text("x-dead-letter-exchange");
    const routingKey = this.text("x-dead-letter-routing-key");
    const death = { queue: this.name, reason, nowMs: this.#vhost.broker.nowMs(), routingKey };
    this.#vhost.broker.log(
      `${exchange === undefined ? "drops" : "dead-letters"} a message of ${this.name} (${reason})`,
      message.body,
    );
    if (exchange !== undefined) this.#vhost.publishDeadLetter(deadLetterOf(message, { ...death, exchange }));
  }
}
