/**
 * The duties of a leader in one term. It sends heartbeats on time, commits what a quorum has acknowledged, and resigns
 * when a quorum has been silent for an election timeout or its own removal is committed.
 */
import { isQuorumOf, isVoterOf, membersIn } from "../configurations.ts";
import type { RaftConfigurationRecord } from "../record.ts";
import { ReplicationRules } from "./replication.ts";
import { describe, isOverdue, patienceUsMax, type Turn } from "./turn.ts";

export type Follower = {
  readonly replication: ReplicationRules;
  /** When it last responded; null if it never has. */
  heardUs: number | null;
  readonly joinedUs: number;
  /** It has responded, or joined, since the last check for a quorum. */
  isActive: boolean;
  /** The highest round of heartbeats that it has answered. */
  round: number;
};

export class LeadershipRules {
  readonly followers: Map<number, Follower> = new Map();
  /** The index of the first entry of this term. */
  readonly firstIndex: number;
  #beatUs: number;
  #checkedUs: number;
  /** Since when it has run without a pause, and under the same configuration. */
  #steadyUs: number;
  #wasChanged = false;

  /** `election` is the turn in which the node became leader. Pass it to `judge` too. */
  constructor(election: Turn) {
    this.firstIndex = election.before.lastIndex + 1;
    this.#beatUs = election.nowUs;
    this.#checkedUs = election.nowUs;
    this.#steadyUs = election.nowUs;
    this.#admit(election, election.before.lastIndex);
  }

  /** Whether this member has responded within an election timeout. */
  isUp({ node, nowUs, options }: Turn, id: number): boolean {
    const heardUs = this.followers.get(id)?.heardUs ?? null;
    return id === node || (heardUs !== null && nowUs - heardUs < options.electionTimeoutUsMax);
  }

  judge(turn: Turn): void {
    const { before, after } = turn;
    // Members that leave get the entry that removes them, and nothing after that turn.
    if (this.#wasChanged)
      for (const id of this.followers.keys())
        if (!membersIn(before.configuration).includes(id)) this.followers.delete(id);
    this.#wasChanged = after.configuration !== before.configuration;
    const hasCounted = this.#hear(turn);
    this.#judgeCommit(turn, hasCounted);
    if (turn.isResuming || this.#wasChanged) this.#steadyUs = turn.nowUs;
    if (turn.hasSlack) this.#judgeSilence(turn);
    else this.#judgeResignation(turn);
    if (after.role !== "leader") return;
    if (this.#wasChanged) this.#admit(turn, after.lastIndex);
    for (const { replication } of this.followers.values()) replication.judge(turn);
    this.#judgeHeartbeats(turn);
  }

  #admit({ node, after, nowUs }: Turn, prevIndex: number): void {
    for (const id of membersIn(after.configuration)) {
      if (id === node || this.followers.has(id)) continue;
      const replication = new ReplicationRules(id, prevIndex);
      this.followers.set(id, { replication, heardUs: null, joinedUs: nowUs, isActive: true, round: 0 });
    }
  }

  /** Returns true if the input added to what the members hold. */
  #hear(turn: Turn): boolean {
    const { message, input, before, nowUs } = turn;
    if (message === null) return input.kind === "saved" && before.role === "leader";
    const follower = this.followers.get(message.from);
    const { kind } = message;
    const isResponse = kind === "append-reply" || kind === "heartbeat-reply" || kind === "snapshot-reply";
    if (follower === undefined || !isResponse || message.term !== before.term) return false;
    const { match } = follower.replication;
    follower.heardUs = nowUs;
    follower.isActive = true;
    if (message.kind === "heartbeat-reply") follower.round = Math.max(follower.round, message.round);
    follower.replication.hear(turn, message);
    return follower.replication.match > match;
  }

  #judgeCommit({ node, input, before, after, report }: Turn, hasCounted: boolean): void {
    const holds = (id: number): number =>
      id === node ? after.durableIndex : (this.followers.get(id)?.replication.match ?? 0);
    const held = hasCounted ? reachedByQuorum(before.configuration, holds) : 0;
    const commit = held < this.firstIndex ? before.commit : Math.max(held, before.commit);
    if (after.commit !== commit)
      report("raft.leadership", `has the commit index ${after.commit} after ${describe(input)}, instead of ${commit}`);
  }

