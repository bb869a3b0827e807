/**
 * The Raft protocol of one node, as a state machine without I/O or a clock. Its inputs are messages, ticks and
 * requests, each with the current time. Its outputs are messages, state to persist, the commit index and confirmed
 * reads. A message that depends on unsaved state is held back until the driver calls `saved`.
 *
 * The protocol follows the Raft paper, with PreVote and CheckQuorum from Ongaro's thesis (sections 9.6 and 6.2).
 *
 * The driver (node.ts) calls one input method at a time. It then collects the outputs with the `take…` methods, and
 * applies the committed entries. The core's only callbacks are those of `CoreInit`.
 */
import { crc32 } from "../kit/checksum.ts";
import type { ChangeRefusal, MembershipChange } from "./changes.ts";
import { type Configuration, isQuorum, isVoter, membersOf } from "./configuration.ts";
import { ConfigurationLog, configurationEntry } from "./configuration-log.ts";
import { type FollowerMatch, Leadership, type LeaderContext } from "./leader.ts";
import { type RaftLog, UNKNOWN_TERM } from "./log.ts";
import type {
  AppendMessage,
  AppendReply,
  Entry,
  ForwardMessage,
  HeartbeatMessage,
  Message,
  NodeId,
  ReadIndexMessage,
  ReadIndexReply,
  Snapshot,
  SnapshotChunk,
  SnapshotPart,
  VoteMessage,
  VoteReply,
} from "./message.ts";
import type { RaftOptions } from "./options.ts";
import { Outbox } from "./outbox.ts";
import { type StepListener, stepOfMessage } from "./step.ts";
import { SnapshotAssembly, type SnapshotSink } from "./snapshot-assembly.ts";

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

export type HardState = { readonly term: number; readonly vote: NodeId; readonly commit: number };

/**
 * A batch of state to persist: the term, vote and commit index, and new entries. The entries replace the stored log
 * from their first index on.
 */
export type UnsavedState = HardState & {
  /**
   * The sequence number of the latest state change in this batch. Messages that wait for that change are released when
   * the batch is durable.
   */
  readonly sequence: number;
  readonly entries: readonly Entry[];
  /** The last index of the log, including this batch's entries. */
  readonly lastIndex: number;
  readonly lastTerm: number;
};

export type ReadState = { readonly context: number; readonly index: number };

export type CoreInit = {
  readonly id: NodeId;
  /** The configuration at the log's base: that of the snapshot, or the group's initial configuration. */
  readonly configuration: Configuration;
  readonly options: RaftOptions;
  /** Returns a uniformly random integer from `min` to `max`, inclusive. */
  readonly randomBetween: (min: number, max: number) => number;
  readonly hardState: HardState;
  /** The recovered log, all of which must be durable. Only the core may change it afterwards. */
  readonly log: RaftLog;
  /** The latest snapshot, or null if there is none. Its index is at least the log's base index. */
  readonly snapshot: Snapshot | null;
  readonly nowUs: number;
  /**
   * Called synchronously after each atomic protocol step (step.ts). The listener may read the core's state, but must
   * not change it.
   */
  readonly onStep?: StepListener;
  /** Returns the sink that collects the chunks of an incoming snapshot. By default, they are collected in memory. */
  readonly sinkFor?: ((first: SnapshotPart) => SnapshotSink) | undefined;
};

/**
 * Thrown if a safety invariant of Raft is violated, such as two leaders in one term or the truncation of a committed
 * entry. The node must stop.
 */
export class RaftInvariantError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "RaftInvariantError";
  }
}

/** Shared empty arrays, which avoid allocations because most inputs produce no reads or marks. */
const NO_READS: readonly ReadState[] = [];
const NO_CONTEXTS: readonly number[] = [];
const NO_MARKS: readonly string[] = [];

export class RaftCore {
  readonly id: NodeId;
  readonly #configurations: ConfigurationLog;
  /** The voters of the current configuration other than this node, including outgoing voters. */
  #others: readonly NodeId[] = [];
  readonly #options: RaftOptions;
  readonly #randomBetween: (min: number, max: number) => number;
  readonly #log: RaftLog;
  readonly #leaderContext: Omit<LeaderContext, "term">;

  // Invariant: `#term` never decreases. `#vote` is the only candidate that this node has voted for in `#term`, or 0.
  #term: number;
  #vote: NodeId;
  // Invariant: log.baseIndex <= #commit <= log.lastIndex; it never decreases.
  #commit: number;
  #role: Role = "follower";
  #leader: NodeId = 0;
  /** The leader's state for the current term. It is null exactly when this node is not the leader. */
  #leadership: Leadership | null = null;
  #snapshot: Snapshot | null;
  #nowUs: number;

  #electionTimeoutUs = 0;
  #electionDeadlineUs = 0;
  /** The time at which this node last received a message from the leader of its term. */
  #leaderHeardUs = 0;
  /**
   * With lease reads, grant no vote before this time, except in a leadership transfer. The leader's read lease relies
   * on it.
   */
  #noVoteUntilUs = 0;
  /**
   * The end of the pause that this node has announced for a large snapshot. Until then, the silence of its peers makes
   * it neither campaign nor step down.
   */
  #excusedUntilUs = 0;
  /**
   * The term whose leader has announced a pause for a large snapshot, and the end of that pause. This node does not
   * campaign until then.
   */
  #leaderPause = { term: 0, untilUs: 0 };
  /** The nodes that have granted their vote or pre-vote in the current election. */
  readonly #grants: Set<NodeId> = new Set();

