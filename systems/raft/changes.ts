/**
 * Changes of who belongs to the group, as a leader makes them.
 *
 * Joint consensus is the mechanism (paper, section 6): an entry with the voters of before and after, then, once it is
 * committed, one with those of after alone. Where only one voter comes or goes, any majority of before shares a member
 * with any majority of after, and the second entry is enough (thesis, section 4.1). Whoever leads when the joint entry
 * is committed writes the second one: a crash of the leader leaves nothing half done.
 *
 * Members begin as learners, and are promoted once they hold nearly the whole log: a new voter with an empty log would
 * stop commits until it has caught up (thesis, section 4.2.1).
 */
import { type Configuration, changedConfiguration, isJoint, isQuorum, membersOf } from "./configuration.ts";
import type { NodeId } from "./message.ts";

/** A change of the group, which takes effect atomically. */
export type MembershipChange = {
  /** Become learners. An id belongs to one disk: a node that lost its own comes back under another. */
  readonly add?: readonly NodeId[];
  /** Learners that become voters. */
  readonly promote?: readonly NodeId[];
  /** Voters or learners that leave the group. */
  readonly remove?: readonly NodeId[];
};

/**
 * Why a change of membership was refused.
 * - "not-leader": This node does not lead, or is transferring its leadership.
 * - "under-way": The previous change is not committed yet.
 * - "young-term": No entry of this leader's term is committed, so a change of an earlier term might still come back.
 * - "no-such-member": A member to be promoted is not a learner, or one to be removed does not exist.
 * - "member-already": A node to be added is a member.
 * - "learner-lags": A learner to be promoted has not caught up.
 * - "no-quorum": Too few of the new voters are up.
 */
export type ChangeRefusal =
  | "not-leader"
  | "under-way"
  | "young-term"
  | "no-such-member"
  | "member-already"
  | "learner-lags"
  | "no-quorum";

/** What the leader knows that decides whether a change may begin. */
export type ChangeView = {
  readonly current: Configuration;
  /** Whether the entry of the present configuration is committed. */
  readonly isCommitted: boolean;
  /** Whether an entry of the leader's own term is committed. */
  readonly hasCommittedInTerm: boolean;
  /** The leader itself, and whoever it heard lately. */
  isUp(id: NodeId): boolean;
  hasCaughtUp(id: NodeId): boolean;
};

/** The configuration to append, or why not. */
export function planChange(change: MembershipChange, view: ChangeView): Configuration | ChangeRefusal {
  const { current } = view;
  if (!view.isCommitted || isJoint(current)) return "under-way";
  // Two changes by one voter each, in different terms, may have majorities that share no member (Ongaro on raft-dev,
  // 2015-07-10). An entry of the own term that is committed rules the older one out.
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
