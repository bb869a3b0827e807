/**
 * Each change of a node's term, vote, role or leader needs a cause among its inputs, and each such cause must have its
 * effect (paper, figure 2; thesis, sections 3.10, 4.2.3 and 9.6).
 *
 * A node suspects its leader only after the shortest election timeout of silence, and at the latest after the longest.
 */
import { isQuorumOf, isVoterOf, membersIn } from "../configurations.ts";
import type { RaftMessageRecord, RaftView } from "../record.ts";
import type { Debts } from "./debts.ts";
import { describe, isOverdue, type MessageOf, type Turn } from "./turn.ts";

type Standing = Pick<RaftView, "term" | "vote" | "role" | "leader">;

export function isFromLeader(
  message: RaftMessageRecord,
): message is MessageOf<"append" | "heartbeat" | "snapshot-chunk"> {
  return message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot-chunk";
}

export class ElectionRules {
  readonly #debts: Debts;
  /** The standing that the inputs so far call for. */
  readonly #due: { -readonly [Field in keyof Standing]: Standing[Field] };
  readonly #backers: Set<number> = new Set();
  /** When the election timeout last began. */
  #quietSinceUs: number;
  readonly #bootUs: number;
  #leaderHeardUs = 0;
  /** With lease reads, the node helps no candidate until then. */
  #promisedUntilUs = 0;
  #hasRefusedLog = false;

  constructor(boot: Turn, debts: Debts) {
    const { term, vote } = boot.after;
    this.#debts = debts;
    this.#due = { term, vote, role: "follower", leader: 0 };
    this.#bootUs = boot.nowUs;
    this.#quietSinceUs = boot.nowUs;
    if (term > 0) this.#promise(boot);
  }

  /** `isInstalling`: the node is writing a received snapshot, and must not campaign. */
  judge(turn: Turn, isInstalling: boolean): void {
    const { input, message, before, after, nowUs, options, report } = turn;
    const due = this.#due;
    const quietUs = nowUs - this.#quietSinceUs;
    if (before.role !== "leader" && isOverdue(turn, this.#quietSinceUs + options.electionTimeoutUsMax))
      report("raft.elections", `has heard no leader for ${quietUs} us, and its election timeout has not expired`);
    if (message !== null) this.#hear(turn, message, isInstalling);
    else if (input.kind === "saved" && due.role === "candidate" && after.durableTerm === due.term)
      this.#count(turn, turn.node);
    else if (input.kind === "tick" && before.role !== "leader") {
      const firstUs = this.#quietSinceUs === this.#bootUs ? options.firstElectionUs : undefined;
      if (quietUs < (firstUs ?? options.electionTimeoutUsMin))
        report("raft.elections", `timed out after only ${quietUs} us without a leader`);
      this.#quietSinceUs = nowUs;
      if (!isInstalling) this.#campaign(turn, false);
    }
    // LeadershipRules judges whether a leader may resign.
    if (before.role === "leader" && due.role === "leader" && after.role === "follower") this.#follow(turn, 0);
    if (due.term !== after.term || due.vote !== after.vote || due.role !== after.role || due.leader !== after.leader)
      report("raft.elections", `is ${textOf(after)} after ${describe(input)}, but should be ${textOf(due)}`);
  }

  #hear(turn: Turn, message: RaftMessageRecord, isInstalling: boolean): void {
    const due = this.#due;
    const isPoll = message.kind === "pre-vote" || (message.kind === "pre-vote-reply" && message.isGranted);
    if (message.term > due.term && !isPoll) {
      const isLoyal = this.#hasLiveLeader(turn) || turn.nowUs < this.#promisedUntilUs;
      if (message.kind === "vote" && !message.isTransfer && isLoyal) return;
      due.term = message.term;
      due.vote = 0;
      this.#follow(turn, 0);
    }
    // A pre-vote shows that its sender has reached the term before, which deposes a leader that would not step down.
    if (
      message.kind === "pre-vote" &&
      due.role === "leader" &&
      !turn.options.hasCheckQuorum &&
      message.term - 1 > due.term
    ) {
      due.term = message.term - 1;
      due.vote = 0;
      this.#follow(turn, 0);
    }
    if (message.kind === "vote" || message.kind === "pre-vote") this.#answerCandidate(turn, message);
    else if (message.kind === "pre-vote-reply") {
      if (due.role === "pre-candidate" && message.isGranted && message.term === due.term + 1)
        this.#count(turn, message.from);
    } else if (message.term !== due.term) return;
    else if (message.kind === "vote-reply") {
      if (due.role === "candidate" && message.isGranted) this.#count(turn, message.from);
    } else if (message.kind === "timeout-now") {
      if (due.leader === message.from && !isInstalling) this.#campaign(turn, true);
    } else if (isFromLeader(message)) {
      this.#follow(turn, message.from);
      this.#leaderHeardUs = turn.nowUs;
      this.#hasRefusedLog = false;
      this.#promise(turn);
    }
  }

  #follow({ nowUs }: Turn, leader: number): void {
    if (this.#due.role !== "follower" || leader !== 0) this.#quietSinceUs = nowUs;
    this.#due.role = "follower";
    this.#due.leader = leader;
  }

  #promise({ options, nowUs }: Turn): void {
    if (options.hasLeaseReads) this.#promisedUntilUs = nowUs + options.electionTimeoutUsMin;
  }

