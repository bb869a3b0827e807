/**
 * The obligations of a leader in one term. It keeps in touch with all members, commits what a quorum has acknowledged,
 * completes a change of the group, and resigns only if no quorum responds.
 */
import { isQuorumOf, isVoterOf, membersIn } from "../configurations.ts";
import type { RaftConfigurationRecord } from "../record.ts";
import { Follower } from "./replication.ts";
import { patienceUsMax, type Turn } from "./turn.ts";

export class LeaderDuties {
  readonly followers: Map<number, Follower> = new Map();
  /** The index of the first entry of this term. */
  readonly firstIndex: number;
  /** It has asked another node to take over. */
  #hasHandedOver = false;
  /** Since when it has run without a pause, and under the same configuration. */
  #steadyUs: number;
  /** An uncommitted entry that a quorum holds, and where the log ended when that was noticed. */
  #due: { readonly index: number; readonly lastIndex: number; sinceUs: number } | null = null;
  /** When it last had no committed change to complete. */
  #settledUs: number;
  #wasChanged = false;

  /** `election` is the turn in which the node became leader. Pass it to `judge` too. */
  constructor(election: Turn) {
    this.firstIndex = election.before.lastIndex + 1;
    this.#steadyUs = election.nowUs;
    this.#settledUs = election.nowUs;
    this.#admit(election);
  }

  /** The highest index that this follower has acknowledged in the term. */
  matchOf(id: number): number {
    return this.followers.get(id)?.match ?? 0;
  }

  judge(turn: Turn): void {
    const { before, after } = turn;
    // Members that leave get the entry that removes them, and nothing after that turn.
    if (this.#wasChanged)
      for (const id of this.followers.keys())
        if (!membersIn(before.configuration).includes(id)) this.followers.delete(id);
    this.#wasChanged = after.configuration !== before.configuration;
    this.#hear(turn);
    if (turn.isResuming || this.#wasChanged) this.#steadyUs = turn.nowUs;
    this.#hasHandedOver ||= turn.sent.some(({ kind }) => kind === "timeout-now");
    if (after.role !== "leader") {
      this.#judgeResignation(turn);
      return;
    }
    this.#judgeSilence(turn);
    if (this.#wasChanged) this.#admit(turn);
    for (const follower of this.followers.values()) follower.judge(turn);
    this.#judgeCommit(turn);
    this.#judgeChange(turn);
  }

  #admit({ node, after, nowUs }: Turn): void {
    for (const id of membersIn(after.configuration))
      if (id !== node && !this.followers.has(id)) this.followers.set(id, new Follower(id, nowUs));
  }

  #hear(turn: Turn): void {
    const { message, before } = turn;
    if (message === null || message.term !== before.term) return;
    const { kind, from } = message;
    if (kind === "append-reply" || kind === "heartbeat-reply" || kind === "snapshot-reply")
      this.followers.get(from)?.hear(turn, message);
  }

  /** When a leader checks its quorum is its own choice. */
  #judgeSilence(turn: Turn): void {
    const { input, nowUs, options, breach } = turn;
    const limitUs = patienceUsMax(turn);
    if (!options.hasCheckQuorum || input.kind !== "tick" || nowUs - this.#steadyUs <= limitUs) return;
    if (!this.#hasHeardQuorum(turn, limitUs))
      breach("raft.leadership", `still leads, though no quorum has responded for ${limitUs} us`);
  }

  /** A leader may resign for a reason of its own, such as a pause or a slow disk, but not because a minority fails. */
  #judgeResignation(turn: Turn): void {
    const { node, input, before, nowUs, options, breach } = turn;
    const isSteady = nowUs - this.#steadyUs > options.electionTimeoutUsMax && turn.waitedForDiskUs < nowUs;
    const isFit = isSteady && !this.#hasHandedOver && isVoterOf(before.configuration, node);
    if (input.kind === "tick" && isFit && this.#hasHeardQuorum(turn, options.electionTimeoutUsMin / 2))
      breach("raft.leadership", "resigned, though a quorum has just responded");
  }

  #hasHeardQuorum({ node, before, nowUs }: Turn, withinUs: number): boolean {
    const isHeard = (id: number): boolean => nowUs - (this.followers.get(id)?.heardUs ?? -Infinity) < withinUs;
    return isQuorumOf(before.configuration, (id) => id === node || isHeard(id));
  }

  #judgeCommit(turn: Turn): void {
    const { node, input, after, nowUs, breach } = turn;
    if (this.#wasChanged || after.commit >= (this.#due?.index ?? 0)) this.#due = null;
    if (this.#due === null && input.kind === "tick" && after.commit < after.lastIndex) {
      const index = reachedByQuorum(after.configuration, (id) => (id === node ? after.durableIndex : this.matchOf(id)));
      if (index >= this.firstIndex && index > after.commit)
        this.#due = { index, lastIndex: after.lastIndex, sinceUs: nowUs };
    }
    const due = this.#due;
    if (due === null) return;
    // The leader may wait for its own disk, but not for the entries that it has appended since.
    if (turn.isResuming || turn.before.durableIndex < due.lastIndex) due.sinceUs = nowUs;
    const waitedUs = nowUs - due.sinceUs;
    if (waitedUs > patienceUsMax(turn))
      breach("raft.leadership", `has not committed entry ${due.index}, which a quorum has held for ${waitedUs} us`);
  }

  /** Any leader completes the change that it finds committed (paper, section 6). */
  #judgeChange(turn: Turn): void {
    const { node, after, nowUs, breach } = turn;
    const isJoint = after.configuration.outgoing.length > 0;
    const isCommitted = after.isConfigurationCommitted && after.commit >= this.firstIndex;
    if (!isCommitted || (!isJoint && isVoterOf(after.configuration, node))) this.#settledUs = nowUs;
    const waitedUs = nowUs - Math.max(this.#settledUs, this.#steadyUs);
    if (waitedUs <= patienceUsMax(turn)) return;
    const what = isJoint ? "has not left its joint configuration" : "still leads without a vote";
    breach("raft.leadership", `${what}, ${waitedUs} us after that configuration was committed`);
  }
}

/** The highest value that all members of some quorum have reached. */
export function reachedByQuorum(configuration: RaftConfigurationRecord, reachedBy: (id: number) => number): number {
  let highest = 0;
  for (const id of membersIn(configuration)) {
    const value = reachedBy(id);
    if (value > highest && isQuorumOf(configuration, (other) => reachedBy(other) >= value)) highest = value;
  }
  return highest;
}
