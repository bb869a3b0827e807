/**
 * The state and behaviour of a leader during one term. It is created when the node wins an election and discarded when
 * the node steps down, so no state can leak into another term.
 *
 * It implements replication (Raft paper, section 5.3; thesis, section 10.2), commits (paper, section 5.4.2), reads that
 * a round of heartbeats confirms (thesis, section 6.4), leadership transfer (thesis, section 3.10), CheckQuorum
 * (thesis, section 6.2) and membership changes (changes.ts).
 */
import type { Knob } from "../kit/knob.ts";
import { type ChangeRefusal, type MembershipChange, planChange } from "./changes.ts";
import {
  type Configuration,
  finalConfiguration,
  isJoint,
  isQuorum,
  isVoter,
  membersOf,
  reachedByQuorum,
} from "./configuration.ts";
import type { ConfigurationLog } from "./configuration-log.ts";
import { batchAfter, type RaftLog, UNKNOWN_TERM } from "./log.ts";
import type {
  AppendReply,
  HeartbeatReply,
  Message,
  NodeId,
  ReadIndexMessage,
  Snapshot,
  SnapshotReply,
} from "./message.ts";
import { type RaftOptions, snapshotBytesMaxOf } from "./options.ts";
import { Progress } from "./progress.ts";
import { Proposals } from "./proposals.ts";
import { ReadLease } from "./read-lease.ts";
import { partOf } from "./snapshot-assembly.ts";
import type { StepListener } from "./step.ts";

/**
 * Default limit on the extra entries that a leader keeps uncompacted for a follower that is catching up. etcd always
 * keeps this many.
 */
export const CATCH_UP_ENTRIES_MAX: Knob = { value: 5_000 };
/**
 * By default, a leader keeps more than `CATCH_UP_ENTRIES_MAX` entries for a lagging follower, as long as their size is
 * at most this many times that of the leader's snapshot. If a follower falls further behind, it evidently receives data
 * more slowly than the log grows.
 */
const CATCH_UP_SNAPSHOTS_MAX = 2;
/** The approximate memory that a log entry takes in addition to its command. */
const ENTRY_OVERHEAD_BYTES = 128;
/** The size of a snapshot chunk that is expected to arrive within an election timeout, even over a slow link. */
export const SMALL_CHUNK_BYTES: Knob = { value: 16_384 };

/** The parts of the Raft core that the leader's logic uses. */
export type LeaderContext = {
  readonly id: NodeId;
  readonly term: number;
  readonly configurations: ConfigurationLog;
  readonly options: RaftOptions;
  readonly log: RaftLog;
  commit(): number;
  commitTo(index: number): void;
  /** Appends a configuration entry to the log. The configuration takes effect at once. */
  appendConfiguration(configuration: Configuration): void;
  snapshot(): Snapshot | null;
  send(message: Message): void;
  readConfirmed(context: number, index: number): void;
  readFailed(context: number): void;
  mark(name: string): void;
  readonly step: StepListener;
};

type PendingRead = { readonly from: NodeId; readonly context: number; readonly index: number; readonly round: number };
type DeferredRead = { readonly from: NodeId; readonly context: number };

/** The follower `node` durably holds its leader's log up to `index`. */
export type FollowerMatch = { readonly node: NodeId; readonly index: number };

export class Leadership {
  readonly proposals: Proposals;
  readonly #context: LeaderContext;
  /** The replication progress of every other member, including learners, in ascending order of id. */
  #followers: readonly Progress[];
  /** The index up to which the leader's own log is durable. */
  #ownDurable: number;
  // The number of the latest heartbeat round. A round is one broadcast of heartbeats. Invariant: `#confirmedRound <=
  // #round`.
  #round = 0;
  #confirmedRound = 0;
  #pendingReads: PendingRead[] = [];
  #deferredReads: DeferredRead[] = [];
  readonly #lease: ReadLease;
  #heartbeatDueUs: number;
  #quorumCheckDueUs: number;
  #transferTo: NodeId = 0;
  #transferDeadlineUs = 0;
  #wasTransferSent = false;
  #isRemoved = false;
  readonly #matchOf = (id: NodeId): number =>
    id === this.#context.id ? this.#ownDurable : (this.#followerOf(id)?.match ?? 0);
  readonly #ackedRoundOf = (id: NodeId): number =>
    id === this.#context.id ? this.#round : (this.#followerOf(id)?.ackedRound ?? 0);

