/** The watch streams of all connections of one member. */
import type { Work } from "./engine.ts";
import type { Message } from "./messages.ts";
import type { Mvcc } from "./mvcc.ts";
import { type WatchOptions, WatchStream } from "./watch.ts";
import type { WorkQueue } from "./work-queue.ts";

export type OpenWatches = {
  request(request: Message<"WatchRequest">): void;
  /** Resumes sending. Call it when the connection has drained. */
  resume(): void;
  close(): void;
};

export class WatchStreams {
  readonly #mvcc: Mvcc;
  readonly #queue: WorkQueue;
  readonly #options: WatchOptions;
  readonly #streams: Set<WatchStream> = new Set();
  #isSettleQueued = false;

  constructor(mvcc: Mvcc, queue: WorkQueue, options: WatchOptions) {
    this.#mvcc = mvcc;
    this.#queue = queue;
    this.#options = options;
  }

  get size(): number {
    return this.#streams.size;
  }

  /** Opens a watch stream. If `send` returns false, the stream sends no more events until `resume` is called. */
  open(send: (response: Message<"WatchResponse">) => boolean): OpenWatches {
    const stream = new WatchStream(this.#mvcc, this.#options, send);
    this.#streams.add(stream);
    return {
      request: (request) => void this.#queue.run(stream.request(request)),
      resume: () => void this.#queue.run(stream.resume()),
      close: () => void this.#streams.delete(stream),
    };
  }

  /** Schedules the sending of pending events to all watchers. Call it after each change, and periodically. */
  settle(): void {
    if (this.#isSettleQueued || this.#streams.size === 0) return;
    this.#isSettleQueued = true;
    void this.#queue.run(this.#settle());
  }

  *#settle(): Work<void> {
    this.#isSettleQueued = false;
    for (const stream of this.#streams) yield* stream.settle();
  }

  notifyProgress(): void {
    for (const stream of this.#streams) void this.#queue.run(stream.notifyProgress());
  }
}
