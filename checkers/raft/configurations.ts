/**
 * Computes the membership and quorums of a Raft group for the monitors. It deliberately shares no code with the
 * implementation that they check.
 *
 * A configuration takes effect on a member as soon as its entry is in that member's log (Raft thesis, section 4.1).
 * Compacted entries were committed, so their configurations are the same for the whole group.
 */
import type { RaftConfigurationRecord } from "./record.ts";

export type PlacedConfiguration = { readonly index: number; readonly configuration: RaftConfigurationRecord };

/** Returns the sets of voters that each need their own majority: two for a joint configuration, and otherwise one. */
function voterSetsOf({ voters, outgoing }: RaftConfigurationRecord): readonly (readonly number[])[] {
  return outgoing.length === 0 ? [voters] : [voters, outgoing];
}

export function isQuorumOf(configuration: RaftConfigurationRecord, isIn: (id: number) => boolean): boolean {
  return voterSetsOf(configuration).every((voterSet) => voterSet.filter(isIn).length * 2 > voterSet.length);
}

export function isVoterOf({ voters, outgoing }: RaftConfigurationRecord, id: number): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/** Returns the ids of all members: voters, outgoing voters and learners. */
export function membersIn({ voters, outgoing, learners }: RaftConfigurationRecord): readonly number[] {
  return [...voters, ...outgoing.filter((id) => !voters.includes(id)), ...learners];
}

/** Describes the quorum for an error message, such as "2 of 1 2 3". */
export function describeQuorum(configuration: RaftConfigurationRecord): string {
  const of = (voterSet: readonly number[]): string => `${Math.floor(voterSet.length / 2) + 1} of ${voterSet.join(" ")}`;
  return voterSetsOf(configuration).map(of).join(" and ");
}

export function isSameConfiguration(a: RaftConfigurationRecord, b: RaftConfigurationRecord): boolean {
  const text = ({ voters, outgoing, learners }: RaftConfigurationRecord): string =>
    [voters, outgoing, learners].map((ids) => ids.join(" ")).join("/");
  return a === b || text(a) === text(b);
}

/**
 * Returns true if the configuration `next` may directly follow `previous` in a log. Their quorums must overlap, so
 * either at most one voter differs, or the step enters or leaves a joint configuration.
 */
export function isStepFrom(previous: RaftConfigurationRecord, next: RaftConfigurationRecord): boolean {
  const isEqual = (a: readonly number[], b: readonly number[]): boolean => a.join(" ") === b.join(" ");
  if (previous.outgoing.length > 0) return next.outgoing.length === 0 && isEqual(previous.voters, next.voters);
  if (next.outgoing.length > 0) return isEqual(previous.voters, next.outgoing);
  const removed = previous.voters.filter((id) => !next.voters.includes(id));
  const added = next.voters.filter((id) => !previous.voters.includes(id));
  return removed.length + added.length <= 1;
}

/** Returns the last configuration in `known` whose log index is at most `index`, or undefined if there is none. */
export function placedAt(known: readonly PlacedConfiguration[], index: number): PlacedConfiguration | undefined {
  for (let at = known.length - 1; at >= 0; at -= 1) if (known[at]!.index <= index) return known[at];
  return undefined;
}
