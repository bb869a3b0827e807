/** The length limits of a queue (`x-max-length`, `x-max-length-bytes`), and what `x-overflow` does beyond them. */
import type { Queue } from "./queue.ts";
import type { Message } from "./routing.ts";

/** A full quorum queue accepts its publishers again once it has shrunk to this share of its limits. */
const RESUME_SHARE = 0.8;

/** The longest delay until a publisher learns that a queue is full, and the most messages it can add meanwhile. */
const LATENESS = { ms: 5, messagesMax: 32 };

/**
 * An AMQP channel that publishes. A full quorum queue accepts a few more messages, until its notice to stop has reached
 * the channel (`LATENESS`). A channel whose messages are all confirmed is assumed to have received that notice.
 */
export type Publisher = { readonly hasAllConfirms: boolean };

export class Limits {
  readonly overflow: string;
  readonly #queue: Queue;
  /** The channels that have published to a quorum queue. */
  readonly #publishers: Set<Publisher> = new Set();
  /** The publishers that a full quorum queue has told to stop, and how many more messages it accepts from each. */
  readonly #blocked: Map<Publisher, { readonly untilMs: number; messagesLeft: number }> = new Map();

  constructor(queue: Queue) {
    const overflow = queue.text("x-overflow") ?? "drop-head";
    this.overflow = queue.isQuorum && overflow === "reject-publish-dlx" ? "drop-head" : overflow;
    this.#queue = queue;
  }

  get mustDropHead(): boolean {
    return this.overflow === "drop-head" && this.#exceeds(1);
  }

  /**
   * True if the queue rejects this message. `publisher` is its channel, or undefined for a dead letter. A quorum queue
   * tells its publishers to stop only once it is over a limit, so it accepts one message too many. The seed decides
   * how many more it accepts from a publisher that does not wait for confirms.
   */
  rejects(message: Message, publisher?: Publisher): boolean {
    if (this.overflow === "drop-head") return false;
    if (!this.#queue.isQuorum) return this.#exceeds(1, message);
    if (publisher === undefined) return false;
    this.#publishers.add(publisher);
    this.update();
    const order = this.#blocked.get(publisher);
    if (order === undefined) return false;
    if (publisher.hasAllConfirms || this.#queue.vhost.broker.nowMs() >= order.untilMs) order.messagesLeft = 0;
    return order.messagesLeft-- <= 0;
  }

  /**
   * Blocks or unblocks a quorum queue's publishers according to its length limits. Call it after the queue's length has
   * changed.
   */
  update(): void {
    if (this.#exceeds(1)) for (const publisher of this.#publishers) this.#block(publisher);
    else if (!this.#exceeds(RESUME_SHARE)) this.#blocked.clear();
  }

  #block(publisher: Publisher): void {
    if (this.#blocked.has(publisher)) return;
    const { broker } = this.#queue.vhost;
    const messagesLeft = broker.host.random.between(0, LATENESS.messagesMax);
    this.#blocked.set(publisher, { untilMs: broker.nowMs() + LATENESS.ms, messagesLeft });
  }

  /** True if the ready messages, with `added`, exceed this share of a limit. Unacknowledged ones do not count. */
  #exceeds(share: number, added?: Message): boolean {
    const { ready } = this.#queue;
    const limit = (name: string): number => share * (this.#queue.integer(name) ?? Infinity);
    if (ready.length + (added ? 1 : 0) > limit("x-max-length")) return true;
    const bytesMax = limit("x-max-length-bytes");
    if (bytesMax === Infinity) return false;
    return ready.reduce((sum, { message }) => sum + message.body.length, added?.body.length ?? 0) > bytesMax;
  }
}
