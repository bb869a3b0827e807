/**
 * Lets the members of a group take large snapshots one at a time, and without an election. Encoding a large state
 * blocks a member's thread for longer than an election timeout, so such a snapshot has these steps:
 *
 * 1. The member repeats a claim until no peer is busy or has precedence. The oldest snapshot has precedence.
 * 2. A leader hands over, if the other voters can work without it.
 * 3. The member announces its pause. Until that ends, its silence starts no election (`RaftCore.excuse`).
 * 4. The member takes and stores the snapshot, and reports that it is done.
 *
 * If notes are lost, two turns may overlap. That delays commands, but is safe.
 */
import type { Host } from "../../sim/host.ts";
import { isQuorum, isVoter, membersOf } from "./configuration.ts";
import type { RaftCore } from "./core.ts";
import type { NodeId } from "./message.ts";
import { type RaftOptions, SNAPSHOT_BYTES_MAX } from "./options.ts";
import type { SnapshotNote } from "./snapshot-notes.ts";
import type { StateMachine } from "./state-machine.ts";

export type TurnsInit = {
  readonly host: Host;
  readonly core: RaftCore;
  readonly machine: StateMachine;
  readonly options: RaftOptions;
  /** The size from which a state needs a turn for its snapshot. */
  readonly largeBytes: number;
  /** Sends a note to all other members. */
  readonly broadcast: (note: SnapshotNote) => void;
  /** Returns true while the node runs and needs a snapshot. */
  readonly isNeeded: () => boolean;
  readonly transferLeadership: (to: NodeId) => void;
  /** Called when this member's turn has begun, so that the node starts the snapshot. */
  readonly onTurn: () => void;
};

/** A peer's latest note about its turn, and the time at which that note expires. */
type Peer = { readonly note: SnapshotNote; readonly untilUs: number };

/** The slowest rate of encoding and storing a snapshot that an announced pause allows for: 16 MB per second. */
const BYTES_PER_US = 16;
/** A state that has only just been found large is assumed to have up to this many times `largeBytes`. */
const UNKNOWN_SIZE_FACTOR = 32;
/** An announced pause lasts at least this many times as long as the previous snapshot took to encode. */
const PAUSE_FACTOR = 3;
/** The fraction of the shortest election timeout from which a blocked thread could cause an election. */
const LONG_BLOCK_SHARE = 0.5;
/** The fraction of the shortest election timeout for which a member waits for its peers' competing claims. */
const CLAIM_SHARE = 0.5;
/** Number of heartbeat intervals for which a member repeats the announcement of its pause before it blocks. */
const ANNOUNCEMENTS = 2;
/**
 * A peer that overruns its announced pause keeps its turn for this many more pauses. It may only be slow, and a second
 * turn could then leave no quorum, whereas waiting only lets the log grow.
 */
const OVERRUN_FACTOR = 2;

export class SnapshotTurns {
  /** The total time for which encoding large snapshots has blocked the thread. */
  blockedUs: number = 0;
  readonly #init: TurnsInit;
  readonly #peers: Map<NodeId, Peer> = new Map();
  #phase: "idle" | "waiting" | "granted" | "running" = "idle";
  /** The end of this member's announced pause, or 0 if it has announced none. */
  #pauseEndUs = 0;
  /** The time for which encoding the previous snapshot blocked the thread. */
  #encodeUs = 0;

  constructor(init: TurnsInit) {
    this.#init = init;
  }

  /**
   * True while the node must apply no entries, because its turn has begun. A snapshot can start only when the applied
   * entries are durable, which a busy follower might otherwise never reach.
   */
  get isHolding(): boolean {
    return this.#phase === "granted" && this.#nowUs < this.#pauseEndUs;
  }