  #hasLiveLeader({ options, nowUs }: Turn): boolean {
    const { role, leader } = this.#due;
    const isHeard = role === "leader" || nowUs - this.#leaderHeardUs < options.electionTimeoutUsMin;
    return options.hasCheckQuorum && leader !== 0 && isHeard;
  }

  #answerCandidate(turn: Turn, request: MessageOf<"vote" | "pre-vote">): void {
    const { before, nowUs } = turn;
    const { from: to, term, lastTerm, lastIndex } = request;
    const due = this.#due;
    const isUpToDate = lastTerm === before.lastTerm ? lastIndex >= before.lastIndex : lastTerm > before.lastTerm;
    const hasLiveLeader = this.#hasLiveLeader(turn);
    if (!isUpToDate && !hasLiveLeader) this.#hasRefusedLog = true;
    if (request.kind === "pre-vote") {
      const isGranted = isUpToDate && term > due.term && due.role !== "leader";
      if (!hasLiveLeader)
        this.#debts.oweNow({ kind: "pre-vote-reply", to, term: isGranted ? term : due.term, isGranted });
      return;
    }
    const isFree = due.vote === to || (due.vote === 0 && due.leader === 0);
    const isGranted =
      isUpToDate && term === due.term && isFree && (request.isTransfer || nowUs >= this.#promisedUntilUs);
    if (isGranted) {
      due.vote = to;
      due.role = "follower";
      this.#quietSinceUs = nowUs;
    }
    this.#debts.oweWhenDurable({ kind: "vote-reply", to, term: due.term, isGranted });
  }

  #campaign(turn: Turn, isTransfer: boolean): void {
    const { node, before, options, nowUs } = turn;
    this.#due.leader = 0;
    this.#quietSinceUs = nowUs;
    if (!this.#mayCampaign(turn)) return;
    this.#hasRefusedLog = false;
    const isAlone = isQuorumOf(before.configuration, (id) => id === node);
    this.#stand(turn, options.hasPreVote && !isTransfer && !isAlone ? "pre-vote" : "vote", isTransfer);
  }

  /** While a change is uncommitted, a node that is not a voter may have been one before it, so either is accepted. */
  #mayCampaign({ node, before, after, sent }: Turn): boolean {
    const { configuration } = before;
    if (isVoterOf(configuration, node) || (this.#hasRefusedLog && configuration.learners.includes(node))) return true;
    return !before.isConfigurationCommitted && (after.term > this.#due.term || sent.length > 0);
  }

  #stand({ node, before, nowUs }: Turn, kind: "vote" | "pre-vote", isTransfer: boolean): void {
    const { configuration, lastIndex, lastTerm } = before;
    const due = this.#due;
    const term = due.term + 1;
    this.#quietSinceUs = nowUs;
    this.#backers.clear();
    if (kind === "vote") Object.assign(due, { term, vote: node, role: "candidate" });
    else {
      due.role = "pre-candidate";
      this.#backers.add(node);
    }
    for (const to of membersIn(configuration)) {
      if (to === node || !isVoterOf(configuration, to)) continue;
      const request = { kind, to, term, lastIndex, lastTerm, isTransfer };
      if (kind === "vote") this.#debts.oweWhenDurable(request);
      else this.#debts.oweNow(request);
    }
  }

  #count(turn: Turn, backer: number): void {
    this.#backers.add(backer);
    if (!isQuorumOf(turn.before.configuration, (id) => this.#backers.has(id))) return;
    if (this.#due.role === "pre-candidate") this.#stand(turn, "vote", false);
    else Object.assign(this.#due, { role: "leader", leader: turn.node });
  }
}

function textOf({ role, term, vote, leader }: Standing): string {
  return `${role} in term ${term} (vote ${vote}, leader ${leader})`;
}
