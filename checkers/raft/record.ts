/**
 * The records that a Raft node publishes about itself. They are plain data, which systems/raft creates and monitors
 * check. This file contains only types, so that both sides can import it.
 */

/** Maps each kind of observation of a Raft node to the type of its record. */
export type RaftRecords = {
  readonly "raft.state": RaftStateRecord;
  readonly "raft.ack": RaftAckRecord;
  readonly "raft.step": RaftStepRecord;
  readonly "raft.turn": RaftTurnRecord;
  /**
   * The messages that a node has sent while a test hides its "raft.turn" records from the monitors. A test does that
   * after it has tampered with the node's files.
   */
  readonly "raft.sent-unwatched": Pick<RaftTurnRecord, "node" | "sent">;
  /**
   * A booting node has found its log or snapshot damaged. It then stays out of the group, requests a repair, or becomes
   * a new member.
   */
  readonly "raft.distrusted": { readonly reason: string };
  /** The leader of `term` asks another member to take over. */
  readonly "raft.handed-over": { readonly term: number };
};

/** The membership of a Raft group, as lists of member ids. */
export type RaftConfigurationRecord = {
  readonly voters: readonly number[];
  /** During a joint change, the voters of the old configuration. Empty otherwise. */
  readonly outgoing: readonly number[];
  readonly learners: readonly number[];
};

/** A log entry as the monitor sees it: its term, and a hash of its command. */
export type RaftEntryRecord = {
  readonly term: number;
  readonly hash: number;
  /** The new membership, if this entry changes the configuration. */
  readonly configuration?: RaftConfigurationRecord;
};

/** Describes how a node's log changed in one step. `entries` have consecutive indexes. */
export type RaftLogChange =
  /** The entries from index `from` on were replaced by `entries`. If `entries` is empty, the log was only truncated. */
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
  /** The member's id. Ids start at 1. */
  readonly node: number;
  readonly incarnation: number;
  readonly term: number;
  /** The id of the member that this node voted for in this term, or 0 if it has not voted. */
  readonly vote: number;
  readonly role: "follower" | "pre-candidate" | "candidate" | "leader";
  readonly commit: number;
  readonly applied: number;
  /** A hash of all commands and results up to index `applied`. It must be equal on nodes with the same `applied`. */
  readonly appliedHash: number;
  /** The term that the node considers durable. Its promises to peers depend on this and the other durable fields. */
  readonly durableTerm: number;
  readonly durableVote: number;
  readonly durableIndex: number;
  readonly snapshotIndex: number;
  /** The index and term that the log has recorded for its last compacted entry. */
  readonly base?: { readonly index: number; readonly term: number };
  readonly change: RaftLogChange | null;
  /** The group's membership according to this node. */
  readonly configuration?: RaftConfigurationRecord;
};

/** An acknowledgement of log entries, recorded when the follower sends it. */
export type RaftAckRecord = {
  readonly host: string;
  readonly node: number;
  /** The id of the receiver, which is the leader of `term`. */
  readonly to: number;
  readonly term: number;
  /** The sender claims to have the leader's log durably stored up to this index. */
  readonly index: number;
};

/**
 * One atomic step of the protocol, which corresponds to one action of the specification (tla/specs/raft). The published
 * record also has the node's state after the step.
 */
export type RaftStepRecord = {
  readonly host: string;
  readonly node: number;
  readonly name: string;
  /**
   * The arguments of the step. A step that sends or counts a reply has the peer's id first, and then the log index or
   * heartbeat round.
   */
  readonly args: readonly number[];
  readonly term: number;
};

/** The log that is durable on a node's disk, read directly from its files rather than reported by the node. */
export type RaftDurableLog = {
  readonly snapshotIndex: number;
  at(index: number): RaftEntryRecord | undefined;
};

/** A turn: one input of a node, whether the node acted on it or not, with the resulting messages and state. */
export type RaftTurnRecord = {
  readonly node: number;
  /** The time of the input on the node's monotonic clock. */
  readonly nowUs: number;
  readonly input: RaftInput;
  readonly sent: readonly RaftMessageRecord[];
  readonly after: RaftView;
};

export type RaftView = {
  readonly term: number;
  readonly vote: number;
  readonly role: RaftStateRecord["role"];
  /** The id of the current leader, or 0 if this node knows none. */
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
  /** The size of the latest snapshot, or 0 if there is none. */
  readonly snapshotBytes?: number;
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
  /**
   * `tick`: a deadline has passed. `wake`: a timer fired before the deadline, or an asynchronous call of the state
   * machine has completed.
   */
  | { readonly kind: "tick" | "wake" }
  /** A write of the log or of a snapshot has become durable. */
  | { readonly kind: "saved" | "snapshot-taken" | "snapshot-installed" }
  /**
   * This and the following inputs are calls from the application to its node, some with their outcome. An `index` of 0
   * means that the proposal was refused.
   */
  | { readonly kind: "propose"; readonly bytes: number; readonly index: number }
  | { readonly kind: "snapshot-request"; readonly index: number }
  | { readonly kind: "submit"; readonly context: number }
  | { readonly kind: "read"; readonly context: number }
  | { readonly kind: "transfer"; readonly target: number; readonly isStarted: boolean }
  | { readonly kind: "change"; readonly change: RaftChangeRecord; readonly refusal: string | null };

/** The Raft options that the monitors' rules depend on. systems/raft/options.ts describes them. */
export type RaftOptionsRecord = {
  readonly transport?: "datagrams" | "connections";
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
  /** Maximum number of pending reads on a node. Absent means no limit. */
  readonly readsMax?: number;
  readonly snapshotThresholdEntries: number;
  readonly snapshotKeepEntries: number;
  readonly catchUpEntriesMax?: number;
  /** The size of the largest snapshot that a leader may send. Absent means no limit. */
  readonly snapshotBytesMax?: number;
  readonly segmentBytes: number;
  readonly chunkBytes: number;
};

type Sized = { readonly length: number };

/** A Raft message, reduced to the fields that the monitors' rules depend on. systems/raft/message.ts describes them. */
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