  /** Returns true if a snapshot that is due may start now. Otherwise, `onTurn` is called later. */
  mayStart(): boolean {
    if (this.#phase === "idle") {
      this.#phase = this.#needsTurn() ? "waiting" : "granted";
      if (this.#phase === "waiting") this.#init.host.timers.after(0, () => this.#awaitTurn());
    }
    return this.#phase !== "waiting";
  }

  /** Calls `encode`, which takes the snapshot, and measures how long it blocks. */
  run<T>(encode: () => T): T {
    const startUs = this.#nowUs;
    this.#phase = "running";
    const result = encode();
    this.#encodeUs = this.#nowUs - startUs;
    if (!this.#isLong(this.#encodeUs)) return result;
    this.blockedUs += this.#encodeUs;
    // Storing the snapshot blocks again, so announce a pause even if the state had seemed small.
    this.#announce();
    return result;
  }

  /** Called before a received snapshot is installed, which blocks like taking one but cannot wait for a turn. */
  beginInstall(bytes: number): void {
    if (bytes >= this.#init.largeBytes) this.#announce(bytes);
  }

  /** Called after a snapshot has been stored, installed or postponed. */
  finish(): void {
    if (this.#phase !== "waiting") this.#phase = "idle";
    if (this.#pauseEndUs === 0) return;
    this.#pauseEndUs = 0;
    this.#excuseBriefly();
    this.#init.broadcast({ kind: "done", index: this.#index });
  }

  onNote(from: NodeId, note: SnapshotNote): void {
    const { core, options } = this.#init;
    const nowUs = this.#nowUs;
    if (note.kind !== "claim" && note.kind !== "busy" && note.kind !== "done") return;
    const wasBusy = this.#peers.get(from)?.note.kind === "busy";
    const untilUs = nowUs + (note.kind === "busy" ? note.pauseUs : options.electionTimeoutUsMin);
    this.#peers.set(from, { note, untilUs });
    // After a pause, the excuse lasts a little longer, because the peer has yet to process its queued messages.
    if (note.kind === "busy" || wasBusy) core.excuse(from, untilUs, nowUs);
  }

  get #nowUs(): number {
    return this.#init.host.clock.monotonicUs();
  }

  get #index(): number {
    return this.#init.core.snapshot?.index ?? 0;
  }

  get #bytes(): number {
    return this.#init.core.snapshot?.data.length ?? 0;
  }

  #isLong(blockedUs: number): boolean {
    return blockedUs >= LONG_BLOCK_SHARE * this.#init.options.electionTimeoutUsMin;
  }

  #needsTurn(): boolean {
    const { core, machine, largeBytes } = this.#init;
    if (membersOf(core.configuration).every((id) => id === core.id)) return false;
    if (this.#bytes >= largeBytes || this.#isLong(this.#encodeUs)) return true;
    const startUs = this.#nowUs;
    const isLarge = machine.isLargerThan?.(largeBytes) === true;
    if (this.#isLong(this.#nowUs - startUs)) this.#excuseBriefly();
    return isLarge;
  }

  async #awaitTurn(): Promise<void> {
    const { host, core, options, isNeeded, onTurn } = this.#init;
    const claimedUs = this.#nowUs + CLAIM_SHARE * options.electionTimeoutUsMin;
    await this.#claimUntil(() => this.#nowUs >= claimedUs && this.#hasPrecedence());
    if (core.role === "leader") await this.#handOver();
    for (let i = 0; i < ANNOUNCEMENTS && isNeeded(); i++) {
      this.#announce();
      await host.timers.sleep(options.heartbeatUs);
    }
    this.#phase = isNeeded() ? "granted" : "idle";
    if (this.#phase === "idle") return;
    host.mark(core.role === "leader" ? "raft.snapshot-turn-as-leader" : "raft.snapshot-turn");
    onTurn();
  }

  /** Repeats this member's claim until `isDone` returns true, `limitUs` has passed, or no snapshot is needed. */
  async #claimUntil(isDone: () => boolean, limitUs: number = Infinity): Promise<void> {
    const { host, core, options, broadcast, isNeeded } = this.#init;
    const endUs = this.#nowUs + limitUs;
    while (isNeeded() && !isDone() && this.#nowUs < endUs) {
      broadcast({ kind: "claim", index: this.#index, isLeader: core.role === "leader" });
      await host.timers.sleep(options.heartbeatUs);
    }
  }

  #isPeerBusy(): boolean {
    return [...this.#peers.values()].some(
      ({ note, untilUs }) => note.kind === "busy" && this.#nowUs < untilUs + OVERRUN_FACTOR * note.pauseUs,
    );
  }

  /** Among equally old snapshots the leader's is last, so that its successor already has a new one. */
  #hasPrecedence(): boolean {
    const { core } = this.#init;
    if (this.#isPeerBusy()) return false;
    for (const [id, { note, untilUs }] of this.#peers) {
      if (note.kind !== "claim" || untilUs <= this.#nowUs) continue;
      const order = note.index - this.#index || Number(note.isLeader) - Number(core.role === "leader") || id - core.id;
      if (order < 0) return false;
    }
    return true;
  }

  /**
   * Transfers the leadership, unless the other voters are no quorum or a follower keeps lagging. A successor would have
   * to restart that follower's snapshot, and may have compacted the entries that it needs.
   */
  async #handOver(): Promise<void> {
    const { host, core, options, isNeeded, transferLeadership } = this.#init;
    if (isQuorum(core.configuration, (id) => id === core.id)) return;
    const { commit } = core;
    // A follower that installs a snapshot is silent, but has not caught up.
    const haveCaughtUp = (): boolean =>
      !this.#isPeerBusy() && core.responsiveMatches.every(({ index }) => index >= commit);
    await this.#claimUntil(haveCaughtUp, this.#pauseUs(this.#bytes));
    const successors = core.responsiveMatches.map(({ node }) => node).filter((id) => isVoter(core.configuration, id));
    if (!isNeeded() || !haveCaughtUp() || !isQuorum(core.configuration, (id) => successors.includes(id))) return;
    // Prefer the voter with the newest snapshot, which will be the last to hand over again.
    const indexOf = (id: NodeId): number => {
      const note = this.#peers.get(id)?.note;
      return note !== undefined && "index" in note ? note.index : 0;
    };
    host.mark("raft.snapshot-handover");
    transferLeadership(successors.sort((a, b) => indexOf(b) - indexOf(a))[0]!); // A quorum is not empty.
    await this.#claimUntil(() => !core.isTransferring && core.leader !== 0, 2 * options.electionTimeoutUsMax);
  }

  /** Returns a generous bound on the time to encode and store a state that had `bytes`, and may have doubled since. */
  #pauseUs(bytes: number): number {
    const { options, largeBytes } = this.#init;
    const bytesMax = Math.max(2 * bytes, Math.min(UNKNOWN_SIZE_FACTOR * largeBytes, SNAPSHOT_BYTES_MAX));
    return options.electionTimeoutUsMax + Math.max(PAUSE_FACTOR * this.#encodeUs, Math.ceil(bytesMax / BYTES_PER_US));
  }

  #announce(bytes: number = this.#bytes): void {
    const { core, broadcast } = this.#init;
    const pauseUs = this.#pauseUs(bytes);
    this.#pauseEndUs = this.#nowUs + pauseUs;
    core.excuse(core.id, this.#pauseEndUs, this.#nowUs);
    broadcast({ kind: "busy", pauseUs });
  }

  /** Gives this member time after a block to receive its queued messages, because its overdue timer may fire first. */
  #excuseBriefly(): void {
    const { core, options } = this.#init;
    core.excuse(core.id, this.#nowUs + options.electionTimeoutUsMin, this.#nowUs);
  }
}
