/** The consuming side of a channel: its consumers, their prefetch, and the deliveries that await an acknowledgement. */
import type { Timer } from "../../../sim/host.ts";
import { longField, withFields } from "../fields.ts";
import type { Arguments, Method } from "../methods.ts";
import { consumerPriorityOf, queueTypeOf } from "./arguments.ts";
import type { Channel } from "./channel.ts";
import { queueOf, REPLY_TO } from "./declarations.ts";
import { AmqpError, failed, unsupported } from "./errors.ts";
import { aimAtDelivery, canBeCancelled } from "./faults.ts";
import type { Consumer, Entry, Queue } from "./queue.ts";

/** A consumer's prefetch window. `open` counts its unacknowledged deliveries, and `limit` is their maximum. */
type Credit = { open: number; readonly limit: number };
type Delivery = { readonly queue: Queue; readonly entry: Entry; readonly credit?: Credit; readonly timeout: Timer };

export class Deliveries {
  /** The name of the queue that backs this channel's direct reply-to consumer, or null if there is none. */
  replyQueue: string | null = null;
  readonly #channel: Channel;
  readonly consumers: Map<string, Consumer> = new Map();
  /** The unacknowledged deliveries, by delivery tag in ascending order. */
  readonly #open: Map<number, Delivery> = new Map();
  /** The prefetch count for consumers created from now on. 0 means unlimited. */
  #prefetch = 0;
  #lastTag = 0;

  constructor(channel: Channel) {
    this.#channel = channel;
  }

  qos({ prefetchSize, prefetchCount, global }: Method): void {
    if (prefetchSize !== 0) throw new AmqpError("NOT_IMPLEMENTED", `prefetch_size!=0 (${prefetchSize})`);
    if (global && prefetchCount > 0) throw unsupported("a global prefetch");
    if (!global) this.#prefetch = prefetchCount;
  }