  /** When a leader checks its quorum is its own choice. */
  #judgeSilence(turn: Turn): void {
    const { node, input, before, after, nowUs, options, report, breach } = turn;
    const isSilentFor = (us: number): boolean =>
      options.hasCheckQuorum &&
      !isQuorumOf(before.configuration, (id) => {
        const follower = this.followers.get(id);
        return id === node || (follower !== undefined && nowUs - (follower.heardUs ?? follower.joinedUs) < us);
      });
    const limitUs = patienceUsMax(turn);
    if (after.role !== "leader") {
      if (!isDismissed(turn) && !isSilentFor(options.electionTimeoutUsMin))
        report("raft.leadership", `resigned after ${describe(input)} without cause`);
    } else if (isDismissed(turn))
      report("raft.leadership", "still leads, though it is not a voter of the committed configuration");
    else if (input.kind === "tick" && nowUs - this.#steadyUs > limitUs && isSilentFor(limitUs))
      breach("raft.leadership", `still leads, though no quorum has responded for ${limitUs} us`);
  }

  /** The exact rule, for older repros. */
  #judgeResignation(turn: Turn): void {
    const { node, input, before, after, nowUs, options, report } = turn;
    let cause: string | null = null;
    if (input.kind === "tick" && nowUs >= this.#checkedUs + options.electionTimeoutUsMax) {
      const isHeard = isQuorumOf(
        before.configuration,
        (id) => id === node || this.followers.get(id)?.isActive === true,
      );
      if (options.hasCheckQuorum && !isHeard) cause = "no quorum has responded for an election timeout";
      for (const follower of this.followers.values()) follower.isActive = false;
      this.#checkedUs = nowUs;
    } else if (isOverdue(turn, this.#checkedUs + options.electionTimeoutUsMax))
      report("raft.leadership", `has not checked its quorum for ${nowUs - this.#checkedUs} us`);
    if (isDismissed(turn)) cause = "it is not a voter of the committed configuration";
    if (cause === null && after.role !== "leader")
      report("raft.leadership", `resigned after ${describe(input)} without cause`);
    if (cause !== null && after.role === "leader") report("raft.leadership", `still leads, though ${cause}`);
  }

  #judgeHeartbeats(turn: Turn): void {
    const { input, after, nowUs, options, steps, sent, report } = turn;
    const dueUs = this.#beatUs + options.heartbeatUs;
    const isDue = input.kind === "tick" && nowUs >= dueUs;
    if (!steps.some(({ name }) => name === "start-round")) {
      if (isDue || isOverdue(turn, dueUs))
        report("raft.leadership", `has sent no heartbeat for ${nowUs - this.#beatUs} us`);
      return;
    }
    // ReadRules judges the rounds that other inputs start.
    if (input.kind === "tick" && !isDue)
      report("raft.leadership", `sent heartbeats again after only ${nowUs - this.#beatUs} us`);
    this.#beatUs = nowUs;
    for (const [id, { replication }] of this.followers) {
      const commit = Math.min(replication.match, after.commit);
      if (!sent.some((message) => message.kind === "heartbeat" && message.to === id && message.commit === commit))
        report("raft.leadership", `sent node ${id} no heartbeat with the commit index ${commit}`);
    }
  }
}

/** The turn committed entries under a final configuration in which the leader has no vote. */
export function isDismissed({ node, before, after }: Turn): boolean {
  return after.commit > before.commit && after.isConfigurationCommitted && !isVoterOf(after.configuration, node);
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
