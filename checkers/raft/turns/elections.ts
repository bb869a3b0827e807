/**
 * Checks a node's obligations in elections. It must help to elect a leader if it has none, and must not help to depose
 * a working leader (Raft paper, section 5.2; thesis, sections 3.10, 4.2.3 and 9.6).
 */
import { isQuorumOf, isVoterOf } from "../configurations.ts";
import type { RaftMessageRecord } from "../record.ts";
import { describe, isFromLeader, timeLimitUs, Streak, type Turn } from "./turn.ts";

export class VoterObligations {
  #leaderHeardUs: number;
  /**
   * The last time at which the node had a reason not to campaign, other than a message from a leader: it voted, led,
   * resumed from a pause, or was no voter.
   */
  #deferredUs: number;
  /** The last time at which the node's timer expired or its role changed. */
  #timedOutUs: number;
  #campaignedUs: number;
  /** Consecutive vote and pre-vote requests that the node refused, although the candidate's log was up to date. */
  readonly #refusals = new Streak();
  /** The peers that have voted for this node in its current term. */
  readonly #voters: Set<number> = new Set();

  constructor({ nowUs, after }: Turn) {
    this.#deferredUs = nowUs;
    this.#timedOutUs = nowUs;
    this.#campaignedUs = nowUs;
    // A restarted node may have replied to a leader just before it crashed, so treat the boot as contact with a leader.
    this.#leaderHeardUs = after.term > 0 ? nowUs : Number.NEGATIVE_INFINITY;
  }

  check(turn: Turn): void {
    const { node, input, message, before, after, nowUs, violate } = turn;
    if (message !== null && isFromLeader(message) && message.term === after.term) this.#leaderHeardUs = nowUs;
    if (hasVoted(turn) || after.role === "leader" || turn.isResuming || !isVoterOf(after.configuration, node))
      this.#deferredUs = nowUs;
    if (input.kind === "tick" || before.role !== after.role) this.#timedOutUs = nowUs;
    const waitedUs = nowUs - Math.max(this.#deferredUs, this.#timedOutUs, this.#leaderHeardUs);
    if (waitedUs > timeLimitUs(turn))
      violate("raft.elections", `has had no leader for ${waitedUs} us, but starts no election`);
    if (message !== null && isVoterOf(before.configuration, message.from)) this.#checkResponse(turn, message);
    this.#checkTimeout(turn);
    this.#checkCampaign(turn);
    this.#checkRefusal(turn);
  }

  #checkResponse(turn: Turn, message: RaftMessageRecord): void {
    const { before, after, sent, nowUs, options, violate } = turn;
    if (message.kind === "vote" && message.isTransfer && after.term < message.term)
      violate("raft.elections", `ignored ${describe(message)}, so a leader cannot hand over`);
    const isLeased = options.hasLeaseReads && nowUs - this.#leaderHeardUs < options.electionTimeoutUsMin;
    const isNewVote = hasVoted(turn) && (before.term !== after.term || before.vote === 0);
    if (isLeased && isNewVote && message.kind === "vote" && !message.isTransfer)
      violate("raft.responses", `voted for node ${message.from} while its last leader may still read under a lease`);
    if (message.kind !== "pre-vote" || message.isTransfer) return;
    if (before.leader === 0 && message.term <= before.term && !sent.some(({ to }) => to === message.from))
      violate(
        "raft.responses",
        `has no leader, but hides its term from node ${message.from}, which then cannot be elected`,
      );
    const hasLeader =
      before.leader !== 0 &&
      before.leader !== message.from &&
      2 * (nowUs - this.#leaderHeardUs) < options.electionTimeoutUsMin;
    if (options.hasCheckQuorum && hasLeader && sent.some(isPreVoteGrant))
      violate("raft.responses", `granted node ${message.from} a pre-vote, which lets it depose a working leader`);
  }

  /**
   * Checks that a follower waits `electionTimeoutUsMin` after its leader's last message before it campaigns. The leader
   * relies on that wait when it spaces its heartbeats.
   */
  #checkTimeout({ input, before, after, nowUs, options, violate }: Turn): void {
    const campaigns = input.kind === "tick" && before.role === "follower" && after.role !== "follower";
    const quietUs = nowUs - this.#leaderHeardUs;
    if (campaigns && before.leader !== 0 && quietUs < options.electionTimeoutUsMin)
      violate("raft.elections", `campaigns only ${quietUs} us after it heard its leader, within electionTimeoutUsMin`);
  }

  /**
   * Checks that a node without a leader actually requests votes, and that it becomes leader once a quorum has voted for
   * it.
   */
  #checkCampaign(turn: Turn): void {
    const { node, input, message, before, after, sent, nowUs, violate } = turn;
    if (sent.some(({ kind }) => kind === "vote" || kind === "pre-vote")) this.#campaignedUs = nowUs;
    const waitedUs = nowUs - Math.max(this.#deferredUs, this.#campaignedUs, this.#leaderHeardUs, turn.waitedForDiskUs);
    if (waitedUs > timeLimitUs(turn))
      violate("raft.elections", `has had no leader for ${waitedUs} us, but asks no node for its vote`);
    const givesUp = input.kind === "tick" && before.role === "candidate" && after.role !== "leader";
    const hasOwnVote = before.durableTerm === before.term;
    if (givesUp && hasOwnVote && isQuorumOf(before.configuration, (id) => id === node || this.#voters.has(id)))
      violate("raft.elections", `has the votes of a quorum in term ${before.term}, but does not lead`);
    if (after.term !== before.term) this.#voters.clear();
    else if (message?.kind === "vote-reply" && message.isGranted && message.term === after.term)
      this.#voters.add(message.from);
  }

  #checkRefusal(turn: Turn): void {
    const { message, before, after, sent, violate } = turn;
    if (hasVoted(turn) || after.role === "leader" || sent.some(isPreVoteGrant)) {
      this.#refusals.end();
      return;
    }
    if ((message?.kind !== "vote" && message?.kind !== "pre-vote") || message.term <= before.term) return;
    const lead = message.lastTerm - before.lastTerm || message.lastIndex - before.lastIndex;
    // A candidate with a more recent log may know of a membership change that has made it a voter (Raft thesis, section
    // 4.1).
    const deservesVote = lead > 0 || (lead === 0 && isVoterOf(before.configuration, message.from));
    if (deservesVote && this.#refusals.extend(turn, Math.max(this.#leaderHeardUs, turn.resumedUs)))
      violate("raft.elections", `has no leader, but keeps refusing node ${message.from}, whose log is up to date`);
  }
}

function hasVoted({ message, after }: Turn): boolean {
  return message?.kind === "vote" && message.term === after.term && after.vote === message.from;
}

function isPreVoteGrant(message: RaftMessageRecord): boolean {
  return message.kind === "pre-vote-reply" && message.isGranted;
}
