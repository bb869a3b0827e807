/** A classic or quorum queue: the order and expiry of its messages, and their delivery to its consumers. */
import type { Timer } from "../../../sim/host.ts";
import { inAnyOrder } from "../../kit/fidelity.ts";
import { fieldIn, integerOf, textOf } from "../fields.ts";
import { type QueueDefinition, queueTypeOf } from "./arguments.ts";
import { deadLetterOrDrop, type Reason } from "./dead-letters.ts";
import { Limits, type Publisher } from "./limits.ts";
import type { Message } from "./routing.ts";
import type { Vhost } from "./vhost.ts";

/** A message in one queue. */
export type Entry = {
  /** The message's sequence number, which is unique and ascending within its queue. */
  readonly id: number;
  readonly message: Message;
  /**
   * The wall-clock time at which the message expires, or null if it never does. Unlike monotonic time, it stays valid
   * across a restart.
   */
  readonly expiresMs: number | null;
  readonly redelivered: boolean;
  /** How many times the message has been requeued in its quorum queue. Absent if it never has. */
  readonly returns?: number;
  /** True if the message was requeued at the front of its quorum queue. */
  readonly isAhead?: boolean;
};

export type Consumer = {
  readonly queue: Queue;
  readonly isExclusive: boolean;
  readonly priority: number;
  readonly hasRoom: () => boolean;
  readonly deliver: (entry: Entry) => void;
  /** Cancels the consumer on the broker's initiative. */
  readonly cancel: () => void;
  /** True if the consumer's client has announced support for cancellation notifications (`consumer_cancel_notify`). */
  readonly isNotified: boolean;
};

/** How many times a message may be requeued in a quorum queue that does not set `x-delivery-limit`. */
const DELIVERY_LIMIT = 20;
/** In a quorum queue, the priorities above this one are high, and all others are normal. */
const NORMAL_PRIORITY_MAX = 4;

export class Queue {
  readonly vhost: Vhost;
  readonly name: string;
  readonly definition: QueueDefinition;
  /** The connection that owns an exclusive queue, or null if the queue is not exclusive. */
  readonly owner: object | null;
  /** The messages that await delivery, in order. */
  readonly ready: Entry[] = [];
  readonly unacknowledged: Set<Entry> = new Set();
  /** The queue's consumers, in round-robin order. */
  readonly consumers: Set<Consumer> = new Set();
  readonly isQuorum: boolean;
  readonly hasSingleConsumer: boolean;
  readonly limits: Limits;
  /** With `x-single-active-consumer`: the consumer that gets all messages. */
  #active: Consumer | undefined;
  /** The number of messages that a quorum queue has handed out for the first time. */
  #taken = 0;
  #lastId = 0;
  #usedMs = 0;
  #alarm: { readonly atMs: number; readonly timer: Timer } | null = null;

  constructor(vhost: Vhost, definition: QueueDefinition, owner: object | null) {
    this.vhost = vhost;
    this.name = definition.queue;
    this.definition = definition;
    this.owner = owner;
    this.isQuorum = queueTypeOf(definition.arguments) === "quorum";
    this.hasSingleConsumer = (fieldIn(definition.arguments, "x-single-active-consumer")?.value ?? "\0") !== "\0";
    this.limits = new Limits(this);
    this.touch();
  }

  /** Returns the value of the queue's integer argument `name`, or undefined if it is not set. */
  integer(name: string): number | undefined {
    return integerOf(fieldIn(this.definition.arguments, name));
  }

  text(name: string): string | undefined {
    return textOf(fieldIn(this.definition.arguments, name));
  }

  /** True if the message would survive a restart in this queue. A quorum queue also keeps transient messages. */
  keeps({ properties }: Message): boolean {
    return this.isQuorum || (this.definition.durable && properties.deliveryMode === 2);
  }

  /** Marks the queue as used, which restarts its `x-expires` period, and schedules it to run. */
  touch(): void {
    this.#usedMs = this.vhost.broker.nowMs();
    this.vhost.broker.wake(this);
  }

  /**
   * Enqueues a message. Returns false if the queue is full and rejects it. `publisher` is the publishing channel, or
   * undefined for a dead letter.
   */
  publish(message: Message, publisher?: Publisher): boolean {
    if (this.limits.rejects(message, publisher)) {
      if (this.limits.overflow === "reject-publish-dlx") deadLetterOrDrop(message, this, "maxlen");
      else this.vhost.broker.log(`rejects a message for ${this.name} (maxlen)`, message.body);
      return false;
    }
    const ttlMs = Math.min(
      this.integer("x-message-ttl") ?? Infinity,
      Number(message.properties.expiration ?? Infinity),
    );
    this.add({
      id: this.#lastId + 1,
      message,
      expiresMs: ttlMs === Infinity ? null : this.vhost.broker.nowMs() + ttlMs,
      redelivered: false,
    });
    return true;
  }