  constructor(context: LeaderContext, ownDurable: number, nowUs: number) {
    this.#context = context;
    const { options } = context;
    this.proposals = new Proposals(options.uncommittedBytesMax);
    this.#lease = new ReadLease(options);
    this.#followers = this.#followersOf(nowUs, []);
    this.#ownDurable = ownDurable;
    this.#heartbeatDueUs = nowUs + options.heartbeatUs;
    this.#quorumCheckDueUs = nowUs + options.electionTimeoutUsMax;
  }

  /**
   * Returns the progress of each follower in the current configuration, reusing the entries of `before` for existing
   * followers.
   */
  #followersOf(nowUs: number, before: readonly Progress[]): readonly Progress[] {
    const { id: self, log, options, configurations } = this.#context;
    return membersOf(configurations.current)
      .filter((id) => id !== self)
      .map(
        (id) =>
          before.find((follower) => follower.id === id) ??
          new Progress(id, log.lastIndex + 1, options.inflightMax, nowUs),
      );
  }

  /** Returns the index up to which each follower is known to have this leader's log, ordered by id. */
  matches(): FollowerMatch[] {
    return this.#followers.map(({ id: node, match: index }) => ({ node, index }));
  }

  /** Returns the match index of each follower that has responded within the longest election timeout. */
  responsiveMatches(nowUs: number): FollowerMatch[] {
    return this.matches().filter(({ node }) => this.#isUp(node, nowUs));
  }

  /** Returns true if a responsive follower needs entries that are compacted. */
  hasFollowerBehindLog(nowUs: number): boolean {
    return this.#followers.some(({ id, next }) => next <= this.#context.log.baseIndex && this.#isUp(id, nowUs));
  }

  /**
   * Counts a follower that has announced a pause as responsive until `untilUs`. Does nothing unless the follower has
   * responded recently, or is still in an earlier announced pause.
   */
  excuse(id: NodeId, untilUs: number, nowUs: number): void {
    const follower = this.#followerOf(id);
    if (follower !== undefined && (this.#isUp(id, nowUs) || nowUs < follower.excusedUntilUs))
      follower.excusedUntilUs = untilUs;
  }

  /**
   * Returns the index up to which the log may be compacted, at most `wanted`. It keeps the entries that a follower
   * needs after its snapshot. Otherwise, if sending a snapshot takes longer than the interval between snapshots, the
   * follower would receive snapshots forever.
   */
  compactableUpTo(wanted: number, nowUs: number): number {
    let index = wanted;
    for (const { id, isCatchingUp, snapshot, match, excusedUntilUs } of this.#followers) {
      const holds = snapshot?.index ?? match;
      const isWaitedFor = (isCatchingUp && this.#isUp(id, nowUs)) || nowUs < excusedUntilUs;
      if (isWaitedFor && this.#mayKeep(holds, wanted)) index = Math.min(index, holds);
    }
    return index;
  }

  /** Returns true if the log still has the entries after `after` up to `upTo`, and may keep them for a follower. */
  #mayKeep(after: number, upTo: number): boolean {
    const { log, options } = this.#context;
    if (after < log.baseIndex) return false;
    if (upTo - after <= (options.catchUpEntriesMax ?? CATCH_UP_ENTRIES_MAX.value)) return true;
    if (options.catchUpEntriesMax !== undefined) return false;
    let bytesLeft = CATCH_UP_SNAPSHOTS_MAX * (this.#context.snapshot()?.data.length ?? 0);
    for (let index = after + 1; index <= upTo && bytesLeft >= 0; index++)
      bytesLeft -= log.at(index).data.length + ENTRY_OVERHEAD_BYTES;
    return bytesLeft >= 0;
  }

  #isUp(follower: NodeId, nowUs: number): boolean {
    const heardUs = this.#followerOf(follower)?.heardUs;
    return heardUs != null && nowUs - heardUs < this.#context.options.electionTimeoutUsMax;
  }

  /** True once a configuration in which this leader is no voter is committed. The leader must then step down. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  get isTransferring(): boolean {
    return this.#transferTo !== 0;
  }

  nextDeadlineUs(): number {
    const due = Math.min(this.#heartbeatDueUs, this.#quorumCheckDueUs);
    return this.#transferTo === 0 ? due : Math.min(due, this.#transferDeadlineUs);
  }

  /**
   * Handles the timeouts that are due. Returns false if CheckQuorum finds that no quorum has responded, and the leader
   * must then step down. `isExcused` skips that check, because the leader itself was blocked.
   */
  tick(nowUs: number, isExcused: boolean): boolean {
    const { options } = this.#context;
    if (this.#transferTo !== 0 && nowUs >= this.#transferDeadlineUs) {
      this.#transferTo = 0;
      this.#context.mark("raft.transfer-aborted");
    }
    if (nowUs >= this.#quorumCheckDueUs) {
      this.#quorumCheckDueUs = nowUs + options.electionTimeoutUsMax;
      for (const follower of this.#followers)
        follower.isRecentlyActive ||= isExcused || nowUs < follower.excusedUntilUs;
      const hasQuorum = this.#isHeardByQuorum();
      if (options.hasCheckQuorum && !hasQuorum) return false;
    }
    if (nowUs >= this.#heartbeatDueUs) this.#broadcastHeartbeat(nowUs);
    return true;
  }

  /** Returns true if a quorum has responded since the previous call, and resets the followers' activity flags. */
  #isHeardByQuorum(): boolean {
    const { configurations, id: self } = this.#context;
    const isHeard = isQuorum(
      configurations.current,
      (id) => id === self || this.#followerOf(id)?.isRecentlyActive === true,
    );
    for (const follower of this.#followers) follower.isRecentlyActive = false;
    return isHeard;
  }

  #broadcastHeartbeat(nowUs: number): void {
    const { id, term, options } = this.#context;
    this.#round += 1;
    this.#context.step("start-round", this.#round);
    this.#lease.roundSent(this.#round, nowUs);
    this.#heartbeatDueUs = nowUs + options.heartbeatUs;
    const commit = this.#context.commit();
    for (const follower of this.#followers) {
      follower.sentCommit = Math.min(follower.match, commit);
      this.#context.send({
        kind: "heartbeat",
        from: id,
        to: follower.id,
        term,
        commit: Math.min(follower.match, commit),
        round: this.#round,
      });
    }
  }

  /**
   * With `hasCommitNotices`, sends a new commit index to the followers at once. These heartbeats reuse the current
   * round number. That is safe for reads, because they are sent after that round began.
   */
  #announceCommit(): void {
    const { id: from, term, options } = this.#context;
    if (options.hasCommitNotices !== true) return;
    for (const follower of this.#followers) {
      const commit = Math.min(follower.match, this.#context.commit());
      if (commit <= follower.sentCommit) continue;
      follower.sentCommit = commit;
      this.#context.send({ kind: "heartbeat", from, to: follower.id, term, commit, round: this.#round });
    }
  }

  /** Sends each follower as many missing entries as its flow control allows. */
  replicate(nowUs: number): void {
    for (const follower of this.#followers) this.#sendAppends(follower, nowUs);
  }

  #sendAppends(follower: Progress, nowUs: number): void {
    const { log } = this.#context;
    while (!follower.isPaused()) {
      if (follower.state === "snapshot") {
        this.#sendChunk(follower, nowUs);
        return;
      }
      if (follower.state === "replicate" && follower.next > log.lastIndex) return;
      const prevIndex = follower.next - 1;
      const prevTerm = log.termAt(prevIndex);
      if (prevTerm === UNKNOWN_TERM) {
        if (!this.#startSnapshot(follower, nowUs)) return;
        continue;
      }
      this.#sendAppend(follower, prevIndex, prevTerm, nowUs);
    }
  }

  #sendAppend(follower: Progress, prevIndex: number, prevTerm: number, nowUs: number): void {
    const { id, term, log, options } = this.#context;
    const entries = batchAfter(log, { prevIndex, lastIndex: log.lastIndex }, options);
    const commit = this.#context.commit();
    this.#context.send({ kind: "append", from: id, to: follower.id, term, prevIndex, prevTerm, commit, entries });
    follower.sent(prevIndex + entries.length, nowUs);
    if (follower.state === "replicate") follower.sentCommit = Math.min(commit, prevIndex + entries.length);
  }

  /**
   * Starts to send the latest snapshot to a follower. Returns false if there is no snapshot that reaches the log's
   * base, or if the snapshot is too large to send.
   */
  #startSnapshot(follower: Progress, nowUs: number): boolean {
    const snapshot = this.#context.snapshot();
    if (snapshot === null || snapshot.index < this.#context.log.baseIndex) return false;
    if (snapshot.isMarker !== true && snapshot.data.length > snapshotBytesMaxOf(this.#context.options)) return false;
    follower.startSnapshot(snapshot, nowUs);
    this.#context.mark("raft.snapshot-sent");
    return true;
  }

  snapshotSentTo(id: NodeId): Snapshot | null {
    return this.#followerOf(id)?.snapshot ?? null;
  }

  abandonSnapshot(id: NodeId): void {
    const follower = this.#followerOf(id);
    if (follower?.state === "snapshot") follower.backTrack(follower.next);
  }

  #sendChunk(follower: Progress, nowUs: number): void {
    const { id, term, options } = this.#context;
    const { snapshot, snapshotOffset: offset } = follower;
    if (snapshot === null) return;
    const isAdaptive = options.transport === "connections" && options.chunkBytes > SMALL_CHUNK_BYTES.value;
    const chunkBytes = isAdaptive ? Math.min(options.chunkBytes, follower.chunkBytes) : options.chunkBytes;
    this.#context.send({
      kind: "snapshot-chunk",
      from: id,
      to: follower.id,
      term,
      ...partOf(snapshot, { offset, chunkBytes }),
    });
    follower.sent(follower.next - 1, nowUs);
  }

  /** Handles a follower's reply to an append. The core has already dropped replies from other terms. */
  onAppendReply(reply: AppendReply, nowUs: number): void {
    const follower = this.#followerOf(reply.from);
    if (follower === undefined) return;
    follower.heard(nowUs);
    if (reply.isSuccess) {
      const hasAdvanced = follower.acknowledge(reply.index, nowUs);
      this.#context.step("receive-ack", reply.from, reply.index);
      if (hasAdvanced) this.#advanceCommit(nowUs);
      this.#sendAppends(follower, nowUs);
      this.#continueTransfer();
      follower.advanceRound(this.#context.log.lastIndex, this.#context.options.electionTimeoutUsMin, nowUs);
      if (follower.isCatchingUp) follower.isCatchingUp = follower.match < (this.#context.snapshot()?.index ?? 0);
      this.#announceCommit();
      return;
    }
    this.#onRejection(follower, reply, nowUs);
  }

  #onRejection(follower: Progress, reply: AppendReply, nowUs: number): void {
    const isStale = reply.index <= follower.match || follower.state === "snapshot";
    if (isStale) return;
    // In the probe state, accept only the rejection of the current probe. An older rejection would resend the same
    // batch.
    if (follower.state === "probe" && reply.index !== follower.next - 1) return;
    const agreement = this.#context.log.lastAtMostTerm(reply.hintIndex, reply.hintTerm);
    // Move only `next`, never `match`: a rejection's hint says where the logs may agree, not that they do
    // (microsoft/CCF PR 5326).
    follower.backTrack(Math.min(reply.index, agreement + 1));
    this.#context.step("receive-reject", reply.from);
    this.#context.mark("raft.back-track");
    this.#sendAppends(follower, nowUs);
  }

  onHeartbeatReply(reply: HeartbeatReply, nowUs: number): void {
    const follower = this.#followerOf(reply.from);
    if (follower === undefined) return;
    follower.heard(nowUs);
    if (reply.round > follower.ackedRound) follower.ackedRound = reply.round;
    this.#context.step("count-round", reply.from, reply.round);
    follower.countTrip(this.#round);
    const mayBeQueued = this.#context.options.transport === "connections" && follower.mayBeQueued;
    if (!mayBeQueued && follower.isStalled(nowUs, this.#retryUs(follower))) follower.retry();
    if (follower.match < this.#context.log.lastIndex) this.#sendAppends(follower, nowUs);
    this.#confirmReads(nowUs);
  }

  /**
   * Returns the time without progress after which messages to a follower are sent again. The time is longer for a
   * snapshot of several chunks over TCP, because a chunk is seldom lost there, and a duplicate would take bandwidth
   * from the next chunk. A large chunk may still be arriving over a slow link, so each retry doubles its time, up to a
   * factor that is proportional to its size.
   */
  #retryUs({ snapshot, backoff }: Progress): number {
    const { transport, chunkBytes, heartbeatUs, electionTimeoutUsMin } = this.#context.options;
    const smallBytes = Math.min(chunkBytes, SMALL_CHUNK_BYTES.value);
    const isStreaming = transport === "connections" && snapshot !== null && snapshot.data.length > smallBytes;
    const factor = Math.min(backoff, Math.ceil(chunkBytes / SMALL_CHUNK_BYTES.value));
    return isStreaming ? factor * Math.max(2 * heartbeatUs, electionTimeoutUsMin) : 2 * heartbeatUs;
  }

  onSnapshotReply(reply: SnapshotReply, nowUs: number): void {
    const follower = this.#followerOf(reply.from);
    if (follower === undefined) return;
    follower.heard(nowUs);
    if (follower.snapshot === null || follower.snapshot.index !== reply.snapshotIndex) return;
    // Ignore a duplicate or late reply, which would start a second stream of chunks. An offset of 0 means that the
    // follower has lost its partial snapshot.
    if (reply.nextOffset <= follower.snapshotOffset && reply.nextOffset !== 0) return;
    follower.snapshotProgressed(reply.nextOffset, nowUs);
    follower.resizeChunks(this.#context.options.chunkBytes, nowUs);
    this.#sendAppends(follower, nowUs);
  }

  #followerOf(id: NodeId): Progress | undefined {
    return this.#followers.find((follower) => follower.id === id);
  }

  /**
   * Called when the leader's own log is durable up to `index`. Only durable entries count as its copy towards a quorum.
   */
  ownLogIsDurable(index: number, nowUs: number): void {
    this.#ownDurable = index;
    this.#advanceCommit(nowUs);
    this.#announceCommit();
  }

  #advanceCommit(nowUs: number): void {
    const { log, term, configurations } = this.#context;
    if (this.#context.commit() === log.lastIndex) return;
    const index = reachedByQuorum(configurations.current, this.#matchOf);
    if (index <= this.#context.commit()) return;
    // Commit by counting replicas only if the entry is from the leader's own term. Earlier entries are committed with
    // it (Raft paper, section 5.4.2 and figure 8).
    if (log.termAt(index) !== term) return;
    this.#context.commitTo(index);
    this.#releaseDeferredReads(nowUs);
    this.#continueChange(nowUs);
  }

  // Membership

  /**
   * Starts a membership change. Returns null if it was appended to the log, and otherwise the reason for the refusal.
   * This leader or a later one may commit it.
   */
  changeMembers(change: MembershipChange, nowUs: number): ChangeRefusal | null {
    if (this.isTransferring) return "not-leader";
    const { id: self, term, log, options, configurations } = this.#context;
    const commit = this.#context.commit();
    const next = planChange(change, {
      current: configurations.current,
      isCommitted: configurations.index <= commit,
      hasCommittedInTerm: log.termAt(commit) === term,
      isUp: (id) => id === self || this.#isUp(id, nowUs),
      hasCaughtUp: (id) => this.#followerOf(id)?.isWithin(options.batchEntriesMax, log.lastIndex, nowUs) === true,
    });
    if (typeof next === "string") return next;
    this.#enterConfiguration(next, nowUs);
    return null;
  }

  #enterConfiguration(configuration: Configuration, nowUs: number): void {
    this.#context.appendConfiguration(configuration);
    this.#lease.groupChanged(this.#round);
    // Send the entry before dropping the removed followers, so that they get it too. A node that knows of its removal
    // stops campaigning.
    this.replicate(nowUs);
    this.#followers = this.#followersOf(nowUs, this.#followers);
    this.replicate(nowUs);
  }

  /**
   * Called after each commit. If the current configuration is now committed, the leader leaves a joint configuration,
   * or prepares to step down if it is no longer a voter.
   */
  #continueChange(nowUs: number): void {
    const { id: self, configurations, log } = this.#context;
    const { current, index } = configurations;
    if (index > this.#context.commit()) return;
    if (isJoint(current)) {
      this.#context.mark("raft.joint-left");
      this.#enterConfiguration(finalConfiguration(current), nowUs);
      return;
    }
    if (this.#isRemoved || isVoter(current, self)) return;
    this.#isRemoved = true;
    this.#context.mark(current.learners.includes(self) ? "raft.learner-resigned" : "raft.leader-removed");
    // Ask a voter that has the whole log to campaign at once, so that the group need not wait for an election timeout.
    const successor = this.#followers.find(({ id, match }) => isVoter(current, id) && match === log.lastIndex);
    if (successor === undefined) return;
    this.#lease.end();
    this.#context.send({ kind: "timeout-now", from: self, to: successor.id, term: this.#context.term });
  }

  // Reads

  onReadIndex(message: ReadIndexMessage, nowUs: number): void {
    this.requestRead({ from: message.from, context: message.context }, nowUs);
  }

  /**
   * Starts a linearizable read at the current commit index. That index is returned once the leader knows that it still
   * led after the request arrived, from its lease or from a round of heartbeats.
   */
  requestRead(read: DeferredRead, nowUs: number): void {
    if (this.#pendingReads.length + this.#deferredReads.length >= this.#context.options.readsMax) {
      this.#refuseRead(read);
      return;
    }
    // A new leader's commit index may be stale until it has committed an entry of its own term, so the read must wait
    // (Raft paper, section 8).
    if (this.#context.log.termAt(this.#context.commit()) !== this.#context.term) {
      this.#deferRead(read);
      return;
    }
    if (this.#lease.isHeld(nowUs)) {
      this.#context.mark("raft.lease-read");
      this.#replyToRead("lease-read", read, this.#context.commit());
      return;
    }
    // The read needs a heartbeat round that starts after the request. Followers may have replied to the current round
    // before the request arrived.
    const { from, context } = read;
    this.#pendingReads.push({ from, context, index: this.#context.commit(), round: this.#round + 1 });
    this.#context.step("begin-read", from, context);
    // Confirm without waiting for a reply, in case the leader is a quorum by itself. No follower's reply would then
    // trigger the confirmation.
    this.#confirmReads(nowUs);
    const isRoundOut = this.#confirmedRound < this.#round;
    if (!isRoundOut) this.#broadcastHeartbeat(nowUs);
    this.#confirmReads(nowUs);
  }

  #deferRead(read: DeferredRead): void {
    this.#context.mark("raft.read-deferred");
    this.#deferredReads.push(read);
  }

  #releaseDeferredReads(nowUs: number): void {
    if (this.#deferredReads.length === 0) return;
    const reads = this.#deferredReads;
    this.#deferredReads = [];
    for (const read of reads) this.requestRead(read, nowUs);
  }

  #confirmReads(nowUs: number): void {
    if (this.#confirmedRound === this.#round) return;
    const confirmed = reachedByQuorum(this.#context.configurations.current, this.#ackedRoundOf);
    if (confirmed <= this.#confirmedRound) return;
    this.#confirmedRound = confirmed;
    this.#lease.roundConfirmed(confirmed);
    if (this.#pendingReads.length === 0) return;
    const waiting: PendingRead[] = [];
    for (const read of this.#pendingReads) {
      if (read.round <= confirmed) this.#replyToRead("confirm-read", read, read.index);
      else waiting.push(read);
    }
    this.#pendingReads = waiting;
    if (waiting.length > 0 && confirmed === this.#round) this.#broadcastHeartbeat(nowUs);
  }

  #replyToRead(step: "confirm-read" | "lease-read", { from: to, context }: DeferredRead, index: number): void {
    const { id, term } = this.#context;
    this.#context.step(step, to, context, index);
    if (to === id) {
      this.#context.readConfirmed(context, index);
      return;
    }
    this.#context.send({ kind: "read-index-reply", from: id, to, term, context, isConfirmed: true, index });
  }

  #refuseRead(read: DeferredRead): void {
    const { id, term } = this.#context;
    if (read.from === id) {
      this.#context.readFailed(read.context);
      return;
    }
    const { from: to, context } = read;
    this.#context.send({ kind: "read-index-reply", from: id, to, term, context, isConfirmed: false, index: 0 });
  }

  /**
   * Called when the leader steps down. Fails its own pending reads. Reads that followers requested time out on those
   * followers.
   */
  end(): void {
    for (const read of this.#pendingReads) if (read.from === this.#context.id) this.#context.readFailed(read.context);
    for (const read of this.#deferredReads) if (read.from === this.#context.id) this.#context.readFailed(read.context);
    this.#pendingReads = [];
    this.#deferredReads = [];
  }

  // Leadership transfer

  /**
   * Starts to transfer the leadership. Returns false if `to` is not another voter, or if a transfer is in progress.
   * Proposals are refused until the transfer ends.
   */
  transferTo(to: NodeId, nowUs: number): boolean {
    const { current } = this.#context.configurations;
    if (this.#transferTo !== 0 || this.#followerOf(to) === undefined || !isVoter(current, to)) return false;
    this.#transferTo = to;
    this.#wasTransferSent = false;
    this.#transferDeadlineUs = nowUs + this.#context.options.electionTimeoutUsMax;
    this.#continueTransfer();
    return true;
  }

  /**
   * Sends timeout-now to the target of a leadership transfer once it has the whole log, so that it campaigns
   * immediately.
   */
  #continueTransfer(): void {
    if (this.#transferTo === 0 || this.#wasTransferSent) return;
    const target = this.#followerOf(this.#transferTo);
    if (target === undefined || target.match !== this.#context.log.lastIndex) return;
    const { id: from, term } = this.#context;
    this.#wasTransferSent = true;
    this.#lease.end();
    this.#context.mark("raft.transfer");
    this.#context.send({ kind: "timeout-now", from, to: target.id, term });
  }
}
