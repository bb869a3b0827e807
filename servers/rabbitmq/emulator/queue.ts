/** A classic RabbitMQ queue: the order and expiry of its messages, and round-robin delivery to its consumers. */
import type { Timer } from "../../../sim/host.ts";
import { fieldIn, integerOf, textOf } from "../fields.ts";
import type { QueueDefinition } from "./arguments.ts";
import { deadLetterOrDrop, type Reason } from "./dead-letters.ts";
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
};

export type Consumer = {
  readonly queue: Queue;
  readonly isExclusive: boolean;
  readonly hasRoom: () => boolean;
  readonly deliver: (entry: Entry) => void;
  /** Cancels the consumer on the broker's initiative. */
  readonly cancel: () => void;
  /** True if the consumer's client has announced support for cancellation notifications (`consumer_cancel_notify`). */
  readonly isNotified: boolean;
};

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
  #lastId = 0;
  #usedMs = 0;
  #alarm: { readonly atMs: number; readonly timer: Timer } | null = null;

  constructor(vhost: Vhost, definition: QueueDefinition, owner: object | null) {
    this.vhost = vhost;
    this.name = definition.queue;
    this.definition = definition;
    this.owner = owner;
    this.touch();
  }

  /** Returns the value of the queue's integer argument `name`, or undefined if it is not set. */
  integer(name: string): number | undefined {
    return integerOf(fieldIn(this.definition.arguments, name));
  }

  text(name: string): string | undefined {
    return textOf(fieldIn(this.definition.arguments, name));
  }

  /** True if the message would survive a restart in this queue: the queue is durable, and the message persistent. */
  keeps({ properties }: Message): boolean {
    return this.definition.durable && properties.deliveryMode === 2;
  }

  /** Marks the queue as used, which restarts its `x-expires` period, and schedules it to run. */
  touch(): void {
    this.#usedMs = this.vhost.broker.nowMs();
    this.vhost.broker.wake(this);
  }

  publish(message: Message): void {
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
  }

  /** Inserts a message in order of id, so that a requeued message regains its original position. */
  add(entry: Entry): void {
    this.#lastId = Math.max(this.#lastId, entry.id);
    this.vhost.hold(entry, { in: this.name, entry }, this.keeps(entry.message));
    this.ready.splice(this.ready.findLastIndex(({ id }) => id < entry.id) + 1, 0, entry);
    this.vhost.broker.wake(this);
  }

  /**
   * Takes the first ready message, which stays unacknowledged until `settle` or `requeue`. Returns undefined if the
   * queue is empty.
   */
  take(): Entry | undefined {
    this.#expire(this.vhost.broker.nowMs() - 1);
    const entry = this.ready.shift();
    this.#expire(this.vhost.broker.nowMs() - 1);
    if (entry !== undefined) this.unacknowledged.add(entry);
    return entry;
  }

  /** Removes a delivered message permanently. If `reason` is given, the message is dead-lettered. */
  settle(entry: Entry, reason?: Reason): void {
    if (this.unacknowledged.delete(entry)) this.#discard(entry, reason);
  }

  requeue(entry: Entry): void {
    if (!this.unacknowledged.delete(entry)) return;
    this.#discard(entry);
    this.add({ ...entry, redelivered: true });
  }

  /** Removes all messages that await delivery, and returns their number. */
  purge(): number {
    for (const entry of this.ready) this.#discard(entry);
    return this.ready.splice(0).length;
  }

  addConsumer(consumer: Consumer): void {
    this.consumers.add(consumer);
    this.touch();
  }

  removeConsumer(consumer: Consumer): void {
    if (!this.consumers.delete(consumer)) return;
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
    this.#expire(nowMs);
    const unusedMs = this.consumers.size > 0 ? Infinity : this.#usedMs + (this.integer("x-expires") ?? Infinity);
    if (unusedMs <= nowMs) this.vhost.deleteQueue(this);
    else this.#setAlarm(Math.min(unusedMs, this.ready[0]?.expiresMs ?? Infinity));
  }

  #nextConsumer(): Consumer | undefined {
    return [...this.consumers].find(({ hasRoom }) => hasRoom());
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
