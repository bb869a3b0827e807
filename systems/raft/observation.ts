/**
 * What a node observes at each atomic step, under the kind "raft.state", and when it acknowledges, under "raft.ack":
 * constant work for each change.
 */
import type {
  RaftAckRecord,
  RaftEntryRecord,
  RaftLogChange,
  RaftStateRecord,
  RaftView,
} from "../../checkers/raft/record.ts";
import type { RaftCore } from "./core.ts";
import type { AppendReply, Entry } from "./message.ts";

/**
 * An acknowledgement as it leaves: the sender promises to hold the log of the leader `to` of `term` durably up to
 * `index`.
 */
export function ackOf({ from, to, term, index }: AppendReply, host: string): RaftAckRecord {
  return { host, node: from, to, term, index };
}

/** What the core itself does not know. */
export type ObservationContext = {
  readonly host: string;
  readonly incarnation: number;
  readonly applied: number;
  readonly appliedHash: number;
  readonly snapshotIndex: number;
};

export function observationOf(
  core: RaftCore,
  context: ObservationContext,
  change: RaftLogChange | null,
): RaftStateRecord {
  const { host, incarnation, applied, appliedHash, snapshotIndex } = context;
  return {
    host,
    node: core.id,
    incarnation,
    term: core.term,
    vote: core.vote,
    role: core.role,
    commit: core.commit,
    applied,
    appliedHash,
    durableTerm: core.durableTerm,
    durableVote: core.durableVote,
    durableIndex: core.durableIndex,
    snapshotIndex,
    base: { index: core.log.baseIndex, term: core.log.baseTerm },
    change,
    configuration: core.configuration,
  };
}

/** The state after an input, for "raft.turn". */
export function viewOf(core: RaftCore): RaftView {
  const { log, configuration } = core;
  return {
    term: core.term,
    vote: core.vote,
    role: core.role,
    leader: core.leader,
    commit: core.commit,
    baseIndex: log.baseIndex,
    baseTerm: log.baseTerm,
    lastIndex: log.lastIndex,
    lastTerm: log.lastTerm,
    durableTerm: core.durableTerm,
    durableVote: core.durableVote,
    durableIndex: core.durableIndex,
    snapshotIndex: core.snapshot?.index ?? 0,
    configuration,
    isConfigurationCommitted: core.configurationAt(core.commit) === configuration,
  };
}

/** The log from `from` on was replaced by what it holds now. */
export function suffixChange(core: RaftCore, from: number): RaftLogChange {
  return { kind: "suffix", from, entries: loggedEntries(core, from) };
}

/** The log as a whole is new: a boot read it, or a snapshot replaced it. */
export function wholeChange(core: RaftCore, kind: "boot" | "install"): RaftLogChange {
  const { baseIndex, baseTerm } = core.log;
  return { kind, baseIndex, baseTerm, entries: loggedEntries(core, baseIndex + 1) };
}

export function loggedEntries(core: RaftCore, from: number): readonly RaftEntryRecord[] {
  const { log } = core;
  const entries: RaftEntryRecord[] = [];
  for (let index = from; index <= log.lastIndex; index += 1) {
    const { term, checksum: hash, isConfiguration } = log.at(index);
    entries.push(isConfiguration ? { term, hash, configuration: core.configurationAt(index) } : { term, hash });
  }
  return entries;
}

/** Continues the hash of all that was applied by one more entry and what it resulted in; 32 bits, unsigned. */
export function nextAppliedHash(hash: number, entry: Entry, resultHash: number): number {
  let mixed = Math.imul(hash ^ entry.checksum, 0x85ebca6b) ^ entry.term;
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35) ^ resultHash;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x27d4eb2f) ^ entry.index;
  return (mixed ^ (mixed >>> 15)) >>> 0;
}