  #durableTerm: number;
  #durableVote: NodeId;
  // Invariant: the log on disk is durable and equal to the log in memory up to this index.
  #durableIndex: number;
  /** The first log index that `takeUnsaved` has not yet returned for persisting. */
  #unsavedFrom: number;
  readonly #outbox: Outbox;
  readonly #onStep: StepListener;
  #readStates: ReadState[] = [];
  #readFailures: number[] = [];
  #marks: string[] = [];
  #changedFrom = 0;
  #stepChangedFrom = 0;
  readonly #assembly: SnapshotAssembly;
  #install: Snapshot | null = null;
  #isInstalling = false;
  /**
   * True if a candidate with a less up-to-date log has requested this node's vote since this node last campaigned or
   * had a leader. A learner may then campaign.
   */
  #hasRefusedLog = false;

  constructor(init: CoreInit) {
    this.id = init.id;
    this.#configurations = new ConfigurationLog(init.log.baseIndex, init.configuration);
    for (const entry of init.log.slice(init.log.baseIndex + 1, init.log.lastIndex)) this.#configurations.append(entry);
    this.#configurationChanged();
    this.#options = init.options;
    this.#randomBetween = init.randomBetween;
    this.#log = init.log;
    this.#term = init.hardState.term;
    this.#vote = init.hardState.vote;
    this.#commit = Math.max(init.hardState.commit, init.log.baseIndex);
    this.#snapshot = init.snapshot;
    this.#durableTerm = init.hardState.term;
    this.#durableVote = init.hardState.vote;
    this.#durableIndex = init.log.lastIndex;
    this.#unsavedFrom = init.log.lastIndex + 1;
    this.#nowUs = init.nowUs;
    this.#onStep = init.onStep ?? (() => undefined);
    this.#assembly = new SnapshotAssembly(init.sinkFor);
    this.#outbox = new Outbox((message) => stepOfMessage(message, this.#onStep));
    if (this.#commit > init.log.lastIndex) {
      throw new RaftInvariantError(`The commit index ${this.#commit} is above the last index ${init.log.lastIndex}.`);
    }
    this.#leaderContext = {
      id: this.id,
      configurations: this.#configurations,
      appendConfiguration: (configuration) => {
        const index = this.#log.lastIndex + 1;
        this.#appendToLog(configurationEntry(index, this.#term, configuration));
        this.#onStep("propose", index);
      },
      options: this.#options,
      log: this.#log,
      commit: () => this.#commit,
      commitTo: (index) => {
        this.#commitTo(index);
        this.#onStep("advance-commit", index);
      },
      snapshot: () => this.#snapshot,
      send: (message) => this.#send(message),
      readConfirmed: (context, index) => this.#readStates.push({ context, index }),
      readFailed: (context) => this.#readFailures.push(context),
      mark: (name) => this.#marks.push(name),
      step: this.#onStep,
    };
    // A restarted node may have promised a leader not to vote just before it crashed. That promise is not stored, so
    // renew it.
    if (this.#term > 0) this.#promiseNotToVote();
    this.#drawElectionTimeout();
    if (init.options.firstElectionUs !== undefined)
      this.#electionDeadlineUs = this.#nowUs + init.options.firstElectionUs;
    if (init.options.hasInstantElection === true && isQuorum(this.#configurations.current, (id) => id === this.id))
      this.#electionDeadlineUs = this.#nowUs;
  }

  // Read-only state

  get term(): number {
    return this.#term;
  }
  get vote(): NodeId {
    return this.#vote;
  }
  get role(): Role {
    return this.#role;
  }
  /** The id of the current term's leader, or 0 if it is unknown. */
  get leader(): NodeId {
    return this.#leader;
  }
  get commit(): number {
    return this.#commit;
  }
  get durableTerm(): number {
    return this.#durableTerm;
  }
  get durableVote(): NodeId {
    return this.#durableVote;
  }
  get durableIndex(): number {
    return this.#durableIndex;
  }
  /** A read-only view of the log. Only the core may change the log. */
  get log(): Pick<RaftLog, "baseIndex" | "baseTerm" | "bytes" | "lastIndex" | "lastTerm" | "termAt" | "at" | "slice"> {
    return this.#log;
  }
  /** The latest configuration in the log. It takes effect when it is appended, even before it is committed. */
  get configuration(): Configuration {
    return this.#configurations.current;
  }
  /** Returns the configuration in effect at a log index, which must not be below the log's base. */
  configurationAt(index: number): Configuration {
    return this.#configurations.at(index);
  }
  /**
   * On a leader, the index up to which each follower has durably stored the log, ordered by id. Null on other nodes.
   */
  get matches(): readonly FollowerMatch[] | null {
    return this.#leadership?.matches() ?? null;
  }
  /**
   * The match index of each follower that has responded within the longest election timeout. Empty unless this node
   * leads.
   */
  get responsiveMatches(): readonly FollowerMatch[] {
    return this.#leadership?.responsiveMatches(this.#nowUs) ?? [];
  }
  /** True if this node leads, and a responsive follower needs entries that are compacted. */
  get hasFollowerBehindLog(): boolean {
    return this.#leadership?.hasFollowerBehindLog(this.#nowUs) ?? false;
  }
  /** The latest durable snapshot, or null if there is none. */
  get snapshot(): Snapshot | null {
    return this.#snapshot;
  }
  /** Returns the snapshot that this node, as the leader, is sending to a follower. It may be older than the latest. */
  snapshotSentTo(id: NodeId): Snapshot | null {
    return this.#leadership?.snapshotSentTo(id) ?? null;
  }
  get isTransferring(): boolean {
    return this.#leadership?.isTransferring ?? false;
  }
  /** The messages that are ready to be sent. Unlike `takeMessages`, this does not remove them. */
  get messages(): readonly Message[] {
    return this.#outbox.ready;
  }

  /** Returns the time at which `tick` must next be called, on the same clock as the inputs' `nowUs`. */
  nextDeadlineUs(): number {
    return this.#leadership === null ? this.#electionDeadlineUs : this.#leadership.nextDeadlineUs();
  }

  // Outputs, which the driver collects after each input

  takeMessages(): readonly Message[] {
    return this.#outbox.take();
  }

  /** Returns and clears the confirmed reads. Each may be served once its index has been applied. */
  takeReadStates(): readonly ReadState[] {
    if (this.#readStates.length === 0) return NO_READS;
    const states = this.#readStates;
    this.#readStates = [];
    return states;
  }

  /** Returns and clears the contexts (ids) of the reads that have failed and will not be confirmed. */
  takeReadFailures(): readonly number[] {
    if (this.#readFailures.length === 0) return NO_CONTEXTS;
    const failures = this.#readFailures;
    this.#readFailures = [];
    return failures;
  }

  takeMarks(): readonly string[] {
    if (this.#marks.length === 0) return NO_MARKS;
    const marks = this.#marks;
    this.#marks = [];
    return marks;
  }

  /** Returns the lowest log index that has changed since the previous call, or 0 if the log is unchanged. */
  takeChangedFrom(): number {
    const from = this.#changedFrom;
    this.#changedFrom = 0;
    return from;
  }

  /**
   * Returns the lowest log index that has changed since the previous call, or 0. The step listener uses this,
   * independently of `takeChangedFrom`.
   */
  takeStepChangedFrom(): number {
    const from = this.#stepChangedFrom;
    this.#stepChangedFrom = 0;
    return from;
  }

  get hasUnsaved(): boolean {
    return this.#outbox.hasUnsaved;
  }

  /**
   * Returns the next batch of state to persist, or null if there is none. The driver must make batches durable in this
   * order, and pass each to `saved`.
   */
  takeUnsaved(): UnsavedState | null {
    if (!this.hasUnsaved) return null;
    const sequence = this.#outbox.takeUnsaved();
    const { lastIndex, lastTerm } = this.#log;
    const entries = this.#log.slice(this.#unsavedFrom, lastIndex);
    this.#unsavedFrom = lastIndex + 1;
    const { term, vote, commit } = { term: this.#term, vote: this.#vote, commit: this.#commit };
    this.#onStep("write", term, vote, commit, lastIndex, lastTerm);
    return { sequence, term, vote, commit, entries, lastIndex, lastTerm };
  }

  /**
   * Returns a completely received snapshot, or null if there is none. The driver must make it durable, restore the
   * state machine from it, and then call `snapshotInstalled`.
   */
  takeInstall(): Snapshot | null {
    const snapshot = this.#install;
    this.#install = null;
    return snapshot;
  }

  // Inputs

  tick(nowUs: number): void {
    this.#nowUs = nowUs;
    if (this.#leadership !== null) {
      if (this.#leadership.tick(nowUs, nowUs < this.#excusedUntilUs)) return;
      this.#marks.push("raft.check-quorum-step-down");
      this.#becomeFollower(this.#term, 0);
      return;
    }
    if (nowUs < this.#electionDeadlineUs) return;
    if (nowUs < this.#excusedUntilUs || this.#isLeaderExcused(nowUs)) {
      this.#drawElectionTimeout();
      return;
    }
    // Do not campaign while a snapshot is being installed, because the log is about to be replaced.
    if (this.#isInstalling) {
      this.#drawElectionTimeout();
      return;
    }
    this.#campaign(false);
  }

  step(message: Message, nowUs: number): void {
    this.#nowUs = nowUs;
    // Check only the receiver, and accept messages from any sender. A sender outside this node's configuration may know
    // of a newer one (Raft thesis, section 4.1).
    if (message.to !== this.id) return;
    if (message.term > this.#term && !this.#hasProposedTerm(message)) {
      const isPromised = this.#hasLiveLeader() || this.#nowUs < this.#noVoteUntilUs;
      if (message.kind === "vote" && !message.isTransfer && isPromised) {
        this.#marks.push("raft.vote-ignored-in-lease");
        return;
      }
      this.#becomeFollower(message.term, isFromLeader(message) ? message.from : 0);
    }
    // A pre-vote asks for the sender's term plus one, so it reveals that term. Step down if it is higher. Without
    // CheckQuorum, a leader whose followers have all been replaced has no other way to learn of it, and would refuse
    // the new members forever.
    if (
      message.kind === "pre-vote" &&
      this.#role === "leader" &&
      !this.#options.hasCheckQuorum &&
      message.term - 1 > this.#term
    )
      this.#becomeFollower(message.term - 1, 0);
    this.#dispatch(message);
  }

  /**
   * Returns true for a pre-vote request or grant. Their term is only proposed, so it must not raise the receiver's
   * term.
   */
  #hasProposedTerm(message: Message): boolean {
    return message.kind === "pre-vote" || (message.kind === "pre-vote-reply" && message.isGranted);
  }

  #dispatch(message: Message): void {
    switch (message.kind) {
      case "append":
        this.#onAppend(message);
        break;
      case "append-reply":
        if (message.term !== this.#term) return;
        this.#leadership?.onAppendReply(message, this.#nowUs);
        this.#resignIfRemoved();
        break;
      case "heartbeat":
        this.#onHeartbeat(message);
        break;
      case "heartbeat-reply":
        if (message.term !== this.#term) return;
        this.#leadership?.onHeartbeatReply(message, this.#nowUs);
        break;
      case "vote":
        this.#noteRequest(message);
        this.#onVote(message);
        break;
      case "vote-reply":
        this.#onVoteReply(message);
        break;
      case "pre-vote":
        this.#noteRequest(message);
        this.#onPreVote(message);
        break;
      case "pre-vote-reply":
        this.#onPreVoteReply(message);
        break;
      case "snapshot-chunk":
        this.#onSnapshotChunk(message);
        break;
      case "snapshot-reply":
        if (message.term !== this.#term) return;
        this.#leadership?.onSnapshotReply(message, this.#nowUs);
        break;
      case "forward":
        this.#onForward(message);
        break;
      case "timeout-now":
        this.#onTimeoutNow(message.term, message.from);
        break;
      case "read-index":
        this.#onReadIndex(message);
        break;
      case "read-index-reply":
        this.#onReadIndexReply(message);
        break;
    }
  }

  /**
   * Appends a command, and returns its index. Returns 0 if this node does not lead, is transferring its leadership, or
   * has too many uncommitted bytes.
   */
  propose(data: Uint8Array, nowUs: number): number {
    const index = this.append(data, nowUs);
    if (index !== 0) this.replicate(nowUs);
    return index;
  }

  /** Sends the followers the entries that they lack, if this node leads. */
  replicate(nowUs: number): void {
    this.#nowUs = nowUs;
    this.#leadership?.replicate(nowUs);
  }

  /** Works like `propose`, but sends nothing. One call of `replicate` can then send several commands together. */
  append(data: Uint8Array, nowUs: number): number {
    this.#nowUs = nowUs;
    const leadership = this.#leadership;
    if (leadership === null || leadership.isTransferring) return 0;
    const index = this.#log.lastIndex + 1;
    const entry = { index, term: this.#term, data, checksum: crc32(data) };
    if (!leadership.proposals.admit(entry, this.#commit)) {
      this.#marks.push("raft.uncommitted-full");
      return 0;
    }
    this.#appendToLog(entry);
    this.#onStep("propose", index);
    return index;
  }

  /**
   * Forwards a command to the leader, if this node follows one. The command enters the log in the current term or
   * never, and at most once, so the call may be repeated within the term. `context` identifies the command, and must
   * increase with each command of a boot. Each boot needs its own range of contexts (kit/boot-ids.ts).
   */
  forward(data: Uint8Array, context: number): void {
    if (this.#leader === 0 || this.#leader === this.id) return;
    this.#send({ kind: "forward", from: this.id, to: this.#leader, term: this.#term, context, data });
  }

  #onForward(message: ForwardMessage): void {
    const proposals = this.#leadership?.proposals;
    if (proposals === undefined || message.term !== this.#term || proposals.isTaken(message)) return;
    if (this.propose(message.data, this.#nowUs) === 0) return;
    proposals.take(message);
    this.#marks.push("raft.forwarded");
  }

  /**
   * Starts a linearizable read (ReadIndex). Its result appears in `takeReadStates` or `takeReadFailures`, unless a
   * message is lost. `context` identifies the read, and must never be reused.
   */
  readIndex(context: number, nowUs: number): void {
    this.#nowUs = nowUs;
    if (this.#leadership !== null) {
      this.#leadership.requestRead({ from: this.id, context }, nowUs);
      return;
    }
    if (this.#leader === 0) {
      this.#readFailures.push(context);
      return;
    }
    this.#send({ kind: "read-index", from: this.id, to: this.#leader, term: this.#term, context });
  }

  /**
   * Starts to transfer the leadership to the member `to`. Returns false if this node does not lead, `to` is not another
   * voter, or a transfer is in progress.
   */
  transferLeadership(to: NodeId, nowUs: number): boolean {
    this.#nowUs = nowUs;
    return this.#leadership?.transferTo(to, nowUs) ?? false;
  }

  /**
   * Starts a membership change. Returns null if the new configuration was appended, and otherwise the reason for the
   * refusal. The change takes effect at once, but may still be lost if the leader fails before it is committed.
   */
  changeMembers(change: MembershipChange, nowUs: number): ChangeRefusal | null {
    this.#nowUs = nowUs;
    return this.#leadership === null ? "not-leader" : this.#leadership.changeMembers(change, nowUs);
  }

  /**
   * Records that the member `id`, which may be this node, may be blocked until `untilUs`. Until then, the silence
   * between that member and this node neither starts an election nor makes this node step down. For a peer, this
   * applies only if it was recently in contact as this node's leader or follower. The call produces no outputs.
   */
  excuse(id: NodeId, untilUs: number, nowUs: number): void {
    const isLeaderHeard = nowUs - this.#leaderHeardUs < this.#options.electionTimeoutUsMax;
    if (id === this.id) this.#excusedUntilUs = untilUs;
    else if (this.#leadership !== null) this.#leadership.excuse(id, untilUs, nowUs);
    else if (id === this.#leader && (isLeaderHeard || this.#isLeaderExcused(nowUs)))
      this.#leaderPause = { term: this.#term, untilUs };
  }

  #isLeaderExcused(nowUs: number): boolean {
    return this.#leaderPause.term === this.#term && nowUs < this.#leaderPause.untilUs;
  }

  /** Called when a batch from `takeUnsaved` is durable. Releases the messages that waited for it. */
  saved(unsaved: UnsavedState, nowUs: number): void {
    this.#nowUs = nowUs;
    this.#durableTerm = unsaved.term;
    this.#durableVote = unsaved.vote;
    this.#onStep("sync", unsaved.lastIndex);
    // The log may have been truncated during the write. If the batch's last entry still has the same term, so has every
    // entry before it (Raft paper, section 5.3).
    const isStillInLog = this.#log.termAt(unsaved.lastIndex) === unsaved.lastTerm;
    if (isStillInLog && unsaved.lastIndex > this.#durableIndex) this.#durableIndex = unsaved.lastIndex;
    this.#outbox.saved(unsaved.sequence, this.#term);
    if (this.#role === "candidate" && this.#durableTerm === this.#term && !this.#grants.has(this.id)) {
      this.#onStep("send-vote", this.id);
      this.#countGrant(this.id);
    }
    this.#leadership?.ownLogIsDurable(this.#durableIndex, nowUs);
    this.#resignIfRemoved();
  }

  /**
   * Called when a snapshot that this node took is durable. Compacts the log up to `upTo`, or less if a follower still
   * needs the entries.
   */
  snapshotTaken(snapshot: Snapshot, upTo: number): void {
    this.#snapshot = snapshot;
    const compactTo = this.#leadership?.compactableUpTo(upTo, this.#nowUs) ?? upTo;
    if (compactTo <= this.#log.baseIndex) return;
    this.#log.compactTo(compactTo);
    this.#configurations.compactTo(compactTo);
  }

  /** Gives up sending a snapshot to a follower. Its next reply starts a new transfer. The call produces no outputs. */
  abandonSnapshot(to: NodeId): void {
    this.#leadership?.abandonSnapshot(to);
  }

  /**
   * Called when the snapshot from `takeInstall` is durable and the state machine is restored from it. `configuration`
   * is the configuration in that snapshot.
   */
  snapshotInstalled(snapshot: Snapshot, configuration: Configuration, nowUs: number): void {
    this.#nowUs = nowUs;
    this.#isInstalling = false;
    this.#snapshot = snapshot;
    this.#log.reset(snapshot);
    this.#configurations.reset(snapshot.index, configuration);
    this.#configurationChanged();
    this.#commit = snapshot.index;
    this.#durableIndex = snapshot.index;
    this.#unsavedFrom = snapshot.index + 1;
    this.#stepChangedFrom = snapshot.index + 1;
    this.#onStep("install", snapshot.index, snapshot.term);
    this.#marks.push("raft.snapshot-installed");
    if (this.#leader !== 0) this.#acknowledge(this.#leader, snapshot.index);
  }

  // Roles

  #becomeFollower(term: number, leader: NodeId): void {
    const isNewTerm = term > this.#term;
    const isResigning = this.#role === "candidate" || this.#role === "leader";
    if (isNewTerm) {
      this.#term = term;
      this.#vote = 0;
      this.#outbox.changed();
    }
    this.#endLeadership();
    if (this.#role !== "follower" || leader !== 0) this.#drawElectionTimeout();
    this.#role = "follower";
    this.#leader = leader;
    this.#leaderHeardUs = this.#nowUs;
    if (isNewTerm) this.#onStep("step-down", term);
    else if (isResigning) this.#onStep("resign");
  }

  /** Steps down if this leader has committed the configuration that removes it from the voters. */
  #resignIfRemoved(): void {
    if (this.#leadership?.isRemoved === true) this.#becomeFollower(this.#term, 0);
  }

  #endLeadership(): void {
    if (this.#leadership === null) return;
    this.#leadership.end();
    this.#leadership = null;
  }

  #campaign(isTransfer: boolean): void {
    if (!this.#mayCampaign()) {
      this.#leader = 0;
      this.#drawElectionTimeout();
      return;
    }
    this.#hasRefusedLog = false;
    const isAlone = isQuorum(this.#configurations.current, (id) => id === this.id);
    if (this.#options.hasPreVote && !isTransfer && !isAlone) {
      this.#askForPreVotes();
      return;
    }
    this.#becomeCandidate(isTransfer);
  }

  /**
   * Returns true if this node may start an election. Besides voters, two kinds of node may:
   *
   * - A voter whose removal is not committed. It may have the only log that can win, while the others still need its
   *   vote (Raft thesis, section 4.2.2). It does not count its own vote.
   * - A learner that has refused its vote to a less up-to-date log. That candidate has a promotion of this learner,
   *   which a later leader has truncated here. It cannot win without this node, and its longer log may keep all other
   *   voters from winning.
   */
  #mayCampaign(): boolean {
    const { current, index } = this.#configurations;
    if (this.#hasRefusedLog && current.learners.includes(this.id)) return true;
    return isVoter(current, this.id) || (index > this.#commit && isVoter(this.#configurations.at(index - 1), this.id));
  }

  #askForPreVotes(): void {
    this.#role = "pre-candidate";
    this.#leader = 0;
    this.#grants.clear();
    this.#grants.add(this.id);
    this.#drawElectionTimeout();
    this.#onStep("poll");
    for (const to of this.#others) this.#send(this.#voteRequest("pre-vote", to, this.#term + 1, false));
  }

  #becomeCandidate(isTransfer: boolean): void {
    const isPolled = this.#role === "pre-candidate";
    this.#role = "candidate";
    this.#leader = 0;
    this.#grants.clear();
    this.#term += 1;
    this.#vote = this.id;
    this.#outbox.changed();
    this.#drawElectionTimeout();
    this.#onStep(isPolled ? "polled-timeout" : "timeout");
    // Send the vote requests only once the new term and this node's own vote are durable. `saved` then counts that
    // vote.
    for (const to of this.#others) this.#sendWhenDurable(this.#voteRequest("vote", to, this.#term, isTransfer));
  }

  #voteRequest(kind: "vote" | "pre-vote", to: NodeId, term: number, isTransfer: boolean): VoteMessage {
    const { lastIndex, lastTerm } = this.#log;
    return { kind, from: this.id, to, term, lastIndex, lastTerm, isTransfer };
  }

  #becomeLeader(): void {
    this.#role = "leader";
    this.#leader = this.id;
    this.#leadership = new Leadership({ ...this.#leaderContext, term: this.#term }, this.#durableIndex, this.#nowUs);
    this.#onStep("become-leader");
    // Append a no-op, because entries of earlier terms can be committed only together with an entry of the leader's
    // term (Raft paper, section 8).
    this.#appendToLog({ index: this.#log.lastIndex + 1, term: this.#term, data: new Uint8Array(0), checksum: 0 });
    this.#onStep("propose", this.#log.lastIndex);
    this.#leadership.replicate(this.#nowUs);
  }

  #drawElectionTimeout(): void {
    this.#electionTimeoutUs = this.#randomBetween(
      this.#options.electionTimeoutUsMin,
      this.#options.electionTimeoutUsMax,
    );
    this.#electionDeadlineUs = this.#nowUs + this.#electionTimeoutUs;
  }

  // Elections

  /**
   * With CheckQuorum, returns true if this node leads, or has received a message from its leader within the shortest
   * election timeout. It may then ignore candidates, because a leader without a quorum steps down by itself.
   */
  #hasLiveLeader(): boolean {
    if (!this.#options.hasCheckQuorum || this.#leader === 0) return false;
    return this.#role === "leader" || this.#nowUs - this.#leaderHeardUs < this.#options.electionTimeoutUsMin;
  }

  #noteRequest({ lastTerm, lastIndex }: VoteMessage): void {
    if (!this.#hasLiveLeader() && !this.#log.isCoveredBy(lastTerm, lastIndex)) this.#hasRefusedLog = true;
  }

  #promiseNotToVote(): void {
    if (this.#options.hasLeaseReads) this.#noVoteUntilUs = this.#nowUs + this.#options.electionTimeoutUsMin;
  }

  #onVote(message: VoteMessage): void {
    if (message.term < this.#term) {
      this.#replyToVote(message.from, false);
      return;
    }
    const isVoteFree = this.#vote === message.from || (this.#vote === 0 && this.#leader === 0);
    // The election restriction: never vote for a candidate whose log may lack a committed entry (Raft paper, section
    // 5.4.1).
    const isUpToDate = this.#log.isCoveredBy(message.lastTerm, message.lastIndex);
    // The promise not to vote during the leader's read lease holds across terms, because any other message may already
    // have moved this node to the candidate's term.
    const isUnderPromise = !message.isTransfer && this.#nowUs < this.#noVoteUntilUs;
    const isGranted = isVoteFree && isUpToDate && !isUnderPromise;
    if (isGranted) {
      if (this.#role === "pre-candidate") this.#becomeFollower(this.#term, 0);
      if (this.#vote !== message.from) this.#outbox.changed();
      this.#vote = message.from;
      this.#onStep("grant-vote", message.from, message.lastTerm, message.lastIndex);
      this.#electionDeadlineUs = this.#nowUs + this.#electionTimeoutUs;
    }
    this.#replyToVote(message.from, isGranted);
  }

  /**
   * Replies to a vote request once the vote is durable (Raft paper, figure 2). Otherwise the node could restart and
   * vote for another candidate in the same term.
   */
  #replyToVote(to: NodeId, isGranted: boolean): void {
    const reply: VoteReply = { kind: "vote-reply", from: this.id, to, term: this.#term, isGranted };
    this.#sendWhenDurable(reply);
  }

  #onVoteReply(reply: VoteReply): void {
    // Ignore a vote from an earlier term, which belongs to an earlier election of this node.
    if (reply.term !== this.#term) return;
    if (this.#role !== "candidate") return;
    if (reply.isGranted) this.#countGrant(reply.from);
  }

  #countGrant(from: NodeId): void {
    this.#grants.add(from);
    this.#onStep("count-vote", from);
    if (this.#isGrantedByQuorum()) this.#becomeLeader();
  }

  #onPreVote(message: VoteMessage): void {
    if (this.#hasLiveLeader() && !message.isTransfer) return;
    const isUpToDate = this.#log.isCoveredBy(message.lastTerm, message.lastIndex);
    const isGranted = message.term > this.#term && isUpToDate && this.#role !== "leader";
    // A refusal carries this node's own term, so that a candidate with a lower term learns it.
    const term = isGranted ? message.term : this.#term;
    if (isGranted) this.#onStep("back", message.from, message.term, message.lastTerm, message.lastIndex);
    this.#send({ kind: "pre-vote-reply", from: this.id, to: message.from, term, isGranted });
  }

  #onPreVoteReply(reply: VoteReply): void {
    if (this.#role !== "pre-candidate" || !reply.isGranted) return;
    if (reply.term !== this.#term + 1) return;
    this.#grants.add(reply.from);
    this.#onStep("count-backer", reply.from);
    if (this.#isGrantedByQuorum()) this.#becomeCandidate(false);
  }

  #isGrantedByQuorum(): boolean {
    return isQuorum(this.#configurations.current, (id) => this.#grants.has(id));
  }

  #onTimeoutNow(term: number, from: NodeId): void {
    if (term !== this.#term || this.#role !== "follower" || this.#leader !== from) return;
    if (this.#isInstalling) return;
    this.#marks.push("raft.timeout-now");
    this.#campaign(true);
  }

  // Replication on followers

  /**
   * Accepts the sender as the leader of the current term, and resets the election timer. If the message has an older
   * term, it returns false and replies with the current term, so that the sender steps down.
   */
  #acceptLeader(message: AppendMessage | HeartbeatMessage | SnapshotChunk): boolean {
    if (message.term < this.#term) {
      this.#reject(message.from, 0);
      return false;
    }
    if (this.#role === "leader") {
      throw new RaftInvariantError(`Nodes ${this.id} and ${message.from} both lead in term ${this.#term}.`);
    }
    if (this.#role !== "follower" || this.#leader !== message.from) this.#becomeFollower(message.term, message.from);
    this.#hasRefusedLog = false;
    this.#leaderHeardUs = this.#nowUs;
    this.#promiseNotToVote();
    this.#electionDeadlineUs = this.#nowUs + this.#electionTimeoutUs;
    return true;
  }

  #onAppend(message: AppendMessage): void {
    if (!this.#acceptLeader(message) || this.#isInstalling) return;
    const verified = message.prevIndex + message.entries.length;
    // Reject the append unless the log has the preceding entry with the same term. Entries below the log's base need no
    // check: they are committed, so they match the leader's.
    if (message.prevIndex >= this.#log.baseIndex && this.#log.termAt(message.prevIndex) !== message.prevTerm) {
      this.#reject(message.from, message.prevIndex, message.prevTerm);
      return;
    }
    for (const entry of message.entries) {
      if (entry.index <= this.#log.baseIndex) continue;
      const ownTerm = this.#log.termAt(entry.index);
      // Truncate only at a conflicting entry. This message may be older than entries that the node has acknowledged
      // since (Raft paper, figure 2, step 3 of AppendEntries).
      if (ownTerm === entry.term) continue;
      if (ownTerm !== UNKNOWN_TERM) this.#truncateFrom(entry.index);
      this.#appendToLog(entry);
    }
    // Commit only the entries that this message has verified. Later entries in this node's log may be stale entries of
    // another term.
    this.#commitTo(Math.min(message.commit, verified));
    this.#onStep("receive-append", message.term, message.prevIndex, message.prevTerm, verified, message.commit);
    this.#acknowledge(message.from, verified);
  }

  #truncateFrom(index: number): void {
    if (index <= this.#commit) {
      throw new RaftInvariantError(
        `Entry ${index} would be overwritten, but the log is committed up to ${this.#commit}.`,
      );
    }
    this.#marks.push("raft.conflict-truncated");
    this.#log.truncateFrom(index);
    if (this.#configurations.truncateFrom(index)) this.#configurationChanged();
    this.#logChangedFrom(index);
    this.#durableIndex = Math.min(this.#durableIndex, index - 1);
  }

  #appendToLog(entry: Entry): void {
    this.#log.append(entry);
    if (this.#configurations.append(entry)) this.#configurationChanged();
    this.#logChangedFrom(entry.index);
  }

  #configurationChanged(): void {
    const { current } = this.#configurations;
    this.#others = membersOf(current).filter((id) => id !== this.id && isVoter(current, id));
  }

  #logChangedFrom(index: number): void {
    this.#outbox.changed();
    if (index < this.#unsavedFrom) this.#unsavedFrom = index;
    if (this.#changedFrom === 0 || index < this.#changedFrom) this.#changedFrom = index;
    if (this.#stepChangedFrom === 0 || index < this.#stepChangedFrom) this.#stepChangedFrom = index;
  }

  /**
   * Reports to the leader that this log matches the leader's up to `index`. The reply is sent only once those entries
   * are durable.
   */
  #acknowledge(to: NodeId, index: number): void {
    const reply: AppendReply = {
      kind: "append-reply",
      from: this.id,
      to,
      term: this.#term,
      isSuccess: true,
      index,
      hintIndex: 0,
      hintTerm: 0,
    };
    this.#sendWhenDurable(reply);
  }

  #reject(to: NodeId, index: number, prevTerm: number = 0): void {
    const hintIndex = this.#log.lastAtMostTerm(index, prevTerm);
    const hintTerm = Math.max(0, this.#log.termAt(hintIndex));
    this.#sendWhenDurable({
      kind: "append-reply",
      from: this.id,
      to,
      term: this.#term,
      isSuccess: false,
      index,
      hintIndex,
      hintTerm,
    });
  }

  #onHeartbeat(message: HeartbeatMessage): void {
    if (!this.#acceptLeader(message)) return;
    // A heartbeat's commit index is safe to adopt without a log check, because the leader caps it at what this node has
    // acknowledged.
    if (!this.#isInstalling) {
      this.#commitTo(Math.min(message.commit, this.#log.lastIndex));
      this.#onStep("receive-heartbeat", message.term, message.commit);
    }
    const { round } = message;
    this.#sendWhenTermIsDurable({ kind: "heartbeat-reply", from: this.id, to: message.from, term: this.#term, round });
  }

  #commitTo(index: number): void {
    if (index <= this.#commit) return;
    if (index > this.#log.lastIndex) {
      throw new RaftInvariantError(`Commit index ${index} is above the last index ${this.#log.lastIndex}.`);
    }
    this.#commit = index;
  }

  // Snapshots

  #onSnapshotChunk(chunk: SnapshotChunk): void {
    if (!this.#acceptLeader(chunk) || this.#isInstalling) return;
    if (chunk.snapshotIndex <= this.#commit) {
      this.#acknowledge(chunk.from, this.#commit);
      return;
    }
    if (this.#log.termAt(chunk.snapshotIndex) === chunk.snapshotTerm) {
      this.#commitTo(chunk.snapshotIndex);
      this.#onStep("match-snapshot", chunk.term, chunk.snapshotIndex, chunk.snapshotTerm);
      this.#acknowledge(chunk.from, chunk.snapshotIndex);
      return;
    }
    const { nextOffset, complete, isDamaged } = this.#assembly.add(chunk);
    if (isDamaged) this.#marks.push("raft.snapshot-damaged");
    if (complete !== null) {
      this.#install = complete;
      this.#isInstalling = true;
    }
    const { snapshotIndex } = chunk;
    this.#send({ kind: "snapshot-reply", from: this.id, to: chunk.from, term: this.#term, snapshotIndex, nextOffset });
  }

  // Reads on followers

  #onReadIndex(message: ReadIndexMessage): void {
    if (this.#leadership !== null) {
      this.#leadership.onReadIndex(message, this.#nowUs);
      return;
    }
    const { from: to, context } = message;
    this.#send({
      kind: "read-index-reply",
      from: this.id,
      to,
      term: this.#term,
      context,
      isConfirmed: false,
      index: 0,
    });
  }

  #onReadIndexReply(reply: ReadIndexReply): void {
    if (reply.isConfirmed) this.#readStates.push({ context: reply.context, index: reply.index });
    else this.#readFailures.push(reply.context);
  }

  // Sending

  #send(message: Message): void {
    this.#outbox.send(message);
  }

  #sendWhenDurable(message: Message): void {
    this.#outbox.sendWhenDurable(message);
  }

  /**
   * Sends a message as soon as the current term is durable, without waiting for unsaved entries. A slow disk thus does
   * not delay a follower's heartbeat replies.
   */
  #sendWhenTermIsDurable(message: Message): void {
    if (this.#durableTerm === this.#term) this.#send(message);
    else this.#sendWhenDurable(message);
  }
}

function isFromLeader(message: Message): boolean {
  return message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot-chunk";
}
