/**
 * Computes the stable time T up to which history may be trimmed: no update at or below T can appear that this replica
 * does not already contain.
 *
 * Each replica reports the updates that it contains (S), the newest boot that it knows of each host, and a time that
 * all its future updates will exceed, even after a crash. Suppose that this replica has a report from every configured
 * replica, that all reports name the same boots, and that its own durable contents cover the union W of all S. Let T be
 * the least of the reported times. Then:
 *
 *     every update with a time <= T, now or in future, is in W, or is lost forever and held by no replica.
 *
 * Proof. Let update u be made by boot b of host h.
 * - If b is the boot in h's report, either u was made before the report and is in h's S, or it was made later and its
 *   time is above the reported time, and so above T.
 * - If b is an older boot, every replica knew of h's newer boot when it reported, and accepts nothing from older boots
 *   afterwards. This holds even if the replica restarts and forgets, because a message is addressed to one boot of its
 *   receiver, and b had ended before the receiver's new boot began. So u either reached some replica before that
 *   replica's report and is in its S, or exists only in messages that no replica will accept.
 * - If b is a newer boot, it normally starts from a disk that holds the updates up to the reported time, so its times
 *   are higher. If its disk has lost data, it makes no update until it contains what a replica with an intact disk
 *   reported to this very boot (`catchUpPeers` in trimmer.ts). That replica's own time had passed T by then. This holds
 *   even if that replica restarted in between, because reported times are those of durable updates.
 *
 * So the claim holds under a partition (a missing report stops trimming) and with late joiners (they are configured but
 * have not reported). It holds under wiped and rolled-back disks as long as at most `catchUpPeers` replicas lose data.
 */
import type { Clock } from "../causal/clock.ts";

export type StabilityReport = {
  /** The version vector of the updates that the reporting replica contains. */
  readonly seen: Clock;
  /** The newest incarnation number that the reporting replica knows for each host. */
  readonly boots: Clock;
  /** A logical time that all future updates of the reporting replica will exceed, even after a crash. */
  readonly time: number;
};

export class Stability {
  readonly #peers: readonly string[];
  readonly #reports: Map<string, StabilityReport> = new Map();

  constructor(peers: readonly string[]) {
    this.#peers = peers;
  }

  /**
   * Stores a peer's report, replacing its previous one. Reordered reports are safe, because an older report is still
   * true and only allows less trimming.
   */
  accept(peer: string, report: StabilityReport): void {
    this.#reports.set(peer, report);
  }

  /**
   * Returns the logical time up to which history may be trimmed. `own` is this replica's report, with its durable
   * updates as `seen`. Returns null if a peer's report is missing, names other boots, or has updates that are not
   * durable here.
   */
  stableTime(own: StabilityReport): number | null {
    let { time } = own;
    for (const peer of this.#peers) {
      const report = this.#reports.get(peer);
      if (report === undefined || !report.boots.equals(own.boots) || !own.seen.covers(report.seen)) return null;
      time = Math.min(time, report.time);
    }
    return time;
  }
}
