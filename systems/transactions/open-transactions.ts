/** The open transactions of a client that is its store's only one, and the order of their snapshots. */
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { PartedCommit } from "./commit-in-parts.ts";
import type { Contender } from "./protocol.ts";

type Link = { readonly limit: Timestamp; older: Link | null; newer: Link | null };

export class OpenTransactions {
  /** A direct call of the store, which is in the same program. */
  commitInParts: (commit: PartedCommit) => Promise<Timestamp | null> = async () => null;
  /** Each with its last snapshot, if it has taken one. */
  readonly #links = new Map<Contender, Link | null>();
  // Invariant: the links from here are those of #links, and their limits descend.
  #newest: Link | null = null;

  all(): Iterable<Contender> {
    return this.#links.keys();
  }

  add(txn: Contender): void {
    this.#links.set(txn, null);
  }

  delete(txn: Contender): void {
    this.#unlink(txn);
    this.#links.delete(txn);
  }

  /** The new snapshot sees nothing above `limit`. A transaction that is not open is ignored. */
  noteSnapshot(txn: Contender, limit: Timestamp): void {
    if (!this.#links.has(txn)) return;
    this.#unlink(txn);
    const link = { limit, older: this.#newest, newer: null };
    if (this.#newest !== null) this.#newest.newer = link;
    this.#links.set(txn, (this.#newest = link));
  }

  /** The lowest timestamp at which no open snapshot sees the commit of `txn`. It is 0 if its own is the newest. */
  commitFloor(txn: Contender): Timestamp {
    const newest = this.#newest;
    return newest === null || newest === this.#links.get(txn) ? 0 : newest.limit + 1;
  }

  #unlink(txn: Contender): void {
    const link = this.#links.get(txn);
    if (!link) return;
    if (link.older !== null) link.older.newer = link.newer;
    if (link.newer === null) this.#newest = link.older;
    else link.newer.older = link.older;
  }
}
