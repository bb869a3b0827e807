/** What a Raft group must reach by itself after healing. */
import type { RaftStateRecord } from "../../checkers/raft/record.ts";
import { membersOf } from "../../systems/raft/configuration.ts";
import { dueIndex } from "./due-index.ts";

/** A host that is up and not quarantined, with the last record of its present boot. */
export type LiveNode = {
  readonly node: string;
  readonly record: RaftStateRecord | undefined;
  /** Its disk has no lasting damage. Another node may lead, but is not required to take part. */
  readonly isSound: boolean;
};

/**
 * Returns a function that says what is still missing, or null. The group needs a leader that has committed its whole log.
 * Every sound member must have applied all of it, and have taken the snapshot that is due.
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
