/**
 * Hands the last record of a leaving node to a node that stays, which then spreads it like any other record.
 *
 * The confirmation uses the messages of the sync, so a node of 0.9.0 gives it too: the peer is asked for its record of
 * this node, and for its own. The latter shows whether the peer is leaving as well, and might not pass anything on.
 */
import type { MemberRecord } from "../membership.ts";
import { compareVersions, hasLeft } from "./record.ts";
import type { SyncParts } from "./sync.ts";

export class Farewell {
  readonly #parts: SyncParts;
  #isConfirmed = false;

  constructor(parts: SyncParts) {
    this.#parts = parts;
  }

  get isConfirmed(): boolean {
    return this.#isConfirmed;
  }

  /** The peers need not be neighbours. */
  ask(peers: readonly string[]): void {
    const { host, options, table, send } = this.#parts;
    // This node may have confirmed the leave of others a moment ago, and be the only one that knows of it.
    const recent = table.ages(host.clock.monotonicUs()).filter((age) => hasLeft(age) && age.ageUs < options.refreshUs);
    const names = new Set([host.name, ...recent.sort((a, b) => a.ageUs - b.ageUs).map(({ node }) => node)]);
    const records = [...names].flatMap((node) => table.get(node) ?? []).slice(0, options.recordsPerMessageMax);
    for (const peer of peers) {
      send(peer, { type: "records", records, ttls: records.map(() => options.ttl) });
      send(peer, { type: "want", nodes: [host.name, peer] });
    }
  }

  /** To be called after the records of a message were taken into the table. */
  receive(records: readonly MemberRecord[], from: string): void {
    const { host, options, table } = this.#parts;
    const own = table.get(host.name)!; // the own record is never trimmed
    const hasOwn = hasLeft(own) && records.some((it) => it.node === own.node && compareVersions(it, own) === 0);
    // Where a message holds only one record, the peer's own is known from another.
    const peer = options.recordsPerMessageMax === 1 ? table.get(from) : records.find(({ node }) => node === from);
    this.#isConfirmed ||= hasOwn && peer !== undefined && !hasLeft(peer);
  }
}
