/** Tracks the open transactions of an embedded store's only client, and the order of their snapshots. */
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { MultipartCommit } from "./commit-in-parts.ts";
import type { Contender } from "./protocol.ts";

type Link = { readonly limit: Timestamp; older: Link | null; newer: Link | null };

export class OpenTransactions {
  /**
   * Commits a large transaction by calling the embedded store directly. Resolves with the commit timestamp, or with
   * null if two phases are needed.
   */
  commitInParts: (commit: MultipartCommit) => Promise<Timestamp | null> = async () => null;
  /** The open transactions, each with the list node of its latest snapshot, or null if it has taken none. */
  readonly #links = new Map<Contender, Link | null>();
  // The head of a linked list of snapshots, newest first. Invariant: it has exactly the nodes in `#links`, and their
  // limits descend.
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

  /**
   * Records that a transaction has taken a snapshot, which sees nothing above `limit`. Ignored if the transaction is
   * not open.
   */
  noteSnapshot(txn: Contender, limit: Timestamp): void {
    if (!this.#links.has(txn)) return;
    this.#unlink(txn);
    const link = { limit, older: this.#newest, newer: null };
    if (this.#newest !== null) this.#newest.newer = link;
    this.#links.set(txn, (this.#newest = link));
  }

  /**
   * Returns the lowest timestamp at which `txn` can commit without being visible to an open snapshot. Returns 0 if
   * there is no snapshot, or its own is the newest.
   */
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
