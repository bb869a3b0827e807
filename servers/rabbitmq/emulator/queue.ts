/** A classic queue: its messages, their order and expiry, and whose turn it is among its consumers. */
import type { Timer } from "../../../sim/host.ts";
import { fieldIn, integerOf, textOf } from "../fields.ts";
import type { QueueDefinition } from "./arguments.ts";
import { giveUp, type Reason } from "./dead-letters.ts";
import type { Message } from "./routing.ts";
import type { Vhost } from "./vhost.ts";

/** A message in one queue. */
export type Entry = {
  /** Unique in its queue, and ascending. */
  readonly id: number;
  readonly message: Message;
  /** By the wall clock, so that it survives a restart. */
  readonly expiresMs: number | null;
  readonly redelivered: boolean;
};

export type Consumer = {
  readonly queue: Queue;
  readonly isExclusive: boolean;
  readonly hasRoom: () => boolean;
  readonly deliver: (entry: Entry) => void;
  /** Ends it from the broker's side. */
  readonly cancel: () => void;
  /** Its client has announced that it understands a cancellation. */
  readonly isNotified: boolean;
};

export class Queue {
  readonly vhost: Vhost;
  readonly name: string;
  readonly definition: QueueDefinition;
  /** The connection of an exclusive queue. */
  readonly owner: object | null;
  /** In the order of delivery. */
  readonly ready: Entry[] = [];
  readonly unacknowledged: Set<Entry> = new Set();
  /** In the order of their turns. */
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

  /** The value of an argument. */
  integer(name: string): number | undefined {
    return integerOf(fieldIn(this.definition.arguments, name));
  }

  text(name: string): string | undefined {
    return textOf(fieldIn(this.definition.arguments, name));
  }

  /** Whether the message would survive a restart here. */
  keeps({ properties }: Message): boolean {
    return this.definition.durable && properties.deliveryMode === 2;
  }

  /** Renews the lease of `x-expires`, and has the queue look for work. */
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

  /** A returned message regains its place. */
  add(entry: Entry): void {
    this.#lastId = Math.max(this.#lastId, entry.id);
    this.vhost.hold(entry, { in: this.name, entry }, this.keeps(entry.message));
    this.ready.splice(this.ready.findLastIndex(({ id }) => id < entry.id) + 1, 0, entry);
    this.vhost.broker.wake(this);
  }

  /** Removes the first message, which then awaits `settle` or `requeue`. */
  take(): Entry | undefined {
    this.#expire(this.vhost.broker.nowMs() - 1);
    const entry = this.ready.shift();
    this.#expire(this.vhost.broker.nowMs() - 1);
    if (entry !== undefined) this.unacknowledged.add(entry);
    return entry;
  }

  /** Removes a delivered message for good. With a reason, it becomes a dead letter. */
  settle(entry: Entry, reason?: Reason): void {
    if (this.unacknowledged.delete(entry)) this.#discard(entry, reason);
  }

  requeue(entry: Entry): void {
    if (!this.unacknowledged.delete(entry)) return;
    this.#discard(entry);
    this.add({ ...entry, redelivered: true });
  }

  /** Returns the number of messages that were ready. */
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

  /** Does all that is due. */
  run(): void {
    if (this.vhost.queues.get(this.name) !== this) return;
    const nowMs = this.vhost.broker.nowMs();
    // A message whose time to live is 0 gets one chance of a delivery.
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

  /** As in RabbitMQ, a message expires only at the head of its queue. */
  #expire(untilMs: number): void {
    while ((this.ready[0]?.expiresMs ?? Infinity) <= untilMs) this.#discard(this.ready.shift()!, "expired");
  }

  #discard(entry: Entry, reason?: Reason): void {
    this.vhost.broker.storage.remove(entry);
    if (reason !== undefined) giveUp(entry.message, this, reason);
  }
}
