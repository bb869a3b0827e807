/**
 * Checks a leader's obligations towards one follower (Raft thesis, section 10.2). The leader must send heartbeats and
 * the missing entries, in messages within the configured limits. It is free to choose how it batches, probes and
 * retries.
 */
import { isVoterOf } from "../configurations.ts";
import type { RaftMessageRecord } from "../record.ts";
import { describe, isFromLeader, timeLimitUs, STREAK_MIN, Streak, type Turn } from "./turn.ts";

type ReplicationRequest = Extract<RaftMessageRecord, { readonly kind: "append" | "snapshot-chunk" }>;

export class Follower {
  /** The highest index that the follower has acknowledged in this term. */
  match: number = 0;
  /** The highest heartbeat round that the follower has replied to. */
  round: number = 0;
  /**
   * The time of the follower's last response. Before the first response, the time at which the leader began to track
   * it.
   */
  heardUs: number;
  /** An upper bound on the send time of the append or snapshot chunk that the follower's last response refers to. */
  repliedRequestUs: number = 0;
  readonly #id: number;
  /** The time at which the leader last sent the follower a message that resets its election timer. */
  #contactedUs: number;
  /**
   * The time since which a lagging follower has replied to heartbeats without being sent entries or reporting progress.
   * Null if it is not waiting in this way.
   */
  #waitingSinceUs: number | null = null;
  /**
   * The number of heartbeat round trips, one after another, since `#waitingSinceUs`. The next is complete when the
   * follower replies to a round above `#tripRound`.
   */
  #trips = 0;
  #tripRound = 0;
  /** The latest heartbeat round that was sent to the follower. */
  #sentRound = 0;
  /** The last append or snapshot chunk that was sent to the follower, or null before the first. */
  #lastRequest: ReplicationRequest | null = null;
  #lastRequestUs = 0;
  /** True if a response has shown that sending the last append or snapshot chunk again cannot help. */
  #isResendFutile = false;
  readonly #futileResends = new Streak();
  /** The last log index of each consecutive append in flight: unacknowledged, and with no sign that it was lost. */
  #inflight: number[] = [];

  constructor(id: number, nowUs: number) {
    this.#id = id;
    this.heardUs = nowUs;
    this.#contactedUs = nowUs;
  }