  /** Inserts a message by rank and then by id, so a requeued message of a classic queue regains its position. */
  add(entry: Entry): void {
    this.#lastId = Math.max(this.#lastId, entry.id);
    this.vhost.hold(entry, { in: this.name, entry }, this.keeps(entry.message), this.isQuorum);
    const precedes = (other: Entry): boolean => (this.#rankOf(other) - this.#rankOf(entry) || entry.id - other.id) > 0;
    this.ready.splice(this.ready.findLastIndex(precedes) + 1, 0, entry);
    this.vhost.broker.wake(this);
  }

  /**
   * Takes the first ready message, which stays unacknowledged until `settle` or `requeue`. Returns undefined if the
   * queue is empty.
   */
  take(): Entry | undefined {
    this.#expire(this.vhost.broker.nowMs() - 1);
    const entry = this.#shift();
    this.#expire(this.vhost.broker.nowMs() - 1);
    if (entry !== undefined) this.unacknowledged.add(entry);
    return entry;
  }

  /** Removes a delivered message permanently. If `reason` is given, the message is dead-lettered. */
  settle(entry: Entry, reason?: Reason): void {
    if (this.unacknowledged.delete(entry)) this.#discard(entry, reason);
  }

  /**
   * Puts an unacknowledged message back in the queue, unless it has exceeded the delivery limit. `isNack` is true if
   * the client asked for the requeue, and false if its channel has closed.
   */
  requeue(entry: Entry, isNack = false): void {
    if (!this.unacknowledged.delete(entry)) return;
    const returns = (entry.returns ?? 0) + 1;
    const limit = this.integer("x-delivery-limit") ?? DELIVERY_LIMIT;
    const isSpent = this.isQuorum && limit >= 0 && returns > limit;
    this.#discard(entry, isSpent ? "delivery_limit" : undefined);
    // A quorum queue requeues a nacked message at the back if its delivery limit is disabled (negative), and otherwise
    // at the front.
    const place = this.isQuorum && { id: this.#lastId + 1, returns, isAhead: limit >= 0 || !isNack };
    if (!isSpent) this.add({ ...entry, redelivered: true, ...place });
    if (!this.isQuorum) this.#trim();
  }

  /** Removes all messages that await delivery, and returns their number. */
  purge(): number {
    for (const entry of this.ready) this.#discard(entry);
    if (this.isQuorum) this.vhost.broker.wake(this);
    return this.ready.splice(0).length;
  }

  addConsumer(consumer: Consumer): void {
    this.consumers.add(consumer);
    if (this.hasSingleConsumer) this.#active ??= consumer;
    this.touch();
  }

  removeConsumer(consumer: Consumer): void {
    if (!this.consumers.delete(consumer)) return;
    // A quorum queue activates the consumer that has waited longest. A classic queue promises no order.
    if (consumer === this.#active)
      [this.#active] = this.isQuorum ? this.consumers : inAnyOrder(this.vhost.broker.host.random, [...this.consumers]);
    this.touch();
    if (this.definition.autoDelete && this.consumers.size === 0) this.vhost.deleteQueue(this);
  }

  /**
   * Delivers messages to the consumers that have capacity, expires messages, and deletes the queue if `x-expires` has
   * passed.
   */
  run(): void {
    if (this.vhost.queues.get(this.name) !== this) return;
    const nowMs = this.vhost.broker.nowMs();
    // Deliver before expiring, so that a message with a time to live of 0 gets one chance of delivery.
    for (let consumer = this.#nextConsumer(); consumer !== undefined; consumer = this.#nextConsumer()) {
      const entry = this.take();
      if (entry === undefined) break;
      this.consumers.delete(consumer);
      this.consumers.add(consumer);
      consumer.deliver(entry);
    }
    this.#trim();
    this.#expire(nowMs);
    this.limits.update();
    const unusedMs = this.consumers.size > 0 ? Infinity : this.#usedMs + (this.integer("x-expires") ?? Infinity);
    if (unusedMs <= nowMs) this.vhost.deleteQueue(this);
    else this.#setAlarm(Math.min(unusedMs, this.ready[0]?.expiresMs ?? Infinity));
  }

  #nextConsumer(): Consumer | undefined {
    const candidates = this.#active ? [this.#active] : [...this.consumers].sort((x, y) => y.priority - x.priority);
    return candidates.find(({ hasRoom }) => hasRoom());
  }

  /**
   * Returns a message's rank. Higher ranks are delivered first. In a quorum queue, messages that were requeued at the
   * front rank highest.
   */
  #rankOf({ message: { properties }, returns, isAhead }: Entry): number {
    const { priority = 0 } = properties;
    if (this.isQuorum) return isAhead ? 2 : Number(!returns && priority > NORMAL_PRIORITY_MAX);
    return priority && Math.min(priority, this.integer("x-max-priority") ?? 0);
  }

  /**
   * Removes and returns the next ready message. In a quorum queue, every third delivery takes the oldest message,
   * whatever its priority. Messages that were requeued at the front go first, and are not counted.
   */
  #shift(): Entry | undefined {
    const [first] = this.ready;
    if (!this.isQuorum || first === undefined || first.isAhead || ++this.#taken % 3 > 0) return this.ready.shift();
    const older = this.ready.findIndex(({ id }) => id < first.id);
    return this.ready.splice(Math.max(0, older), 1)[0];
  }

  #trim(): void {
    while (this.limits.mustDropHead) this.#discard(this.#shift()!, "maxlen");
  }

  #setAlarm(atMs: number): void {
    if (atMs === this.#alarm?.atMs) return;
    const { broker } = this.vhost;
    this.#alarm?.timer.cancel();
    const ring = (): void => {
      this.#alarm = null;
      broker.wake(this);
    };
    const delayUs = 1000 * (atMs - broker.nowMs());
    this.#alarm = atMs === Infinity ? null : { atMs, timer: broker.after(delayUs, ring) };
  }

  /**
   * Expires the messages that are due by `untilMs`. As in RabbitMQ, a message expires only when it is at the head of
   * its queue.
   */
  #expire(untilMs: number): void {
    while ((this.ready[0]?.expiresMs ?? Infinity) <= untilMs) this.#discard(this.ready.shift()!, "expired");
  }

  #discard(entry: Entry, reason?: Reason): void {
    this.vhost.broker.storage.remove(entry);
    if (reason !== undefined) deadLetterOrDrop(entry.message, this, reason);
  }
}
