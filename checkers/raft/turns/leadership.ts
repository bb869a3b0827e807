/**
 * Checks the obligations of a leader in one term. It must keep contacting all members, commit what a quorum has
 * acknowledged, complete a membership change, and stay leader while a quorum responds.
 */
import { isQuorumOf, isVoterOf, membersIn } from "../configurations.ts";
import type { RaftConfigurationRecord } from "../record.ts";
import { Follower } from "./replication.ts";
import { timeLimitUs, type Turn } from "./turn.ts";

export class LeaderObligations {
  readonly followers: Map<number, Follower> = new Map();
  /** The index of the first log entry that the leader appends in this term. */
  readonly firstIndex: number;
  /** True once the leader has asked another node to take over. */
  #hasHandedOver = false;
  /** The time since which the leader has run without a pause and without a change of its configuration. */
  #steadyUs: number;
  /**
   * An entry that a quorum has stored but the leader has not committed, or null. `lastIndex` is where the log ended
   * when the monitor noticed the entry.
   */
  #due: { readonly index: number; readonly lastIndex: number; sinceUs: number } | null = null;
  /** The last time at which the leader had no committed membership change left to complete. */
  #settledUs: number;
  #wasChanged = false;

  /**
   * `election` is the turn (the input and its effects) in which the node became leader. The caller must then check that
   * turn like all later turns.
   */
  constructor(election: Turn) {
    this.firstIndex = election.before.lastIndex + 1;
    this.#steadyUs = election.nowUs;
    this.#settledUs = election.nowUs;
    this.#trackFollowers(election);
  }

  /** Returns the highest index that the follower `id` has acknowledged in this term. */
  matchOf(id: number): number {
    return this.followers.get(id)?.match ?? 0;
  }

  check(turn: Turn): void {
    const { before, after } = turn;
    // Forget removed members one turn after the change, because the leader still sends them the entry that removes
    // them.
    if (this.#wasChanged)
      for (const id of this.followers.keys())
        if (!membersIn(before.configuration).includes(id)) this.followers.delete(id);
    this.#wasChanged = after.configuration !== before.configuration;
    this.#recordReply(turn);
    if (turn.isResuming || this.#wasChanged) this.#steadyUs = turn.nowUs;
    this.#hasHandedOver ||= turn.sent.some(({ kind }) => kind === "timeout-now");
    if (after.role !== "leader") {
      this.#checkResignation(turn);
      return;
    }
    this.#checkQuorum(turn);
    if (this.#wasChanged) this.#trackFollowers(turn);
    for (const follower of this.followers.values()) follower.check(turn);
    this.#checkCommit(turn);
    this.#checkChange(turn);
  }

  #trackFollowers({ node, after, nowUs }: Turn): void {
    for (const id of membersIn(after.configuration))
      if (id !== node && !this.followers.has(id)) this.followers.set(id, new Follower(id, nowUs));
  }

  #recordReply(turn: Turn): void {
    const { message, before } = turn;
    if (message === null || message.term !== before.term) return;
    const { kind, from } = message;
    if (kind === "append-reply" || kind === "heartbeat-reply" || kind === "snapshot-reply")
      this.followers.get(from)?.onReply(turn, message);
  }

  /**
   * With CheckQuorum, checks that a leader steps down if no quorum responds. The bound is generous, because an
   * implementation may choose when it checks its quorum.
   */
  #checkQuorum(turn: Turn): void {
    const { input, nowUs, options, violate } = turn;
    const limitUs = timeLimitUs(turn);
    if (!options.hasCheckQuorum || input.kind !== "tick" || nowUs - this.#steadyUs <= limitUs) return;
    if (!this.#hasHeardQuorum(turn, limitUs))
      violate("raft.leadership", `still leads, though no quorum has responded for ${limitUs} us`);
  }

  /**
   * Checks that a leader does not step down while a quorum responds. It may step down for a local reason, such as a
   * pause or a slow disk.
   */
  #checkResignation(turn: Turn): void {
    const { node, input, before, nowUs, options, violate } = turn;
    const isSteady = nowUs - this.#steadyUs > options.electionTimeoutUsMax && turn.waitedForDiskUs < nowUs;
    const isFit = isSteady && !this.#hasHandedOver && isVoterOf(before.configuration, node);
    if (input.kind === "tick" && isFit && this.#hasHeardQuorum(turn, options.electionTimeoutUsMin / 2))
      violate("raft.leadership", "resigned, though a quorum has just responded");
  }

  #hasHeardQuorum({ node, before, nowUs }: Turn, withinUs: number): boolean {
    const isHeard = (id: number): boolean => nowUs - (this.followers.get(id)?.heardUs ?? -Infinity) < withinUs;
    return isQuorumOf(before.configuration, (id) => id === node || isHeard(id));
  }

  #checkCommit(turn: Turn): void {
    const { node, input, after, nowUs, violate } = turn;
    if (this.#wasChanged || after.commit >= (this.#due?.index ?? 0)) this.#due = null;
    if (this.#due === null && input.kind === "tick" && after.commit < after.lastIndex) {
      const index = reachedByQuorum(after.configuration, (id) => (id === node ? after.durableIndex : this.matchOf(id)));
      if (index >= this.firstIndex && index > after.commit)
        this.#due = { index, lastIndex: after.lastIndex, sinceUs: nowUs };
    }
    const due = this.#due;
    if (due === null) return;
    // Restart the time limit after a pause, and while the leader's own disk has not stored `due.lastIndex`. Entries
    // appended after that index excuse no delay.
    if (turn.isResuming || turn.before.durableIndex < due.lastIndex) due.sinceUs = nowUs;
    const waitedUs = nowUs - due.sinceUs;
    if (waitedUs > timeLimitUs(turn))
      violate("raft.leadership", `has not committed entry ${due.index}, which a quorum has held for ${waitedUs} us`);
  }

  /**
   * Checks that the leader completes a committed membership change in time: it must leave a joint configuration, and
   * step down if it is no longer a voter (Raft paper, section 6).
   */
  #checkChange(turn: Turn): void {
    const { node, after, nowUs, violate } = turn;
    const isJoint = after.configuration.outgoing.length > 0;
    const isCommitted = after.isConfigurationCommitted && after.commit >= this.firstIndex;
    if (!isCommitted || (!isJoint && isVoterOf(after.configuration, node))) this.#settledUs = nowUs;
    const waitedUs = nowUs - Math.max(this.#settledUs, this.#steadyUs);
    if (waitedUs <= timeLimitUs(turn)) return;
    const what = isJoint ? "has not left its joint configuration" : "still leads without a vote";
    violate("raft.leadership", `${what}, ${waitedUs} us after that configuration was committed`);
  }
}

/**
 * Returns the highest value that all members of some quorum have reached. `reachedBy` gives the value of each member.
 */
export function reachedByQuorum(configuration: RaftConfigurationRecord, reachedBy: (id: number) => number): number {
  let highest = 0;
  for (const id of membersIn(configuration)) {
    const value = reachedBy(id);
    if (value > highest && isQuorumOf(configuration, (other) => reachedBy(other) >= value)) highest = value;
  }
  return highest;
}
