/**
 * Tells neighbours how old the records of unreachable nodes are. A node counts a record's age from when it received it,
 * so without this each new node would keep a dead name for another day, and pass it on to the next one.
 *
 * Ages have a message of their own, which nodes of 0.9.0 drop. A receiver keeps the greater age, so the message may be
 * lost, late or repeated.
 */
import type { GmMessage } from "./message.ts";
import type { SyncParts } from "./sync.ts";

type AgesParts = Omit<SyncParts, "send"> & { readonly send: (peer: string, message: GmMessage) => void };

export class Ages {
  readonly #parts: AgesParts;
  /** The new neighbours that wait for the timer. */
  readonly #newPeers: Set<string> = new Set();
  /** A reachable node will replace its record, so that record's age does not matter. */
  isReachable: (node: string) => boolean = () => false;

  constructor(parts: AgesParts) {
    this.#parts = parts;
  }

  /** The ages follow after a delay, because the peer can use them only once the sync has brought it the records. */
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
