/**
 * What a leader owes one follower (thesis, section 10.2): everything that the follower lacks, as fast as the limits
 * allow, and nothing twice without a sign of loss. Such a sign is a rejection, or a heartbeat response while older
 * messages remain unanswered.
 */
import type { RaftMessageRecord } from "../record.ts";
import { describe, lastAgreement, type MessageOf, patienceUsMax, type Turn } from "./turn.ts";

/** Heartbeat intervals without progress after which a message may count as lost, and must. */
const PATIENCE_HEARTBEATS = { min: 1, max: 6, inOlderRepros: 2 };

type Transfer = { readonly index: number; readonly totalBytes: number; offset: number };

export class ReplicationRules {
  /** The highest index that the follower has acknowledged in this term. */
  match: number = 0;
  /** The snapshot that is being sent. */
  transfer: Transfer | null = null;
  /** From the first chunk of a snapshot until the follower has reached the leader's newest one. */
  isCatchingUp: boolean = false;
  readonly #id: number;
  /** The index after which the next append must begin. */
  #prevIndex: number;
  /** The logs are known to agree, so messages need not wait for responses. */
  #isStreaming = false;
  /** For each unanswered message, the index whose acknowledgement answers it. */
  #unanswered: number[] = [];
  #progressUs = 0;
  /** The first heartbeat response since the leader last sent entries or heard of progress. */
  #neglectedUs: number | null = null;
  /** An append left out this entry although it had room for more entries. */
  #leftOut: { readonly index: number; readonly roomBytes: number } | null = null;

  constructor(id: number, prevIndex: number) {
    this.#id = id;
    this.#prevIndex = prevIndex;
  }

  /** Whether its log is known to agree with the leader's, at least up to `index`. */
  agreesUpTo(index: number): boolean {
    return this.#isStreaming && this.match >= index;
  }

