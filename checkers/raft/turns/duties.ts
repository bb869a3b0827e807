/**
 * Obligations of one node whose breach harms clients only in a rare situation, such as when a bare quorum is left. They
 * rely on the node's inputs and outputs alone, and not on any model of a design rule.
 */
import { isVoterOf } from "../configurations.ts";
import { isFromLeader } from "./elections.ts";
import type { LeadershipRules } from "./leadership.ts";
import { describe, patienceUsMax, type Turn } from "./turn.ts";

export class Duties {
  #leaderHeardUs: number;
  /** The latest reason not to campaign, and the start of a transfer after which it has accepted no command. */
  #deferredUs: number;
  #transferUs = Number.POSITIVE_INFINITY;
  #handedOverInTerm = -1;

  constructor(boot: Turn) {
    this.#deferredUs = boot.nowUs;
    // The boot before may have answered a leader just now.
    this.#leaderHeardUs = boot.after.term > 0 ? boot.nowUs : Number.NEGATIVE_INFINITY;
  }

  judgeVoter(turn: Turn): void {
    const { input, message, before, after, sent, nowUs, options, breach } = turn;
    if (message !== null && isFromLeader(message) && message.term === after.term) this.#leaderHeardUs = nowUs;
    const hasVoted = message?.kind === "vote" && message.term === after.term && after.vote === message.from;
    const hasActed = input.kind === "tick" || before.role !== after.role || after.role === "leader";
    if (hasVoted || hasActed || turn.isResuming || !isVoterOf(after.configuration, turn.node)) this.#deferredUs = nowUs;
    const waitedUs = nowUs - Math.max(this.#deferredUs, this.#leaderHeardUs);
    if (waitedUs > patienceUsMax(turn))
      breach("raft.elections", `has had no leader for ${waitedUs} us, but starts no election`);
    if (message === null || !isVoterOf(before.configuration, message.from)) return;
    if (message.kind === "vote" && message.isTransfer && after.term < message.term)
      breach("raft.elections", `ignored ${describe(message)}, so a leader cannot hand over`);
    const isLeased = options.hasLeaseReads && nowUs - this.#leaderHeardUs < options.electionTimeoutUsMin;
    if (isLeased && hasVoted && !message.isTransfer && (before.term !== after.term || before.vote === 0))
      breach("raft.responses", `voted for node ${message.from} while its last leader may still read under a lease`);
    if (message.kind !== "pre-vote" || message.isTransfer) return;
    if (before.leader === 0 && message.term <= before.term && !sent.some(({ to }) => to === message.from))
      breach(
        "raft.responses",
        `has no leader, but hides its term from node ${message.from}, which then cannot be elected`,
      );
    const hasLeader =
      before.leader !== 0 &&
      before.leader !== message.from &&
      2 * (nowUs - this.#leaderHeardUs) < options.electionTimeoutUsMin;
    if (options.hasCheckQuorum && hasLeader && sent.some((it) => it.kind === "pre-vote-reply" && it.isGranted))
      breach("raft.responses", `granted node ${message.from} a pre-vote, which lets it depose a working leader`);
  }

  judgeLeader(turn: Turn, { firstIndex, followers }: LeadershipRules): void {
    const { input, before, steps, sent, nowUs, breach } = turn;
    for (const { name, args } of steps)
      if ((name === "confirm-read" || name === "lease-read") && args[2]! < firstIndex - 1)
        breach(
          "raft.reads",
          `allowed a read at ${args[2]}, though earlier leaders may have committed ${firstIndex - 1}`,
        );
    // The request may arrive at any later time, and its election overrides the promises of the voters.
    if (this.#handedOverInTerm === before.term && steps.some(({ name }) => name === "lease-read"))
      breach("raft.reads", "read under its lease, though the node that it asked to take over may lead by now");
    if (sent.some(({ kind }) => kind === "timeout-now")) this.#handedOverInTerm = before.term;
    for (const { kind, to } of sent)
      if (kind === "timeout-now" && (followers.get(to)?.replication.match ?? 0) < before.lastIndex)
        breach("raft.requests", `handed over to node ${to}, which may lack entries and then cannot be elected`);
    if (turn.isResuming || (input.kind === "transfer" && input.isStarted)) this.#transferUs = nowUs;
    const isRefusing = input.kind === "propose" && input.index === 0 && before.commit === before.lastIndex;
    if (input.kind === "propose" && input.index !== 0) this.#transferUs = Number.POSITIVE_INFINITY;
    if (isRefusing && nowUs - this.#transferUs > patienceUsMax(turn))
      breach("raft.requests", `still refuses commands ${nowUs - this.#transferUs} us after it began to hand over`);
  }
}