  consume(method: Method): Arguments {
    const { vhost, connection } = this.#channel;
    const { noAck } = method;
    const consumerTag = method.consumerTag || vhost.broker.newName("amq.ctag-");
    if (this.consumers.has(consumerTag))
      throw new AmqpError("NOT_ALLOWED", `attempt to reuse consumer tag '${consumerTag}'`);
    const queue = method.queue === REPLY_TO ? this.#addReplyQueue(method) : queueOf(this.#channel, method.queue);
    const subject = vhost.subject("queue", queue.name);
    const priority = consumerPriorityOf(method.arguments, queueTypeOf(queue.definition.arguments), subject);
    if (priority !== 0 && queue.isQuorum && queue.hasSingleConsumer)
      throw unsupported("x-priority on a quorum queue with x-single-active-consumer");
    const exclusive = method.exclusive && !queue.isQuorum; // RabbitMQ ignores the flag on a quorum queue.
    if ((exclusive && queue.hasSingleConsumer) || [...queue.consumers].some((other) => exclusive || other.isExclusive))
      throw new AmqpError("ACCESS_REFUSED", `${subject} in exclusive use`);
    const credit = { open: 0, limit: this.#prefetch || Infinity };
    const consumer: Consumer = {
      queue,
      isExclusive: exclusive,
      priority,
      isNotified: connection.acceptsCancel,
      hasRoom: () => !connection.isFull && credit.open < credit.limit,
      deliver: (entry) => this.#deliver("basic.deliver", { consumerTag, noAck }, { queue, entry, credit }),
      cancel: () => {
        this.cancel(consumerTag);
        if (consumer.isNotified) this.#channel.send("basic.cancel", { consumerTag, noWait: true });
      },
    };
    this.consumers.set(consumerTag, consumer);
    vhost.broker.storage.add(consumer, consumerTag.length);
    queue.addConsumer(consumer);
    if (canBeCancelled(consumer)) vhost.broker.faults.offer("rabbitmq-cancel");
    return { consumerTag };
  }

  /** Cancels a consumer. Its unacknowledged deliveries remain outstanding. */
  cancel(consumerTag: string): Arguments {
    const consumer = this.consumers.get(consumerTag);
    if (consumer === undefined) return { consumerTag };
    this.consumers.delete(consumerTag);
    this.#channel.vhost.broker.storage.remove(consumer);
    if (consumer.queue.name === this.replyQueue) this.replyQueue = null;
    consumer.queue.removeConsumer(consumer);
    return { consumerTag };
  }

  get({ queue: name, noAck }: Method): void {
    const queue = queueOf(this.#channel, name);
    if (queue.isQuorum && queue.hasSingleConsumer) {
      const subject = queue.vhost.subject("queue", queue.name);
      const reason = 'basic.get operations are not supported by <<"quorum">> queues with single active consumer';
      throw new AmqpError("RESOURCE_LOCKED", `cannot obtain access to locked ${subject}. ${reason}`);
    }
    const entry = queue.take();
    queue.touch();
    if (entry === undefined) this.#channel.send("basic.get-empty");
    else this.#deliver("basic.get-ok", { messageCount: queue.ready.length, noAck }, { queue, entry });
  }

  /** Handles `basic.ack`, `basic.nack` and `basic.reject`. */
  settle({ name, deliveryTag, multiple, requeue }: Method): void {
    const isAll = multiple && deliveryTag === 0;
    if (!isAll && !this.#open.has(deliveryTag)) {
      this.#channel.vhost.broker.onUnknownTag(this.#channel.connection, deliveryTag);
      throw failed(`unknown delivery tag ${deliveryTag}`);
    }
    const tags = multiple ? [...this.#open.keys()].filter((tag) => isAll || tag <= deliveryTag) : [deliveryTag];
    for (const { queue, entry } of tags.map((tag) => this.#end(tag)))
      if (requeue) queue.requeue(entry, true);
      else queue.settle(entry, name === "basic.ack" ? undefined : "rejected");
    this.wake();
  }

  close(): void {
    for (const consumerTag of this.consumers.keys()) this.cancel(consumerTag);
    for (const { queue, entry } of [...this.#open.keys()].map((tag) => this.#end(tag))) queue.requeue(entry);
  }

  /** Schedules the consumers' queues to run. Call it when a consumer may be able to accept deliveries again. */
  wake(): void {
    for (const { queue } of this.consumers.values()) this.#channel.vhost.broker.wake(queue);
  }

  #addReplyQueue({ noAck }: Method): Queue {
    const { vhost } = this.#channel;
    if (this.replyQueue !== null) throw failed("reply consumer already set");
    if (!noAck) throw failed("reply consumer cannot acknowledge");
    this.replyQueue = vhost.broker.newName(`${REPLY_TO}.`);
    const flags = { durable: false, exclusive: false, autoDelete: true };
    return vhost.addQueue({ queue: this.replyQueue, ...flags, arguments: [] }, null);
  }

  #deliver(name: "basic.deliver" | "basic.get-ok", values: Arguments, delivery: Omit<Delivery, "timeout">): void {
    const { queue, entry, credit } = delivery;
    const { message, redelivered, returns } = entry;
    const { exchange, routingKey } = message;
    const deliveryTag = ++this.#lastTag;
    const headers = returns && withFields(message.properties.headers, [["x-delivery-count", longField(returns)]]);
    const content = headers ? { ...message, properties: { ...message.properties, headers } } : message;
    this.#channel.send(name, { ...values, deliveryTag, redelivered, exchange, routingKey }, content);
    if (values.noAck) {
      queue.settle(entry);
      return;
    }
    const { broker } = this.#channel.vhost;
    const timeoutMs = queue.integer("x-consumer-timeout") ?? broker.options.consumerTimeoutMs;
    const timeout = broker.after(1000 * timeoutMs, () => this.#channel.fail(timedOut(this.#channel.id, timeoutMs)));
    if (credit) credit.open++;
    this.#open.set(deliveryTag, { ...delivery, timeout });
    aimAtDelivery(broker, this.#channel.connection, () => this.#open.has(deliveryTag));
  }

  #end(tag: number): Delivery {
    const delivery = this.#open.get(tag)!;
    this.#open.delete(tag);
    delivery.timeout.cancel();
    if (delivery.credit) delivery.credit.open--;
    return delivery;
  }
}

function timedOut(channel: number, timeoutMs: number): AmqpError {
  return failed(
    `delivery acknowledgement on channel ${channel} timed out. Timeout value used: ${timeoutMs} ms. ` +
      "This timeout value can be configured, see consumers doc guide to learn more",
  );
}
