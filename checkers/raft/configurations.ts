/**
 * Who belongs to a Raft group, followed from outside: a second opinion on whose word counts, which shares no line with
 * the system that it judges.
 *
 * A configuration counts at a member from when its entry is in that member's log (Raft thesis, section 4.1). What was
 * compacted away was committed, so the whole group knows of it.
 */
import type { RaftConfigurationRecord } from "./record.ts";

export type PlacedConfiguration = { readonly index: number; readonly configuration: RaftConfigurationRecord };

/** Each half of a joint configuration has a majority of its own. */
function halvesOf({ voters, outgoing }: RaftConfigurationRecord): readonly (readonly number[])[] {
  return outgoing.length === 0 ? [voters] : [voters, outgoing];
}

export function isQuorumOf(configuration: RaftConfigurationRecord, isIn: (id: number) => boolean): boolean {
  return halvesOf(configuration).every((half) => half.filter(isIn).length * 2 > half.length);
}

export function isVoterOf({ voters, outgoing }: RaftConfigurationRecord, id: number): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/** Voters and learners. */
export function membersIn({ voters, outgoing, learners }: RaftConfigurationRecord): readonly number[] {
  return [...voters, ...outgoing.filter((id) => !voters.includes(id)), ...learners];
}

/** For a message: "2 of 1 2 3". */
export function describeQuorum(configuration: RaftConfigurationRecord): string {
  const of = (half: readonly number[]): string => `${Math.floor(half.length / 2) + 1} of ${half.join(" ")}`;
  return halvesOf(configuration).map(of).join(" and ");
}

export function isSameConfiguration(a: RaftConfigurationRecord, b: RaftConfigurationRecord): boolean {
  const text = ({ voters, outgoing, learners }: RaftConfigurationRecord): string =>
    [voters, outgoing, learners].map((ids) => ids.join(" ")).join("/");
  return a === b || text(a) === text(b);
}

/**
 * May `next` follow `previous` in a log? Only where every majority of one shares a member with every majority of the
 * other: at most one voter differs, or the joint configuration stands between them.
 */
export function isStepFrom(previous: RaftConfigurationRecord, next: RaftConfigurationRecord): boolean {
  const isEqual = (a: readonly number[], b: readonly number[]): boolean => a.join(" ") === b.join(" ");
  if (previous.outgoing.length > 0) return next.outgoing.length === 0 && isEqual(previous.voters, next.voters);
  if (next.outgoing.length > 0) return isEqual(previous.voters, next.outgoing);
  const gone = previous.voters.filter((id) => !next.voters.includes(id));
  const come = next.voters.filter((id) => !previous.voters.includes(id));
  return gone.length + come.length <= 1;
}

/** The last one at or below an index; undefined: none is. */
export function placedAt(known: readonly PlacedConfiguration[], index: number): PlacedConfiguration | undefined {
  for (let at = known.length - 1; at >= 0; at -= 1) if (known[at]!.index <= index) return known[at];
  return undefined;
}