  /** Records a response that this follower sent in the leader's term. */
  onReply({ nowUs, after }: Turn, reply: RaftMessageRecord): void {
    this.heardUs = nowUs;
    this.repliedRequestUs = this.#lastRequestUs;
    if (reply.kind === "heartbeat-reply") this.#onHeartbeatReply(reply.round, nowUs);
    else this.#waitingSinceUs = null;
    if (reply.kind === "append-reply" && reply.isSuccess) {
      this.match = Math.max(this.match, reply.index);
      this.#inflight = this.#inflight.filter((last) => last > reply.index);
    } else this.#inflight = [];
    if (this.#lastRequest !== null && this.match < after.lastIndex)
      this.#isResendFutile ||= showsFutile(reply, this.#lastRequest, this.match);
  }

  #onHeartbeatReply(round: number, nowUs: number): void {
    this.round = Math.max(this.round, round);
    if (this.#waitingSinceUs !== null && round <= this.#tripRound) return;
    this.#trips = this.#waitingSinceUs === null ? 0 : this.#trips + 1;
    this.#tripRound = this.#sentRound;
    this.#waitingSinceUs ??= nowUs;
  }

  check(turn: Turn): void {
    const { message, after, nowUs, violate } = turn;
    this.#checkContact(turn);
    for (const each of turn.sent) {
      if (each.to !== this.#id || !isFromLeader(each)) continue;
      this.#contactedUs = nowUs;
      if (each.kind === "heartbeat") this.#sentRound = each.round;
      if (each.kind !== "append" && each.kind !== "snapshot-chunk") continue;
      this.#waitingSinceUs = null;
      this.#lastRequestUs = nowUs;
      this.#checkRepetition(turn, each);
      this.#checkLimits(turn, each);
    }
    // The leader may have nothing to send, if the follower needs a snapshot that exceeds the limit.
    const isOversized = (after.snapshotBytes ?? 0) > (turn.options.snapshotBytesMax ?? Infinity);
    const isOutOfReach = isOversized && this.match < after.baseIndex;
    if (turn.isResuming || isOutOfReach || this.match >= after.lastIndex) this.#waitingSinceUs = null;
    const waitedUs = nowUs - (this.#waitingSinceUs ?? nowUs);
    // A connection may delay its messages for any time, and then deliver old replies. Only round trips show that the
    // last append is no longer queued in it.
    const mayBeQueued = turn.options.transport === "connections" && this.#trips < STREAK_MIN;
    if (
      message?.from === this.#id &&
      message.kind === "heartbeat-reply" &&
      waitedUs > timeLimitUs(turn) &&
      !mayBeQueued
    )
      violate("raft.replication", `sent node ${this.#id} nothing for ${waitedUs} us, though it responds and lags`);
  }

  /**
   * Checks that the leader sends heartbeats often enough. A responsive voter needs one within the shortest election
   * timeout. The leader may back off from a silent follower.
   */
  #checkContact(turn: Turn): void {
    const { after, nowUs, options, violate } = turn;
    const silentUs = nowUs - Math.max(this.#contactedUs, turn.resumedUs);
    if (silentUs <= Math.max(options.electionTimeoutUsMin, 3 * options.heartbeatUs)) return;
    const isListening = this.heardUs > this.#contactedUs && isVoterOf(after.configuration, this.#id);
    if (isListening || silentUs > timeLimitUs(turn))
      violate("raft.leadership", `has sent node ${this.#id} no heartbeat for ${silentUs} us`);
  }

  #checkRepetition(turn: Turn, request: ReplicationRequest): void {
    if (this.#lastRequest === null || !isSameRequest(this.#lastRequest, request)) this.#futileResends.end();
    else if (this.#isResendFutile && this.#futileResends.extend(turn, turn.resumedUs))
      turn.violate(
        "raft.replication",
        `keeps sending ${describe(request)}, though each response asks for something else`,
      );
    this.#lastRequest = request;
    this.#isResendFutile = false;
  }

  #checkLimits({ options, violate }: Turn, request: ReplicationRequest): void {
    const exceeds = (limit: string): void => violate("raft.replication", `exceeded ${limit} with ${describe(request)}`);
    if (request.kind === "snapshot-chunk") {
      if (request.data.length > options.chunkBytes) exceeds("chunkBytes");
      if (request.totalBytes > (options.snapshotBytesMax ?? Infinity)) exceeds("snapshotBytesMax");
      return;
    }
    const { prevIndex, entries } = request;
    if (entries.length === 0) return;
    if (entries.length > options.batchEntriesMax) exceeds("batchEntriesMax");
    const bytes = entries.reduce((sum, { data }) => sum + data.length, 0);
    if (entries.length > 1 && bytes > options.batchBytesMax) exceeds("batchBytesMax");
    if (prevIndex !== this.#inflight.at(-1)) this.#inflight = [];
    if (this.#inflight.push(prevIndex + entries.length) > options.inflightMax) exceeds("inflightMax");
  }
}

function showsFutile(reply: RaftMessageRecord, request: ReplicationRequest, match: number): boolean {
  if (request.kind === "append") {
    if (reply.kind !== "append-reply") return false;
    if (reply.isSuccess) return reply.index >= request.prevIndex + request.entries.length;
    // A follower that rejects an index that it has acknowledged has lost data. The leader may then repeat the append,
    // because it must not hide that loss.
    return reply.index === request.prevIndex && reply.index > match;
  }
  if (reply.kind !== "snapshot-reply" || reply.snapshotIndex !== request.snapshotIndex) return false;
  // Only a request for a later chunk, or for a restart at offset 0, shows that repeating the chunk is useless. Any
  // other response may be late, or may concern a complete snapshot that the follower has lost in a crash.
  const wantsLaterChunk = reply.nextOffset > request.offset && reply.nextOffset < request.totalBytes;
  return wantsLaterChunk || (reply.nextOffset === 0 && request.offset > 0);
}

/**
 * Returns true if two appends or snapshot chunks start at the same position. An empty probe counts as different from an
 * append with entries.
 */
function isSameRequest(a: ReplicationRequest, b: ReplicationRequest): boolean {
  if (a.kind === "append")
    return b.kind === "append" && a.prevIndex === b.prevIndex && (a.entries.length === 0) === (b.entries.length === 0);
  return b.kind === "snapshot-chunk" && a.snapshotIndex === b.snapshotIndex && a.offset === b.offset;
}
