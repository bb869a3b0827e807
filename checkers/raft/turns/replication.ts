/**
 * What a leader owes one follower (thesis, section 10.2): signs of life, and the entries that it lacks, in messages
 * within the limits of the options. How the leader batches, probes and retries is its own choice.
 */
import { isVoterOf } from "../configurations.ts";
import type { RaftMessageRecord } from "../record.ts";
import { describe, isFromLeader, patienceUsMax, Streak, type Turn } from "./turn.ts";

type Offer = Extract<RaftMessageRecord, { readonly kind: "append" | "snapshot-chunk" }>;

export class Follower {
  /** The highest index that the follower has acknowledged in this term. */
  match: number = 0;
  /** The highest round of heartbeats that it has answered. */
  round: number = 0;
  /** When it last responded, or joined. */
  heardUs: number;
  /** The latest time at which the leader can have sent the append or chunk of its last response. */
  answerableUs: number = 0;
  readonly #id: number;
  /** When the leader last sent it anything that restarts its election timeout. */
  #contactedUs: number;
  /** The first heartbeat response since the leader last sent entries or heard of progress. */
  #neglectedUs: number | null = null;
  /** The last append or chunk, and when it was sent. */
  #offer: Offer | null = null;
  #offeredUs = 0;
  /** A response has shown that repeating `#offer` cannot help. */
  #isOfferFutile = false;
  readonly #futileOffers = new Streak();
  /** The last indexes of consecutive appends that are unanswered, and that the leader has no reason to think lost. */
  #inflight: number[] = [];

  constructor(id: number, nowUs: number) {
    this.#id = id;
    this.heardUs = nowUs;
    this.#contactedUs = nowUs;
  }

  /** Takes a response of this follower in the leader's term. */
  hear({ nowUs, after }: Turn, reply: RaftMessageRecord): void {
    this.heardUs = nowUs;
    this.answerableUs = this.#offeredUs;
    this.#neglectedUs = reply.kind === "heartbeat-reply" ? (this.#neglectedUs ?? nowUs) : null;
    if (reply.kind === "heartbeat-reply") this.round = Math.max(this.round, reply.round);
    if (reply.kind === "append-reply" && reply.isSuccess) {
      this.match = Math.max(this.match, reply.index);
      this.#inflight = this.#inflight.filter((last) => last > reply.index);
    } else this.#inflight = [];
    if (this.#offer !== null && this.match < after.lastIndex)
      this.#isOfferFutile ||= showsFutile(reply, this.#offer, this.match);
  }

  judge(turn: Turn): void {
    const { message, after, nowUs, breach } = turn;
    this.#judgeContact(turn);
    for (const each of turn.sent) {
      if (each.to !== this.#id || !isFromLeader(each)) continue;
      this.#contactedUs = nowUs;
      if (each.kind !== "append" && each.kind !== "snapshot-chunk") continue;
      this.#neglectedUs = null;
      this.#offeredUs = nowUs;
      this.#judgeRepetition(turn, each);
      this.#judgeLimits(turn, each);
    }
    if (turn.isResuming || this.match >= after.lastIndex) this.#neglectedUs = null;
    const waitedUs = nowUs - (this.#neglectedUs ?? nowUs);
    if (message?.from === this.#id && message.kind === "heartbeat-reply" && waitedUs > patienceUsMax(turn))
      breach("raft.replication", `sent node ${this.#id} nothing for ${waitedUs} us, though it responds and lags`);
  }

  /** A voter may start an election after the shortest timeout. The leader may back off from one that is silent. */
  #judgeContact(turn: Turn): void {
    const { after, nowUs, options, breach } = turn;
    const silentUs = nowUs - Math.max(this.#contactedUs, turn.resumedUs);
    if (silentUs <= Math.max(options.electionTimeoutUsMin, 3 * options.heartbeatUs)) return;
    const isListening = this.heardUs > this.#contactedUs && isVoterOf(after.configuration, this.#id);
    if (isListening || silentUs > patienceUsMax(turn))
      breach("raft.leadership", `has sent node ${this.#id} no heartbeat for ${silentUs} us`);
  }

  #judgeRepetition(turn: Turn, offer: Offer): void {
    if (this.#offer === null || !isSameOffer(this.#offer, offer)) this.#futileOffers.end();
    else if (this.#isOfferFutile && this.#futileOffers.extend(turn, turn.resumedUs))
      turn.breach("raft.replication", `keeps sending ${describe(offer)}, though each response asks for something else`);
    this.#offer = offer;
    this.#isOfferFutile = false;
  }

  #judgeLimits({ options, breach }: Turn, offer: Offer): void {
    const exceeds = (limit: string): void => breach("raft.replication", `exceeded ${limit} with ${describe(offer)}`);
    if (offer.kind === "snapshot-chunk") {
      if (offer.data.length > options.chunkBytes) exceeds("chunkBytes");
      return;
    }
    const { prevIndex, entries } = offer;
    if (entries.length === 0) return;
    if (entries.length > options.batchEntriesMax) exceeds("batchEntriesMax");
    const bytes = entries.reduce((sum, { data }) => sum + data.length, 0);
    if (entries.length > 1 && bytes > options.batchBytesMax) exceeds("batchBytesMax");
    if (prevIndex !== this.#inflight.at(-1)) this.#inflight = [];
    if (this.#inflight.push(prevIndex + entries.length) > options.inflightMax) exceeds("inflightMax");
  }
}

function showsFutile(reply: RaftMessageRecord, offer: Offer, match: number): boolean {
  if (offer.kind === "append") {
    if (reply.kind !== "append-reply") return false;
    if (reply.isSuccess) return reply.index >= offer.prevIndex + offer.entries.length;
    // A follower that rejects what it has acknowledged has lost data, and the leader must not hide that.
    return reply.index === offer.prevIndex && reply.index > match;
  }
  if (reply.kind !== "snapshot-reply" || reply.snapshotIndex !== offer.snapshotIndex) return false;
  // Any other response may be late, or belong to a complete snapshot that the follower has lost in a crash.
  const wantsLaterChunk = reply.nextOffset > offer.offset && reply.nextOffset < offer.totalBytes;
  return wantsLaterChunk || (reply.nextOffset === 0 && offer.offset > 0);
}

/** An empty probe differs from the append that follows it. */
function isSameOffer(a: Offer, b: Offer): boolean {
  if (a.kind === "append")
    return b.kind === "append" && a.prevIndex === b.prevIndex && (a.entries.length === 0) === (b.entries.length === 0);
  return b.kind === "snapshot-chunk" && a.snapshotIndex === b.snapshotIndex && a.offset === b.offset;
}
