/**
 * Decides whether a leader may start a membership change, and computes the new configuration.
 *
 * A change uses joint consensus (Raft paper, section 6). The leader appends an entry with both the old and the new
 * voters, and once that is committed, an entry with only the new voters. If only one voter is added or removed, every
 * old majority overlaps every new majority, so the second entry is enough (thesis, section 4.1). Whichever node leads
 * when the joint entry commits appends the second entry, so a leader's crash leaves no change half done.
 *
 * New members start as learners, and are promoted once they have nearly the whole log. A voter with an empty log could
 * block commits until it has caught up (thesis, section 4.2.1).
 */
import { type Configuration, changedConfiguration, isJoint, isQuorum, membersOf } from "./configuration.ts";
import type { NodeId } from "./message.ts";

/** A change of the group, which takes effect atomically. */
export type MembershipChange = {
  /**
   * The ids to add as learners. An id belongs to one disk, so a node that has lost its disk must rejoin under a new id.
   */
  readonly add?: readonly NodeId[];
  /** Learners that become voters. */
  readonly promote?: readonly NodeId[];
  /** Voters or learners that leave the group. */
  readonly remove?: readonly NodeId[];
};

/**
 * Why a membership change was refused.
 * - "not-leader": This node does not lead, or is transferring its leadership.
 * - "under-way": The current configuration is uncommitted or joint.
 * - "young-term": No entry of this leader's term is committed, so an uncommitted change of an earlier term could still
 *   take effect.
 * - "no-such-member": A member to be promoted is not a learner, or a member to be removed does not exist.
 * - "member-already": A node to be added is already a member.
 * - "learner-lags": A learner to be promoted has not caught up.
 * - "no-quorum": Too few voters of the new configuration have responded recently.
 */
export type ChangeRefusal =
  | "not-leader"
  | "under-way"
  | "young-term"
  | "no-such-member"
  | "member-already"
  | "learner-lags"
  | "no-quorum";

/** The part of the leader's state that decides whether a membership change may begin. */
export type ChangeView = {
  readonly current: Configuration;
  /** True if the log entry of the current configuration is committed. */
  readonly isCommitted: boolean;
  /** Whether an entry of the leader's own term is committed. */
  readonly hasCommittedInTerm: boolean;
  /** Returns true for the leader itself, and for a member that has responded recently. */
  isUp(id: NodeId): boolean;
  hasCaughtUp(id: NodeId): boolean;
};

/** Returns the configuration that the leader should append for a change, or the reason to refuse the change. */
export function planChange(change: MembershipChange, view: ChangeView): Configuration | ChangeRefusal {
  const { current } = view;
  if (!view.isCommitted || isJoint(current)) return "under-way";
  // Two single-voter changes from different terms may have disjoint majorities (Ongaro on raft-dev, 2015-07-10). Once
  // the leader has committed an entry of its own term, an uncommitted older change can no longer win.
  if (!view.hasCommittedInTerm) return "young-term";
  const { add = [], promote = [], remove = [] } = change;
  const members = membersOf(current);
  if (!promote.every((id) => current.learners.includes(id))) return "no-such-member";
  if (!remove.every((id) => members.includes(id) && !promote.includes(id))) return "no-such-member";
  if (add.some((id) => members.includes(id))) return "member-already";
  if (!promote.every((id) => view.hasCaughtUp(id))) return "learner-lags";
  const next = changedConfiguration(current, { add, promote, remove });
  return isQuorum(next, (id) => view.isUp(id)) ? next : "no-quorum";
}
