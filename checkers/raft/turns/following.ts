/**
 * A node must use what a leader offers it: store the entries that fit its log, adopt the commit index, collect the
 * chunks of a snapshot, and respond to each message (paper, figures 2 and 13).
 */
import type { Debts } from "./debts.ts";
import { isFromLeader } from "./elections.ts";
import { describe, lastAgreement, type MessageOf, type Turn, termAt } from "./turn.ts";

type Transfer = { readonly term: number; readonly snapshotIndex: number; bytes: number };

export class FollowerRules {
  readonly #debts: Debts;
  #transfer: Transfer | null = null;
  /** The index of a complete snapshot that is not durable yet, or 0. */
  #installing = 0;

  constructor(debts: Debts) {
    this.#debts = debts;
  }

  get isInstalling(): boolean {
    return this.#installing !== 0;
  }

  judge(turn: Turn): void {
    const { input, message, before, after, report } = turn;
    let offered = 0;
    if (input.kind === "snapshot-installed") offered = this.#install(turn);
    else if (message !== null && isFromLeader(message)) {
      if (message.term < after.term) this.#reject(turn, message.from, 0, 0);
      else if (message.kind === "heartbeat") offered = this.#onHeartbeat(turn, message);
      else if (this.isInstalling) offered = 0;
      else offered = message.kind === "append" ? this.#onAppend(turn, message) : this.#onChunk(turn, message);
    }
    const commit = Math.max(before.commit, offered);
    if (before.role !== "leader" && after.commit !== commit)
      report("raft.responses", `has the commit index ${after.commit} after ${describe(input)}, instead of ${commit}`);
  }

  // Each handler returns the commit index that the input justifies.

  #onHeartbeat({ after }: Turn, { from: to, term, round, commit }: MessageOf<"heartbeat">): number {
    const reply = { kind: "heartbeat-reply", to, term, round } as const;
    // A slow disk must not silence a follower.
    if (after.durableTerm === term) this.#debts.oweNow(reply);
    else this.#debts.oweWhenDurable(reply);
    return this.isInstalling ? 0 : Math.min(commit, after.lastIndex);
  }

  #onAppend(turn: Turn, { from, prevIndex, prevTerm, entries, commit }: MessageOf<"append">): number {
    if (prevIndex >= turn.before.baseIndex && termAt(turn, prevIndex) !== prevTerm) {
      this.#reject(turn, from, prevIndex, prevTerm);
      return 0;
    }
    const index = prevIndex + entries.length;
    if (turn.after.lastIndex < index)
      turn.report("raft.responses", `was offered entries up to ${index}, but its log ends at ${turn.after.lastIndex}`);
    this.#acknowledge(turn, from, index);
    return Math.min(commit, index);
  }

  #onChunk(turn: Turn, chunk: MessageOf<"snapshot-chunk">): number {
    const { from: to, term, snapshotIndex, offset } = chunk;
    if (snapshotIndex <= turn.before.commit || termAt(turn, snapshotIndex) === chunk.snapshotTerm) {
      this.#acknowledge(turn, to, Math.max(snapshotIndex, turn.before.commit));
      return snapshotIndex;
    }
    let transfer = this.#transfer;
    if (transfer?.term !== term || transfer.snapshotIndex !== snapshotIndex)
      transfer = offset === 0 ? { term, snapshotIndex, bytes: 0 } : null;
    if (transfer !== null) {
      if (offset === transfer.bytes) transfer.bytes += chunk.data.length;
      if (transfer.bytes === chunk.totalBytes) this.#installing = snapshotIndex;
      this.#transfer = this.isInstalling ? null : transfer;
    }
    this.#debts.oweNow({ kind: "snapshot-reply", to, term, snapshotIndex, nextOffset: transfer?.bytes ?? 0 });
    return 0;
  }

  #install(turn: Turn): number {
    const index = this.#installing;
    const { leader, snapshotIndex } = turn.after;
    this.#installing = 0;
    if (snapshotIndex !== index)
      turn.report("raft.responses", `installed snapshot ${snapshotIndex} without receiving it`);
    if (leader !== 0) this.#acknowledge(turn, leader, index);
    return index;
  }

  #acknowledge({ after }: Turn, to: number, index: number): void {
    this.#debts.oweWhenDurable({ kind: "append-reply", to, term: after.term, isSuccess: true, index });
  }

  #reject(turn: Turn, to: number, index: number, prevTerm: number): void {
    const hintIndex = lastAgreement(turn, index, prevTerm);
    const hintTerm = Math.max(0, termAt(turn, hintIndex));
    const { term } = turn.after;
    this.#debts.oweWhenDurable({ kind: "append-reply", to, term, isSuccess: false, index, hintIndex, hintTerm });
  }
}
