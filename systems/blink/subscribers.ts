/** The event queues of subscribers. A slow subscriber never delays a write: it ends with an overflow error instead. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { invalid } from "../storage/arguments.ts";
import { checkInteger, LIMITS } from "./options.ts";
import { keyOf, kindOf, PUT, newValueOf } from "./record.ts";
import type { SubscribeOptions, Subscriber, TreeEvent } from "./types.ts";

const QUEUE_BYTES = 4 * 1024 * 1024;
const QUEUE_BYTES_MAX = 1024 * 1024 * 1024;
/** Bytes that each queued event counts towards the queue's limit, in addition to its key and value. */
const EVENT_BYTES = 128;

export class SubscriberOverflow extends Error {
  constructor(queueBytes: number) {
    super(`The subscriber fell more than ${queueBytes} bytes behind, and has missed writes.`);
    this.name = "SubscriberOverflow";
  }
}

function sizeOf({ key, value }: TreeEvent): number {
  return EVENT_BYTES + key.length + (value?.length ?? 0);
}

class Queue implements Subscriber {
  readonly #all: Set<Queue>;
  readonly #tree: number;
  readonly #prefix: Uint8Array;
  readonly #bytesMax: number;
  /** The queued events, as two stacks: push onto `#incoming`, and pop from `#outgoing`. */
  #incoming: TreeEvent[] = [];
  #outgoing: TreeEvent[] = [];
  #bytes = 0;
  #hasOverflowed = false;
  readonly #waiting: (() => void)[] = [];

  constructor(all: Set<Queue>, tree: number, prefix: Uint8Array, bytesMax: number) {
    this.#all = all.add(this);
    this.#tree = tree;
    this.#prefix = prefix;
    this.#bytesMax = bytesMax;
  }

  offer(tree: number, delta: Uint8Array): void {
    const key = keyOf(delta);
    if (tree !== this.#tree || this.#prefix.some((byte, i) => key[i] !== byte)) return;
    const event = { key: key.slice(), value: kindOf(delta) === PUT ? newValueOf(delta).slice() : null };
    this.#bytes += sizeOf(event);
    this.#hasOverflowed = this.#bytes > this.#bytesMax;
    if (this.#hasOverflowed) this.end();
    else this.#incoming.push(event);
    this.#waiting.shift()?.();
  }

  /** Stops accepting events. Events that are already queued can still be read. */
  end(): void {
    this.#all.delete(this);
    for (const wake of this.#waiting.splice(0)) wake();
  }

  close(): void {
    this.#incoming = [];
    this.#outgoing = [];
    this.#hasOverflowed = false;
    this.end();
  }

  async next(): Promise<IteratorResult<TreeEvent>> {
    for (;;) {
      if (this.#outgoing.length === 0) this.#outgoing = this.#incoming.splice(0).reverse();
      const event = this.#outgoing.pop();
      if (event !== undefined) {
        this.#bytes -= sizeOf(event);
        return { done: false, value: event };
      }
      if (this.#hasOverflowed) throw new SubscriberOverflow(this.#bytesMax);
      if (!this.#all.has(this)) return { done: true, value: undefined };
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
  }

  async return(): Promise<IteratorResult<TreeEvent>> {
    this.close();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): Subscriber {
    return this;
  }
}

export class Subscribers {
  readonly #queues: Set<Queue> = new Set();

  add(tree: number, prefix: Uint8Array, { queueBytes = QUEUE_BYTES, ...rest }: SubscribeOptions): Subscriber {
    refuseUnknown("subscribe", rest, { names: "queueBytes" }, invalid);
    if (this.#queues.size >= LIMITS.subscribers)
      throw invalid(`A database has at most ${LIMITS.subscribers} subscribers.`);
    return new Queue(this.#queues, tree, prefix, checkInteger("queueBytes", queueBytes, 1, QUEUE_BYTES_MAX));
  }

  notify(tree: number, delta: Uint8Array): void {
    if (this.#queues.size > 0) for (const queue of this.#queues) queue.offer(tree, delta);
  }

  end(): void {
    for (const queue of this.#queues) queue.end();
  }
}
