/**
 * Stores the SWIM status of other nodes, and queues the status updates ("news") to piggyback on outgoing messages.
 *
 * Das, Gupta, Motivala: SWIM (DSN 2002), sections 4.1 and 4.2. A higher incarnation overrides a lower one. Within an
 * incarnation, dead overrides suspect, and suspect overrides alive. Only the node itself raises its incarnation. Unlike
 * in the paper, dead is not final: a node can return with a higher incarnation.
 */
import type { Condition, News } from "./swim-message.ts";

const RANK: { readonly [condition in Condition]: number } = { alive: 0, suspect: 1, dead: 2 };

export type NewsOptions = { readonly newsMax: number; readonly recordsMax: number };

export class NewsBuffer {
  readonly #options: NewsOptions;
  /** The newest status of each node, ordered from least to most recently changed. */
  readonly #records: Map<string, News> = new Map();
  /**
   * The status updates to disseminate, by node, each with its remaining number of transmissions. The update that has
   * waited longest is first.
   */
  readonly #queue: Map<string, { readonly news: News; left: number }> = new Map();

  constructor(options: NewsOptions) {
    this.#options = options;
  }

  recordOf(node: string): News | undefined {
    return this.#records.get(node);
  }

  /** True if this status update overrides the stored status of its node, or if none is stored. */
  isNewer({ node, condition, incarnation }: News): boolean {
    const known = this.#records.get(node);
    if (known === undefined) return true;
    if (incarnation !== known.incarnation) return incarnation > known.incarnation;
    return RANK[condition] > RANK[known.condition];
  }

  /** Stores an update as its node's newest status, and queues it for `times` transmissions, which may be 0. */
  keep(news: News, times: number): void {
    this.#records.delete(news.node);
    this.#records.set(news.node, news);
    if (times > 0) this.spread(news, times);
    if (this.#records.size <= this.#options.recordsMax) return;
    for (const node of this.#records.keys()) {
      this.#records.delete(node);
      break;
    }
  }

  /** Queues a status update for `times` transmissions, replacing any queued update about the same node. */
  spread(news: News, times: number): void {
    this.#queue.delete(news.node);
    this.#queue.set(news.node, { news, left: times });
  }

  /**
   * Returns the status updates to piggyback on one message to `peer`. An update about the peer itself comes first,
   * because only the peer can refute it.
   */
  take(peer: string): readonly News[] {
    if (this.#queue.size === 0) return NONE;
    const taken: News[] = [];
    const own = this.#queue.get(peer);
    if (own !== undefined) taken.push(this.#dequeue(peer, own));
    // Select the nodes before taking any update, because taking an update moves it to the end of the queue.
    const others: string[] = [];
    for (const node of this.#queue.keys()) {
      if (taken.length + others.length >= this.#options.newsMax) break;
      if (node !== peer) others.push(node);
    }
    for (const node of others) taken.push(this.#dequeue(node, this.#queue.get(node)!)); // `others` came from the queue
    return taken;
  }

  #dequeue(node: string, entry: { readonly news: News; left: number }): News {
    this.#queue.delete(node);
    entry.left -= 1;
    if (entry.left > 0) this.#queue.set(node, entry);
    return entry.news;
  }
}

const NONE: readonly News[] = [];