  /** A response of this follower in the leader's term. */
  hear(turn: Turn, reply: RaftMessageRecord): void {
    const { nowUs, hasSlack } = turn;
    const { transfer } = this;
    this.#neglectedUs = reply.kind === "heartbeat-reply" ? (this.#neglectedUs ?? nowUs) : null;
    if (reply.kind === "append-reply") {
      if (reply.isSuccess) this.#onAcknowledgement(turn, reply.index);
      else if (transfer === null && reply.index > this.match && (this.#isStreaming || reply.index === this.#prevIndex))
        this.#probe(Math.min(reply.index - 1, lastAgreement(turn, reply.hintIndex, reply.hintTerm)));
    } else if (reply.kind === "snapshot-reply") {
      if (transfer?.index !== reply.snapshotIndex || (reply.nextOffset > 0 && reply.nextOffset <= transfer.offset))
        return;
      transfer.offset = reply.nextOffset;
      this.#unanswered = transfer.offset < transfer.totalBytes ? [] : [transfer.index];
      this.#progressUs = nowUs;
    } else this.#retryAfter(turn, hasSlack ? PATIENCE_HEARTBEATS.max : PATIENCE_HEARTBEATS.inOlderRepros);
  }

  #retryAfter({ nowUs, options }: Turn, heartbeats: number): void {
    const { transfer } = this;
    if (this.#unanswered.length === 0 || nowUs - this.#progressUs < heartbeats * options.heartbeatUs) return;
    this.#unanswered = [];
    if (this.#isStreaming) this.#probe(this.match);
    if (transfer !== null && transfer.offset >= transfer.totalBytes) transfer.offset = 0;
  }

  #onAcknowledgement({ nowUs, after }: Turn, index: number): void {
    this.match = Math.max(this.match, index);
    this.#progressUs = nowUs;
    if (this.#isStreaming) {
      this.#prevIndex = Math.max(this.#prevIndex, index);
      this.#unanswered = this.#unanswered.filter((last) => last > index);
    } else if (index >= (this.transfer?.index ?? 0)) {
      this.#probe(this.match);
      this.#isStreaming = true;
      this.transfer = null;
    }
    this.isCatchingUp &&= this.match < after.snapshotIndex;
  }

  #probe(prevIndex: number): void {
    this.#prevIndex = Math.max(prevIndex, this.match);
    this.#isStreaming = false;
    this.#unanswered = [];
  }

  /** Judges the appends and chunks that the turn sent to this follower. */
  judge(turn: Turn): void {
    for (const message of turn.sent) {
      if (message.to !== this.#id || (message.kind !== "append" && message.kind !== "snapshot-chunk")) continue;
      const isNext = this.#isDue(turn) && message.kind === "append" && message.prevIndex === this.#prevIndex;
      const isLost = this.#isDue(turn) && this.#prevIndex < turn.after.baseIndex;
      if (turn.hasSlack && !isNext && !isLost) this.#retryAfter(turn, PATIENCE_HEARTBEATS.min);
      this.#neglectedUs = null;
      const flaw = !this.#isDue(turn)
        ? `though ${this.#unanswered.length} messages are unanswered and it has acknowledged ${this.match}`
        : message.kind === "append"
          ? this.#flawOfAppend(turn, message)
          : this.#flawOfChunk(turn, message);
      if (flaw !== null) turn.report("raft.replication", `sent ${describe(message)}, ${flaw}`);
    }
    if (this.#isDue(turn)) {
      const lacks = `has acknowledged ${this.match} of ${turn.after.lastIndex} entries`;
      turn.report("raft.replication", `left node ${this.#id} waiting after ${describe(turn.input)}; it ${lacks}`);
    }
    if (turn.isResuming || this.match >= turn.after.lastIndex) this.#neglectedUs = null;
    const waitedUs = turn.nowUs - (this.#neglectedUs ?? turn.nowUs);
    if (turn.message?.from === this.#id && turn.message.kind === "heartbeat-reply" && waitedUs > patienceUsMax(turn))
      turn.breach("raft.replication", `sent node ${this.#id} nothing for ${waitedUs} us, though it responds and lags`);
  }

  #isDue({ after, options }: Turn): boolean {
    if (!this.#isStreaming) return this.#unanswered.length === 0;
    return this.#prevIndex < after.lastIndex && this.#unanswered.length < options.inflightMax;
  }

  #flawOfAppend(turn: Turn, { prevIndex, entries, commit }: MessageOf<"append">): string | null {
    const { before, after, options, nowUs, hasSlack } = turn;
    if (this.transfer !== null) return "during the transfer of a snapshot";
    if (prevIndex !== this.#prevIndex) return `instead of the entries after ${this.#prevIndex}`;
    if (commit > after.commit || commit < (hasSlack ? before : after).commit)
      return `though its commit index is ${after.commit}`;
    const last = prevIndex + entries.length;
    const bytes = entries.reduce((sum, { data }) => sum + data.length, 0);
    if (entries.length > options.batchEntriesMax || (bytes > options.batchBytesMax && entries.length > 1))
      return `with ${entries.length} entries of ${bytes} bytes, which exceeds the limit`;
    const leftOut = this.#leftOut;
    if (leftOut?.index === prevIndex + 1 && (entries[0]?.data.length ?? Number.POSITIVE_INFINITY) <= leftOut.roomBytes)
      return "whose first entry would have fitted into the previous append";
    // A probe may be rejected, so it need not be full.
    const isShort =
      (this.#isStreaming || !hasSlack) && entries.length < options.batchEntriesMax && last < after.lastIndex;
    if (isShort && entries.length === 0) return `without entries, though its log ends at ${after.lastIndex}`;
    this.#leftOut = isShort ? { index: last + 1, roomBytes: options.batchBytesMax - bytes } : null;
    if (this.#unanswered.length === 0) this.#progressUs = nowUs;
    this.#unanswered.push(last);
    if (this.#isStreaming) this.#prevIndex = last;
    return null;
  }

  #flawOfChunk({ after, options, nowUs }: Turn, chunk: MessageOf<"snapshot-chunk">): string | null {
    if (this.transfer === null) {
      if (this.#prevIndex >= after.baseIndex) return `though its log has the entries after ${this.#prevIndex}`;
      this.transfer = { index: after.snapshotIndex, totalBytes: chunk.totalBytes, offset: 0 };
      this.isCatchingUp = true;
      this.#isStreaming = false;
    }
    const { index, offset, totalBytes } = this.transfer;
    const bytes = Math.min(options.chunkBytes, totalBytes - offset);
    if (chunk.snapshotIndex !== index || chunk.offset !== offset || chunk.data.length !== bytes)
      return `instead of ${bytes} bytes at offset ${offset} of snapshot ${index}`;
    this.#unanswered = [index];
    this.#progressUs = nowUs;
    return null;
  }
}
