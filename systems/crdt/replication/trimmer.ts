/**
 * History trimming for a replica of one object. It sends reports to the peers, catches up after a restart, and trims up
 * to the stable time. stability.ts proves that this is safe.
 *
 * After any boot except the cluster's first, the replica may have lost its disk. So it makes no update until it durably
 * contains the updates that `catchUpPeers` peers first reported to this boot. If a peer crashes and loses updates that
 * it had reported, waiting for them would never end, so the report of that peer's next boot replaces the first.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Host } from "../../../sim/host.ts";
import type { Clock } from "../causal/clock.ts";
import type { Trimming } from "../crdt.ts";
import type { Report } from "./message.ts";
import type { Peers } from "./peers.ts";
import { Stability } from "./stability.ts";
import { type BaseOptions, integerOf } from "./options.ts";

export type TrimmingOptions = {
  /** The number of rounds between this replica's trimming reports to its peers. */
  readonly everyRounds: number;
  /**
   * After a restart, updates wait until this replica has caught up with this many peers. Trimming is safe as long as at
   * most this many replicas have their disk wiped or rolled back.
   */
  readonly catchUpPeers: number;
};

/**
 * The updates (`seen`) that this replica must fetch to catch up with a peer. `boot` is the peer's boot that reported
 * them, and can supply them while it runs.
 */
type CatchUp = { readonly boot: number; readonly seen: Clock };

type TrimmableOptions<S, O> = BaseOptions<S, O> & { readonly trimming?: TrimmingOptions };

/**
 * Throws RangeError if the trimming options are invalid, or if trimming is requested for a type that keeps no history.
 */
export function checkTrimmable<S, O>({ type, trimming, peers }: TrimmableOptions<S, O>): void {
  if (trimming === undefined) return;
  if (type.trimming === undefined) throw new RangeError(`${type.name} keeps no history that could be trimmed`);
  refuseUnknown("options.trimming", trimming, { names: "everyRounds catchUpPeers" });
  integerOf("trimming.everyRounds", trimming?.everyRounds, [1, Number.MAX_SAFE_INTEGER]);
  integerOf("trimming.catchUpPeers", trimming.catchUpPeers, [0, peers.length]);
}

export class Trimmer<S> {
  readonly #trimming: Trimming<S>;
  readonly #options: TrimmingOptions;
  readonly #peers: Peers;
  readonly #stability: Stability;
  /**
   * The catch-up target for each peer, from its first report to this boot. A report from a newer boot of the peer
   * replaces a target that has not been reached.
   */
  readonly #catchUps: Map<string, CatchUp> = new Map();
  #isCaughtUp: boolean;
  #onCaughtUp: () => void = () => {};
  readonly #whenCaughtUp: Promise<void>;
  /** The greatest logical time of any update that is durable on this replica. */
  #durableTime: number;
  #rounds = 0;

  private constructor(host: Host, trimming: Trimming<S>, options: TrimmingOptions, peers: Peers, time: number) {
    this.#trimming = trimming;
    this.#options = options;
    this.#peers = peers;
    this.#stability = new Stability(peers.names);
    this.#durableTime = time;
    this.#isCaughtUp = host.boot.isClusterFirst || options.catchUpPeers === 0;
    this.#whenCaughtUp = new Promise((done) => (this.#onCaughtUp = done));
  }

  /** Returns a trimmer, or null if trimming is not enabled. `state` is the state recovered from disk. */
  static create<S, O>(host: Host, options: TrimmableOptions<S, O>, peers: Peers, state: S): Trimmer<S> | null {
    const { trimming } = options.type;
    if (options.trimming === undefined || trimming === undefined) return null;
    return new Trimmer(host, trimming, options.trimming, peers, trimming.timeOf(state));
  }

  get isCaughtUp(): boolean {
    return this.#isCaughtUp;
  }

  get whenCaughtUp(): Promise<void> {
    return this.#whenCaughtUp;
  }

  timeOf(state: S): number {
    return this.#trimming.timeOf(state);
  }

  /**
   * Records that the updates in `durable` are on disk, and raises the durable logical time to at least `time`. Unblocks
   * local updates once the replica has caught up with enough peers.
   */
  advance(durable: Clock, time: number): void {
    this.#durableTime = Math.max(this.#durableTime, time);
    if (this.#isCaughtUp) return;
    let count = 0;
    for (const { seen } of this.#catchUps.values()) if (durable.covers(seen)) count += 1;
    if (count < this.#options.catchUpPeers) return;
    this.#isCaughtUp = true;
    this.#onCaughtUp();
  }

  /**
   * Call this once per round. Returns the report to send to all peers once in every `everyRounds` rounds, and null
   * otherwise.
   */
  nextReport(seen: Clock): Report | null {
    this.#rounds += 1;
    if (this.#rounds % this.#options.everyRounds !== 0) return null;
    return { type: "report", seen: seen.copy(), boots: this.#peers.boots(), time: this.#durableTime };
  }

  /** Processes a peer's report. The caller must have checked that the message was addressed to this boot. */
  takeReport(peer: string, report: Report, durable: Clock): void {
    this.#stability.accept(peer, report);
    this.#catchUpWith(peer, report.seen, durable);
    this.advance(durable, 0);
  }

  #catchUpWith(peer: string, seen: Clock, durable: Clock): void {
    const boot = this.#peers.bootOf(peer); // This is the reporting boot, because messages of ended boots are dropped.
    const before = this.#catchUps.get(peer);
    if (before !== undefined && (before.boot === boot || durable.covers(before.seen))) return;
    this.#catchUps.set(peer, { boot, seen });
  }

  /** Trims the state's history up to the stable time. Returns true if the trim point advanced. */
  trim(state: S, durable: Clock): boolean {
    const own = { seen: durable, boots: this.#peers.boots(), time: this.#durableTime };
    const time = this.#stability.stableTime(own);
    if (time === null || time <= this.#trimming.trimmedAt(state)) return false;
    this.#trimming.trim(state, time);
    return true;
  }
}
