/**
 * Watches the size of a node's snapshots. A leader does not send a snapshot above `snapshotBytesMax`, so no member can
 * then join, or catch up from behind the log. This file warns early, and tells every member if the leader's snapshot is
 * too large.
 */
import type { Host } from "../../sim/host.ts";
import { membersOf } from "./configuration.ts";
import type { RaftCore } from "./core.ts";
import type { NodeId } from "./message.ts";
import { type RaftOptions, snapshotBytesMaxOf } from "./options.ts";
import type { SnapshotNote } from "./snapshot-notes.ts";

export type LimitInit = {
  readonly host: Host;
  readonly core: RaftCore;
  readonly options: RaftOptions;
  /** Sends a control message about snapshots to all other members. */
  readonly broadcast: (note: SnapshotNote) => void;
  /**
   * Schedules a snapshot of the applied entries. This function must not re-enter the Raft node's processing
   * synchronously.
   */
  readonly requestSnapshot: () => void;
};

/** The fractions of the limit above which a snapshot's size is logged, in ascending order. */
const LOGGED_SHARES = [0.5, 0.75, 0.9, 1];
/**
 * Until the first size warning, the next snapshot is taken before the state can grow past this fraction of the size
 * limit. The warning then comes before the limit is reached.
 */
const MEASURED_SHARE = 0.75;
/** Number of heartbeat intervals between two reports of an oversized snapshot. */
const REPORT_HEARTBEATS = 2;
/** Minimum time between two snapshots that are taken only to see whether an oversized state has shrunk. */
const RETAKE_PAUSE_US = 30_000_000;

export class SnapshotLimit {
  readonly #init: LimitInit;
  readonly #bytesMax: number;
  /** The number of `LOGGED_SHARES` that the latest snapshot exceeds. */
  #level = 0;
  /** A leader's latest report of an oversized snapshot, and the time at which the report expires. */
  #report = { from: 0, bytes: 0, untilUs: 0 };
  #reportDueUs = 0;
  #retakeFromUs = 0;

  constructor(init: LimitInit) {
    this.#init = init;
    this.#bytesMax = snapshotBytesMaxOf(init.options);
  }

  get #bytes(): number {
    return this.#init.core.snapshot?.data.length ?? 0;
  }

  /**
   * The size from which the snapshot thresholds that grow with the state are computed. It is normally the latest
   * snapshot's size. Until the first size warning, it is capped so that the state cannot come close to the size limit
   * before the next snapshot measures it.
   */
  get growthBytes(): number {
    const bytes = this.#bytes;
    return this.#level === 0 ? Math.min(bytes, MEASURED_SHARE * this.#bytesMax - bytes) : bytes;
  }

  /** Logs the size of the latest snapshot if it has passed another fraction of the limit. Call it for each snapshot. */
  review(): void {
    const bytes = this.#bytes;
    const before = this.#level;
    this.#level = LOGGED_SHARES.filter((share) => bytes > share * this.#bytesMax).length;
    const { host, core, options } = this.#init;
    // Do not warn in a group of one node, which never sends a snapshot, unless the user has set the limit explicitly.
    const isAlone = options.snapshotBytesMax === undefined && membersOf(core.configuration).length <= 1;
    if (this.#level <= before || isAlone) return;
    const isOver = bytes > this.#bytesMax;
    const size = `The snapshot has ${bytes} bytes, and the limit for sending one is ${this.#bytesMax}.`;
    const effect = "no member can be added or replaced, and a member that lags behind the log cannot catch up.";
    const message = `${size} ${isOver ? "Until the state shrinks," : "Above that size,"} ${effect}`;
    host.mark(isOver ? "raft.snapshot-oversized" : "raft.snapshot-near-limit");
    host.log(message, undefined, isOver ? "error" : "warn");
  }

  /** Called when this node sends a heartbeat. If its snapshot is oversized, it reports that to its followers. */
  onHeartbeat(): void {
    if (this.#bytes <= this.#bytesMax) return;
    const { host, core, options, broadcast } = this.#init;
    const nowUs = host.clock.monotonicUs();
    if (nowUs < this.#reportDueUs) return;
    this.#reportDueUs = nowUs + REPORT_HEARTBEATS * options.heartbeatUs;
    broadcast({ kind: "oversized", bytes: this.#bytes });
    if (core.hasFollowerBehindLog) this.#retakeEverywhere();
  }

  onNote(from: NodeId, note: SnapshotNote): void {
    const { host, options } = this.#init;
    if (note.kind === "retake") this.#retake();
    if (note.kind === "oversized")
      this.#report = { from, bytes: note.bytes, untilUs: host.clock.monotonicUs() + options.electionTimeoutUsMax };
  }

  /**
   * Returns the reason why the leader cannot send its snapshot to a new member, or null if it can. If the snapshot is
   * too large, this also asks the members to take new snapshots, so that a later call succeeds if the state has shrunk.
   */
  checkSendable(): string | null {
    const { host, core } = this.#init;
    const { from, bytes, untilUs } = this.#report;
    const isReported = from === core.leader && host.clock.monotonicUs() < untilUs;
    if (core.role === "leader" ? this.#bytes <= this.#bytesMax : !isReported) return null;
    this.#retakeEverywhere();
    const size = `The leader's snapshot has ${core.role === "leader" ? this.#bytes : bytes} bytes`;
    return `${size}, which is too large to send: the limit is ${this.#bytesMax}. Shrink the state, and try again.`;
  }

  #retakeEverywhere(): void {
    this.#init.broadcast({ kind: "retake" });
    this.#retake();
  }

  #retake(): void {
    const { host, core, requestSnapshot } = this.#init;
    const nowUs = host.clock.monotonicUs();
    if (this.#bytes <= this.#bytesMax || core.commit === core.snapshot?.index || nowUs < this.#retakeFromUs) return;
    this.#retakeFromUs = nowUs + RETAKE_PAUSE_US;
    requestSnapshot();
  }
}
