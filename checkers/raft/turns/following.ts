/**
 * Checks a follower's obligations. It may ignore, delay or combine single messages of a leader. If the leader keeps
 * sending them, the follower must respond, and must store the entries that match its log (Raft paper, figures 2 and
 * 13).
 */
import { describe, isFromLeader, Streak, type Turn } from "./turn.ts";

export class FollowerObligations {
  readonly #unansweredHeartbeats = new Streak();
  readonly #unansweredData = new Streak();
  readonly #unusedEntries = new Streak();

  check(turn: Turn): void {
    const { before, after, sent } = turn;
    this.#checkMessage(turn);
    if (after.lastIndex !== before.lastIndex) this.#unusedEntries.end();
    for (const { kind } of sent) {
      const answersData = kind === "append-reply" || kind === "snapshot-reply";
      if (answersData) this.#unansweredData.end();
      if (answersData || kind === "heartbeat-reply") this.#unansweredHeartbeats.end();
    }
  }

  #checkMessage(turn: Turn): void {
    const { message, before, after, sent, options, waitedForDiskUs, violate } = turn;
    if (message === null || !isFromLeader(message)) return;
    const isStale = message.term < after.term;
    // A message of an old term needs a response only from a node without a leader, and only with CheckQuorum. The peers
    // then ignore this node's vote requests, so only a response can inform them of its higher term.
    if (isStale && (after.leader !== 0 || !options.hasCheckQuorum)) return;
    const hasData = message.kind === "snapshot-chunk" || (message.kind === "append" && message.entries.length > 0);
    const unanswered = hasData ? this.#unansweredData : this.#unansweredHeartbeats;
    if (sent.length === 0 && unanswered.extend(turn, waitedForDiskUs))
      violate("raft.responses", `keeps ignoring node ${message.from}, which has now sent ${describe(message)}`);
    if (isStale || message.kind !== "append") return;
    const { prevIndex, prevTerm, entries } = message;
    const fits = prevIndex <= before.commit || (prevIndex === before.lastIndex && prevTerm === before.lastTerm);
    if (fits && prevIndex + entries.length > after.lastIndex && this.#unusedEntries.extend(turn, waitedForDiskUs))
      violate("raft.responses", `keeps refusing the entries after ${prevIndex}, though they fit its log`);
  }
}
