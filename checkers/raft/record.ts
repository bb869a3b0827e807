/**
 * What a Raft node observes of itself: plain data, which systems/raft makes and monitors judge. Types alone: both sides
 * import this file.
 */

/** The records, by the kind under which they are observed. */
export type RaftRecords = {
  readonly "raft.state": RaftStateRecord;
  readonly "raft.ack": RaftAckRecord;
  readonly "raft.step": RaftStepRecord;
  /** The leader of `term` asks another member to take over. */
  readonly "raft.handed-over": { readonly term: number };
};

/** Who belongs to the group, by the numbers of the members. */
export type RaftConfigurationRecord = {
  readonly voters: readonly number[];
  /** The voters before a joint change that is under way. */
  readonly outgoing: readonly number[];
  readonly learners: readonly number[];
};

/** An entry of a log, as the monitor knows it: which term wrote it, and a hash of its command. */
export type RaftEntryRecord = {
  readonly term: number;
  readonly hash: number;
  /** It changes who belongs to the group. */
  readonly configuration?: RaftConfigurationRecord;
};

/** How the log changed in this step. Entries stand at consecutive indexes. */
export type RaftLogChange =
  /** Everything from index `from` on was replaced by these entries (none: it was cut there). */
  | { readonly kind: "suffix"; readonly from: number; readonly entries: readonly RaftEntryRecord[] }
  /** The whole log was replaced: a boot read it from the disk, or a snapshot was installed. */
  | {
      readonly kind: "boot" | "install";
      readonly baseIndex: number;
      readonly baseTerm: number;
      readonly entries: readonly RaftEntryRecord[];
    };

/** The state of a node after each atomic step. */
export type RaftStateRecord = {
  readonly host: string;
  /** Number of the member, from 1. */
  readonly node: number;
  readonly incarnation: number;
  readonly term: number;
  /** The member voted for in this term, or 0. */
  readonly vote: number;
  readonly role: "follower" | "pre-candidate" | "candidate" | "leader";
  readonly commit: number;
  readonly applied: number;
  /** Hash over everything applied up to `applied`, results included: equal on all nodes at equal `applied`. */
  readonly appliedHash: number;
  /** The state that the node considers durable. Its promises to peers depend on it. */
  readonly durableTerm: number;
  readonly durableVote: number;
  readonly durableIndex: number;
  readonly snapshotIndex: number;
  /** The last entry that was compacted away, as the log remembers it. */
  readonly base?: { readonly index: number; readonly term: number };
  readonly change: RaftLogChange | null;
  /** The group's membership according to this node. */
  readonly configuration?: RaftConfigurationRecord;
};

/** An acknowledgement as it leaves a follower. */
export type RaftAckRecord = {
  readonly host: string;
  readonly node: number;
  /** The leader of `term`. */
  readonly to: number;
  readonly term: number;
  /** The sender holds the leader's log durably up to here. */
  readonly index: number;
};

/**
 * One atomic step of the protocol, one for each action of the specification (tla/specs/raft). The system adds the state
 * after it.
 */
export type RaftStepRecord = {
  readonly host: string;
  readonly node: number;
  readonly name: string;
  /** Of what is said: to whom, and up to where. Of what is counted: from whom, and up to where. */
  readonly args: readonly number[];
  readonly term: number;
};

/** What the disk of a node holds durably, as somebody saw who did not ask the node. */
export type RaftDurableLog = {
  readonly snapshotIndex: number;
  at(index: number): RaftEntryRecord | undefined;
};
