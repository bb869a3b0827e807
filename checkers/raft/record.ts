/**
 * What a Raft node observes of itself: plain data, which systems/raft makes and monitors judge. Types alone: both sides
 * import this file.
 */

/** The records, by the kind under which they are observed. */
export type RaftRecords = {
  readonly "raft.state": RaftStateRecord;
  readonly "raft.ack": RaftAckRecord;
  readonly "raft.step": RaftStepRecord;
  readonly "raft.turn": RaftTurnRecord;
  /** A booting node finds its log or snapshot damaged. It stays out, asks for a repair, or becomes a new member. */
  readonly "raft.distrusted": { readonly reason: string };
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

/** One input of a node, whether the node acted on it or not, with the messages and the state that resulted. */
export type RaftTurnRecord = {
  readonly node: number;
  /** On the node's monotonic clock. */
  readonly nowUs: number;
  readonly input: RaftInput;
  readonly sent: readonly RaftMessageRecord[];
  readonly after: RaftView;
};

export type RaftView = {
  readonly term: number;
  readonly vote: number;
  readonly role: RaftStateRecord["role"];
  /** 0 if unknown. */
  readonly leader: number;
  readonly commit: number;
  readonly baseIndex: number;
  readonly baseTerm: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly durableTerm: number;
  readonly durableVote: number;
  readonly durableIndex: number;
  readonly snapshotIndex: number;
  readonly configuration: RaftConfigurationRecord;
  readonly isConfigurationCommitted: boolean;
};

export type RaftChangeRecord = {
  readonly add?: readonly number[];
  readonly promote?: readonly number[];
  readonly remove?: readonly number[];
};

export type RaftInput =
  | RaftMessageRecord
  | { readonly kind: "boot"; readonly options: RaftOptionsRecord }
  /** `tick`: a deadline has passed. `wake`: a timer fired before the deadline, or a slow state machine answered. */
  | { readonly kind: "tick" | "wake" }
  /** A write of the log or of a snapshot is durable. */
  | { readonly kind: "saved" | "snapshot-taken" | "snapshot-installed" }
  /** Requests of the store, and their outcomes. */
  | { readonly kind: "propose"; readonly bytes: number; readonly index: number }
  | { readonly kind: "snapshot-request"; readonly index: number }
  | { readonly kind: "submit"; readonly context: number }
  | { readonly kind: "read"; readonly context: number }
  | { readonly kind: "transfer"; readonly target: number; readonly isStarted: boolean }
  | { readonly kind: "change"; readonly change: RaftChangeRecord; readonly refusal: string | null };

/** The options that the rules depend on; systems/raft/options.ts describes them. */
export type RaftOptionsRecord = {
  readonly electionTimeoutUsMin: number;
  readonly electionTimeoutUsMax: number;
  readonly firstElectionUs?: number;
  readonly heartbeatUs: number;
  readonly hasPreVote: boolean;
  readonly hasCheckQuorum: boolean;
  readonly hasLeaseReads: boolean;
  readonly clockDriftPpmMax: number;
  readonly inflightMax: number;
  readonly batchEntriesMax: number;
  readonly batchBytesMax: number;
  readonly uncommittedBytesMax: number;
  /** Absent: no limit. */
  readonly readsMax?: number;
  readonly snapshotThresholdEntries: number;
  readonly snapshotKeepEntries: number;
  readonly catchUpEntriesMax?: number;
  readonly segmentBytes: number;
  readonly chunkBytes: number;
};

type Sized = { readonly length: number };

/** The fields that the rules depend on; systems/raft/message.ts describes them. */
export type RaftMessageRecord = { readonly from: number; readonly to: number; readonly term: number } & (
  | {
      readonly kind: "vote" | "pre-vote";
      readonly lastIndex: number;
      readonly lastTerm: number;
      readonly isTransfer: boolean;
    }
  | { readonly kind: "vote-reply" | "pre-vote-reply"; readonly isGranted: boolean }
  | {
      readonly kind: "append";
      readonly prevIndex: number;
      readonly prevTerm: number;
      readonly commit: number;
      readonly entries: readonly { readonly data: Sized }[];
    }
  | {
      readonly kind: "append-reply";
      readonly isSuccess: boolean;
      readonly index: number;
      readonly hintIndex: number;
      readonly hintTerm: number;
    }
  | { readonly kind: "heartbeat"; readonly commit: number; readonly round: number }
  | { readonly kind: "heartbeat-reply"; readonly round: number }
  | {
      readonly kind: "snapshot-chunk";
      readonly snapshotIndex: number;
      readonly snapshotTerm: number;
      readonly totalBytes: number;
      readonly offset: number;
      readonly data: Sized;
    }
  | { readonly kind: "snapshot-reply"; readonly snapshotIndex: number; readonly nextOffset: number }
  | { readonly kind: "read-index"; readonly context: number }
  | {
      readonly kind: "read-index-reply";
      readonly context: number;
      readonly isConfirmed: boolean;
      readonly index: number;
    }
  | { readonly kind: "forward"; readonly context: number; readonly data: Sized }
  | { readonly kind: "repair-request"; readonly index: number }
  | { readonly kind: "timeout-now" | "repair-chunk" }
);
