/**
 * Lets the members of a group take large snapshots one at a time, and without an election. While a member
 * encodes a large state it applies no command, and a user's codec blocks its thread for longer than an election
 * timeout. Such a snapshot therefore has these steps:
 *
 * 1. The member repeatedly requests a turn (a "claim"), until no peer is taking a snapshot or has precedence. The
 *    member with the oldest snapshot has precedence.
 * 2. A leader transfers its leadership, if the other voters can work without it.
 * 3. The member announces how long it may block. During that pause, its silence starts no election (`RaftCore.excuse`).
 * 4. The member takes and stores the snapshot, and reports that it is done.
 *
 * If these messages are lost, two turns may overlap. That delays commands, but is safe. A state machine that keeps
 * applying commands during a snapshot needs no turns.
 */
import type { Host } from "../../sim/host.ts";
import { isQuorum, isVoter, membersOf } from "./configuration.ts";
import type { RaftCore } from "./core.ts";
import type { NodeId } from "./message.ts";
import { type RaftOptions, SNAPSHOT_BYTES_MAX } from "./options.ts";
import type { SnapshotNote } from "./snapshot-notes.ts";
import type { MemoryMachine } from "./state-machine.ts";

export type TurnsInit = {
  readonly host: Host;
  readonly core: RaftCore;
  readonly machine: MemoryMachine;
  readonly options: RaftOptions;
  /** The state size from which members take their snapshots one at a time. */
  readonly largeBytes: number;
  /** Sends a control message about snapshots to all other members. */
  readonly broadcast: (note: SnapshotNote) => void;
  /** Returns true while the node runs and needs a snapshot. */
  readonly isNeeded: () => boolean;
  readonly transferLeadership: (to: NodeId) => void;
  /** Called when it is this member's turn to take a snapshot. The node must then start that snapshot. */
  readonly onTurn: () => void;
};

/**
 * A peer's latest message that it wants to take, is taking or has finished a large snapshot, and the time at which that
 * message expires.
 */
type Peer = { readonly note: SnapshotNote; readonly untilUs: number };

/**
 * The slowest expected rate of encoding and storing a snapshot: 16 MB per second. A member uses it to tell its peers
 * how long it may block.
 */
const BYTES_PER_US = 16;
/**
 * To estimate how long a snapshot blocks, assume a state of at least this many times `largeBytes`. The size of a state
 * that has only just become large is not known yet.
 */
const UNKNOWN_SIZE_FACTOR = 32;
/**
 * The pause that a member announces before a large snapshot is at least this many times as long as its previous
 * snapshot took to encode.
 */
const PAUSE_FACTOR = 3;
/** The fraction of the shortest election timeout from which a blocked thread could cause an election. */
const LONG_BLOCK_SHARE = 0.5;
/**
 * How long a member waits for its peers' competing requests before it may take a large snapshot, as a fraction of the
 * shortest election timeout.
 */
const CLAIM_SHARE = 0.5;
/** Number of heartbeat intervals for which a member repeats the announcement of its pause before it blocks. */
const ANNOUNCEMENTS = 2;
/**
 * If a peer's snapshot overruns its announced pause, the others wait for this many more such pauses before they take
 * their own. The peer may only be slow, and a second blocked member could then leave no quorum, whereas waiting only
 * lets the log grow.
 */
const OVERRUN_FACTOR = 2;

export class SnapshotTurns {
  /** The total time for which encoding snapshots has kept commands from being applied. */
  blockedUs: number = 0;
  readonly #init: TurnsInit;
  readonly #peers: Map<NodeId, Peer> = new Map();
  #phase: "idle" | "waiting" | "granted" | "running" = "idle";
  /**
   * The time until which this member has told its peers that a snapshot may block it, or 0 if it has announced no such
   * pause.
   */
  #pauseEndUs = 0;
  /** The time that encoding the current or the previous snapshot has taken. */
  #encodeUs = 0;

  constructor(init: TurnsInit) {
    this.#init = init;
  }

  /** Returns true if a snapshot that is due may start now. Otherwise, `onTurn` is called later. */
  mayStart(): boolean {
    if (this.#phase === "idle") {
      this.#phase = this.#needsTurn() ? "waiting" : "granted";
      if (this.#phase === "waiting") this.#init.host.timers.after(0, () => this.#awaitTurn());
    }
    return this.#phase !== "waiting";
  }

  /** Calls `encode`, which does one slice of the snapshot's work, and measures how long it blocks. */
  run<T>(encode: () => T): T {
    if (this.#isNonBlocking) return encode();
    if (this.#phase !== "running") this.#encodeUs = 0;
    this.#phase = "running";
    const startUs = this.#nowUs;
    const result = encode();
    const sliceUs = this.#nowUs - startUs;
    this.#encodeUs += sliceUs;
    this.blockedUs += sliceUs;
    // If this slice blocked the thread for long, announce a pause to the peers, even if the state had seemed small.
    if (this.#isLong(sliceUs)) this.#announce();
    return result;
  }

  /**
   * Called before a received snapshot is installed. A large one blocks the thread, so this announces a pause to the
   * peers. Unlike taking a snapshot, installing one cannot wait until no peer is blocked.
   */
  beginInstall(bytes: number): void {
    if (bytes >= this.#init.largeBytes) this.#announce(bytes);
  }

  /** Called after a snapshot is stored, installed or postponed. Tells the peers that any announced pause is over. */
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
    // Tolerate the peer's silence during its announced pause. Tolerate it a little longer once the pause has ended,
    // because the peer has yet to process its queued messages.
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

  get #isNonBlocking(): boolean {
    const { machine } = this.#init;
    return "appliesDuringSnapshot" in machine && machine.appliesDuringSnapshot;
  }

  #isLong(blockedUs: number): boolean {
    return blockedUs >= LONG_BLOCK_SHARE * this.#init.options.electionTimeoutUsMin;
  }

  #needsTurn(): boolean {
    const { core, machine, largeBytes } = this.#init;
    if (this.#isNonBlocking || membersOf(core.configuration).every((id) => id === core.id)) return false;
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

  /**
   * Broadcasts this member's request to take a snapshot at every heartbeat interval, until `isDone` returns true,
   * `limitUs` has passed, or no snapshot is needed.
   */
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

  /**
   * Returns true if this member is next to take a large snapshot. The member with the oldest snapshot goes first. In a
   * tie, the leader goes last, so that its successor already has a new snapshot.
   */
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
   * Transfers the leadership before a large snapshot, unless the other responsive voters are no quorum or a follower
   * keeps lagging. A successor would have to restart the snapshot transfer to a lagging follower, and may have
   * compacted the entries that the follower needs.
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
    // Prefer the voter with the newest snapshot as successor. It will be the last to need another snapshot, and so
    // another leadership transfer.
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

  /**
   * Keeps this member from campaigning or stepping down for one election timeout after its thread was blocked. Its
   * overdue timer could otherwise fire before it has received its queued messages.
   */
  #excuseBriefly(): void {
    const { core, options } = this.#init;
    core.excuse(core.id, this.#nowUs + options.electionTimeoutUsMin, this.#nowUs);
  }
}
