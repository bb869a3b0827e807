/**
 * Builds the records that a Raft node publishes for monitors, such as "raft.state" after each step and "raft.ack" for
 * each acknowledgement. The work is constant for each change.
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
 * Returns the "raft.ack" record of an outgoing acknowledgement. The sender claims to have durably stored the leader's
 * log up to `index`.
 */
export function ackOf({ from, to, term, index }: AppendReply, host: string): RaftAckRecord {
  return { host, node: from, to, term, index };
}

/** The fields of a "raft.state" record that the node supplies, because the core does not have them. */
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

/** Returns the core's state after an input, for the record "raft.turn". */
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
    snapshotBytes: core.snapshot?.data.length ?? 0,
    configuration,
    isConfigurationCommitted: core.configurationAt(core.commit) === configuration,
  };
}

/** `log` has the term of each entry from the index `base` on. */
export type RaftVariables = {
  readonly term: number;
  readonly commit: number;
  readonly base: number;
  readonly log: readonly number[];
  readonly durable: { readonly term: number; readonly vote: number; readonly index: number };
};

export function variablesOf({ term, commit, log, durableTerm, durableVote, durableIndex }: RaftCore): RaftVariables {
  const terms: number[] = [];
  for (let index = log.baseIndex; index <= log.lastIndex; index += 1) terms.push(log.termAt(index));
  const durable = { term: durableTerm, vote: durableVote, index: durableIndex };
  return { term, commit, base: log.baseIndex, log: terms, durable };
}

/** Describes a log change that replaced or appended the entries from index `from` on. */
export function suffixChange(core: RaftCore, from: number): RaftLogChange {
  return { kind: "suffix", from, entries: loggedEntries(core, from) };
}

/** Describes a replacement of the whole log, by recovery at boot or by an installed snapshot. */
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

/**
 * Mixes one more applied entry and the hash of its result into the running hash of all applied entries. Returns an
 * unsigned 32-bit integer.
 */
export function nextAppliedHash(hash: number, entry: Entry, resultHash: number): number {
  let mixed = Math.imul(hash ^ entry.checksum, 0x85ebca6b) ^ entry.term;
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35) ^ resultHash;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x27d4eb2f) ^ entry.index;
  return (mixed ^ (mixed >>> 15)) >>> 0;
}
