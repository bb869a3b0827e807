/**
 * The messages between Raft nodes, and the types of log entries and snapshots.
 *
 * The protocol is from Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (the Raft paper),
 * and from Ongaro's thesis "Consensus: Bridging Theory and Practice" (sections 3.10 on leadership transfer, 6.4 on
 * reads, 9.6 on PreVote and 10.2 on pipelining). All these values are immutable, because a simulation may pass them by
 * reference, and logs share entries.
 */
import type { GroupId } from "./group-id.ts";
import type { SnapshotData } from "./snapshot-data.ts";

/** The id of a member of a Raft group. Ids start at 1, and 0 means no member. */
export type NodeId = number;

export type Entry = {
  /** The entry's position in the log. The first entry that a cluster ever appends has index 1. */
  readonly index: number;
  readonly term: number;
  /** The command; empty for the no-op that a new leader appends. */
  readonly data: Uint8Array;
  /**
   * Set if `data` is an encoded configuration (the group's new membership) instead of a command. See
   * configuration-log.ts.
   */
  readonly isConfiguration?: true;
  /**
   * The CRC-32 of `data`. It is computed once when the entry is created, and verified whenever the entry is decoded.
   */
  readonly checksum: number;
};

/** A complete image of the state machine after the entry at `index` was applied. */
export type Snapshot = {
  readonly index: number;
  readonly term: number;
  readonly data: SnapshotData;
  /** The CRC-32 of `data`. */
  readonly checksum: number;
  /**
   * Set if the snapshot was received from a leader. On this node's disk it then replaces the whole log, including
   * entries after its index.
   */
  readonly isInstalled?: true;
  /**
   * Set if `data` has only the snapshot's metadata, because a DurableMachine stores the state itself (stored-state.ts).
   */
  readonly isMarker?: true;
};

type Common = {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's term. In a pre-vote request and its grant, it is the term in which the candidate would campaign. */
  readonly term: number;
};

/**
 * RequestVote (Raft paper, section 5.2), or a pre-vote, which asks whether that request would succeed (thesis, section
 * 9.6).
 */
export type VoteMessage = Common & {
  readonly kind: "vote" | "pre-vote";
  readonly lastIndex: number;
  readonly lastTerm: number;
  /**
   * True if the leader has requested this election for a leadership transfer. Voters then vote even if they have a live
   * leader (Raft thesis, section 3.10).
   */
  readonly isTransfer: boolean;
};
export type VoteReply = Common & { readonly kind: "vote-reply" | "pre-vote-reply"; readonly isGranted: boolean };

/** The AppendEntries request, with which a leader replicates entries (Raft paper, section 5.3). */
export type AppendMessage = Common & {
  readonly kind: "append";
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly commit: number;
  readonly entries: readonly Entry[];
};
export type AppendReply = Common & {
  readonly kind: "append-reply";
  readonly isSuccess: boolean;
  /**
   * On success, the index up to which the follower durably holds the leader's log. On rejection, the `prevIndex` that
   * did not match.
   */
  readonly index: number;
  /**
   * On rejection, the highest index at which the follower's log may match the leader's. `hintTerm` is the follower's
   * term at that index.
   */
  readonly hintIndex: number;
  readonly hintTerm: number;
};

/**
 * A leader's heartbeat, which resets election timers and confirms reads. It carries no entries, so flow control does
 * not delay it.
 */
export type HeartbeatMessage = Common & {
  readonly kind: "heartbeat";
  /** The leader's commit index, capped at the index that this follower has acknowledged. */
  readonly commit: number;
  /**
   * The number of this heartbeat round. The reply echoes it, and a quorum of replies confirms reads (Raft thesis,
   * section 6.4).
   */
  readonly round: number;
};
export type HeartbeatReply = Common & { readonly kind: "heartbeat-reply"; readonly round: number };

/** One chunk of an InstallSnapshot request (Raft paper, section 7). */
export type SnapshotChunk = SnapshotPart & { readonly kind: "snapshot-chunk" };
export type SnapshotPart = Common & {
  readonly snapshotIndex: number;
  readonly snapshotTerm: number;
  readonly snapshotChecksum: number;
  readonly totalBytes: number;
  readonly offset: number;
  readonly data: Uint8Array;
};
export type SnapshotReply = Common & {
  readonly kind: "snapshot-reply";
  readonly snapshotIndex: number;
  /** The byte offset in the snapshot at which the follower expects the next chunk. */
  readonly nextOffset: number;
};

export type TimeoutNow = Common & { readonly kind: "timeout-now" };

/**
 * A follower's request for a read index: the index that it must apply before it serves a read. `context` is a unique id
 * of the attempt.
 */
export type ReadIndexMessage = Common & { readonly kind: "read-index"; readonly context: number };
export type ReadIndexReply = Common & {
  readonly kind: "read-index-reply";
  readonly context: number;
  readonly isConfirmed: boolean;
  readonly index: number;
};

/**
 * A follower forwards a command to the leader of `term`. `context` is a unique id of the command, by which the leader
 * ignores duplicates.
 */
export type ForwardMessage = Common & { readonly kind: "forward"; readonly context: number; readonly data: Uint8Array };

/**
 * A node with a damaged log requests a snapshot with an index of at least `index`, from byte `offset` on. Any member at
 * the destination address may reply (repair.ts).
 */
export type RepairRequest = Common & {
  readonly kind: "repair-request";
  readonly index: number;
  readonly offset: number;
};
export type RepairChunk = SnapshotPart & { readonly kind: "repair-chunk" };

/**
 * A Raft message with the id of its cluster. Receivers drop messages of other clusters, which may use the same
 * addresses. A member on `startReplica` also sends `group`, the random identity of its group, if the group has one.
 */
export type Envelope = { readonly cluster: number; readonly message: Message; readonly group?: GroupId };

export type Message =
  | VoteMessage
  | VoteReply
  | AppendMessage
  | AppendReply
  | HeartbeatMessage
  | HeartbeatReply
  | SnapshotChunk
  | SnapshotReply
  | TimeoutNow
  | ReadIndexMessage
  | ReadIndexReply
  | ForwardMessage
  | RepairRequest
  | RepairChunk;
