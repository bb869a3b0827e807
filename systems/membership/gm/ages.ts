/**
 * Sends neighbours the ages of the membership records of unreachable nodes. A node counts a record's age from when it
 * received it. Without this exchange, each new node would keep the record of a dead node for another day, and pass that
 * record on to the next new node.
 *
 * Ages have their own message type. A receiver keeps the greater age, so the message may be lost, delayed or
 * duplicated.
 */
import type { GmMessage } from "./message.ts";
import type { SyncParts } from "./sync.ts";

type AgesParts = Omit<SyncParts, "send"> & { readonly send: (peer: string, message: GmMessage) => void };

export class Ages {
  readonly #parts: AgesParts;
  /** The new neighbours that will be sent the ages of records when the pending timer fires. */
  readonly #newPeers: Set<string> = new Set();
  /**
   * Tests whether a node is reachable. The ages of reachable nodes' records are not sent, because those records will be
   * refreshed.
   */
  isReachable: (node: string) => boolean = () => false;

  constructor(parts: AgesParts) {
    this.#parts = parts;
  }

  /**
   * Call for a new neighbour. It is sent the ages of records after a delay, because it can use them only once
   * synchronization has brought it the records.
   */
  linkUp(peer: string): void {
    const { host, options, neighbours } = this.#parts;
    const onTime = (): void => {
      this.send(neighbours().filter((neighbour) => this.#newPeers.has(neighbour)));
      this.#newPeers.clear();
    };
    if (this.#newPeers.size === 0) host.timers.after(options.digestUs, onTime, { sync: true });
    this.#newPeers.add(peer);
  }

  send(peers: readonly string[]): void {
    const { host, options, table, send } = this.#parts;
    const all = table.ages(host.clock.monotonicUs()).filter(({ node }) => !this.isReachable(node));
    for (let start = 0; start < all.length; start += options.versionsPerMessageMax) {
      const ages = all.slice(start, start + options.versionsPerMessageMax);
      for (const peer of peers) send(peer, { type: "ages", ages });
    }
  }

  receive({ ages }: GmMessage & { readonly type: "ages" }): void {
    const { host, table } = this.#parts;
    for (const age of ages) table.backdate(age, host.clock.monotonicUs() - age.ageUs);
  }
}
