/** The liveness condition of a Raft group: the state that it must reach after healing, without further requests. */
import type { RaftStateRecord } from "../../checkers/raft/record.ts";
import { membersOf } from "../../systems/raft/configuration.ts";
import { dueIndex } from "./due-index.ts";

/**
 * A host that is up and not quarantined. `record` is its latest Raft state, or undefined if it has reported none in
 * this boot.
 */
export type LiveNode = {
  readonly node: string;
  readonly record: RaftStateRecord | undefined;
  /**
   * True if the disk has no permanent damage. A node with a damaged disk may lead, but is not required to participate.
   */
  readonly isSound: boolean;
};

/**
 * Returns a function that describes why a Raft group has not recovered yet, or returns null if it has. The group needs
 * a leader that has committed its whole log. Every member with an undamaged disk must have applied that log, and have
 * taken any snapshot that is due.
 */
export function settling(snapshotThresholdEntries: number): (nodes: readonly LiveNode[]) => string | null {
  const dueOf = dueIndex();
  return (nodes) => {
    const records = nodes.flatMap(({ record }) => record ?? []);
    const [leader] = records.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term || a.node - b.node);
    const last = Math.max(leader?.durableIndex ?? 0, ...records.map(({ commit }) => commit));
    const due = dueOf(last);
    const absent = nodes.find(({ record, isSound }) => isSound && record === undefined);
    if (absent !== undefined) return `${absent.node} is up and its disk sound, but it takes no part`;
    if (leader === undefined) return "no node leads";
    if (leader.commit < due) return `${leader.host} leads, but has committed only ${leader.commit} of ${last} entries`;
    for (const { host, node, applied, snapshotIndex } of nodes.flatMap(
      ({ record, isSound }) => (isSound && record) || [],
    )) {
      if (leader.configuration !== undefined && !membersOf(leader.configuration).includes(node)) continue;
      if (applied < due) return `${host} has applied up to ${applied}, ${last} is committed`;
      if (due - snapshotIndex >= snapshotThresholdEntries && due === last)
        return `${host} has applied up to ${applied}, but its snapshot ends at ${snapshotIndex}`;
    }
    return null;
  };
}
