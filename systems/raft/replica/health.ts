/** Computes the figures of `Replica.health`. They change all the time, so they are not part of the status. */
import type { NodeId } from "../message.ts";
import type { MemberView } from "./calls.ts";
import type { Group, ReplicaMember } from "./group.ts";

/** The figures that an operator monitors. They are all 0 on a member that has no usable disk. */
export type ReplicaHealth = {
  /** The index of the last log entry that this member knows to be committed. */
  readonly commit: number;
  /** The index of the last log entry that this member has applied. */
  readonly applied: number;
  /** The number of entries in this member's log, including those that it keeps after a snapshot for lagging members. */
  readonly logEntries: number;
  /**
   * The total size of the data in the log's entries. The log's files are larger, because they are deleted only in whole
   * segments.
   */
  readonly logBytes: number;
  /** The index of the last log entry in this member's snapshot, or 0 if it has no snapshot. */
  readonly snapshotIndex: number;
  /** The size of this member's snapshot, or 0 if it has none. */
  readonly snapshotBytes: number;
  /**
   * The number of leader changes that this member has seen since it started, including the first leader that it learned
   * of.
   */
  readonly leaderChanges: number;
  /** The list of `members()`, with each member's lag and last contact. It is empty unless this member serves calls. */
  readonly members: readonly MemberHealth[];
};

/** A member of a group, as `Replica.health` lists it. Only the leader has the figures of all members. */
export type MemberHealth = ReplicaMember & {
  /**
   * The number of committed entries that the member has not confirmed to be on its disk. Null if this replica does not
   * lead, or if the member has confirmed no entry in this term.
   */
  readonly lag: number | null;
  /**
   * The time since this replica last received a message from the member, or null if it has received none. Requests for
   * votes and forwarded commands do not count. It is 0 for the replica itself. Followers exchange no messages, so on a
   * follower it is meaningful only for the leader.
   */
  readonly silentUs: number | null;
};

/** The parts of a replica from which its health and its log lines are derived. */
export type Observed = MemberView & {
  readonly group: Pick<Group, "listed" | "nameOf" | "port" | "isRemoved">;
};

const NO_SIZES = { logEntries: 0, logBytes: 0, snapshotIndex: 0, snapshotBytes: 0 };

/** Returns a replica's health at the monotonic time `nowUs`. */
export function healthOf({ node, problem, group }: Observed, nowUs: number): ReplicaHealth {
  if (node === null) return { commit: 0, applied: 0, ...NO_SIZES, leaderChanges: 0, members: [] };
  const { commit, applied, snapshotIndex, snapshotBytes, leaderChanges, matches } = node;
  const lagOf = (id: NodeId): number | null => {
    const stored = id === node.id ? node.durableIndex : (matches?.find((match) => match.node === id)?.index ?? 0);
    return matches === null || stored === 0 ? null : Math.max(0, commit - stored);
  };
  const members = (problem === null ? group.listed() : []).map(({ id, name, isVoter }): MemberHealth => {
    const contactUs = id === node.id ? nowUs : group.port.lastContactUs(id);
    return { name, isVoter, lag: lagOf(id), silentUs: contactUs === undefined ? null : nowUs - contactUs };
  });
  return { commit, applied, ...node.measureLog(), snapshotIndex, snapshotBytes, leaderChanges, members };
}
