/**
 * The leave protocol: hands a leaving node's final record to a node that stays, which then spreads it like any other
 * record.
 *
 * The confirmation uses ordinary synchronization messages. The peer is asked for its record of the leaving node, and
 * for its own record. The latter shows whether the peer is leaving as well, in which case it might not spread anything.
 */
import type { MemberRecord } from "../membership.ts";
import { compareVersions, hasLeft } from "./record.ts";
import type { SyncParts } from "./sync.ts";

export class LeaveProtocol {
  readonly #parts: SyncParts;
  #isConfirmed = false;

  constructor(parts: SyncParts) {
    this.#parts = parts;
  }

  get isConfirmed(): boolean {
    return this.#isConfirmed;
  }

  /** Sends this node's leave record to the peers, which need not be neighbours, and requests their confirmation. */
  ask(peers: readonly string[]): void {
    const { host, options, table, send } = this.#parts;
    // Include other recent leave records: this node may have just confirmed them, and be the only node that has them.
    const recent = table.ages(host.clock.monotonicUs()).filter((age) => hasLeft(age) && age.ageUs < options.refreshUs);
    const names = new Set([host.name, ...recent.sort((a, b) => a.ageUs - b.ageUs).map(({ node }) => node)]);
    const records = [...names].flatMap((node) => table.get(node) ?? []).slice(0, options.recordsPerMessageMax);
    for (const peer of peers) {
      send(peer, { type: "records", records, ttls: records.map(() => options.ttl) });
      send(peer, { type: "want", nodes: [host.name, peer] });
    }
  }

  /**
   * Checks whether received records confirm this node's leave. Call it after the records have been added to the table.
   */
  receive(records: readonly MemberRecord[], from: string): void {
    const { host, options, table } = this.#parts;
    const own = table.get(host.name)!; // a node never trims its own record
    const hasOwn = hasLeft(own) && records.some((it) => it.node === own.node && compareVersions(it, own) === 0);
    // If a message holds only one record, the peer's own record arrives separately, so look it up in the table.
    const peer = options.recordsPerMessageMax === 1 ? table.get(from) : records.find(({ node }) => node === from);
    if (this.#isConfirmed || !hasOwn || peer === undefined || hasLeft(peer)) return;
    this.#isConfirmed = true;
    host.observe("membership.confirmed", () => ({ call: "leave", peer: from }));
  }
}
