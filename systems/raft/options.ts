/** Settings of a Raft group, shared by all of its nodes. */
import { DATAGRAM_BYTES_MAX } from "../../sim/host.ts";
import { STREAM_FRAME_BYTES_MAX } from "../kit/frame.ts";
import { ENTRY_HEADER_BYTES } from "./codec.ts";

/** The timers, limits and optional features of the protocol. "Thesis" is Ongaro's dissertation on Raft. */
export type RaftOptions = {
  /** Identifies the group in every message. Messages of other groups are ignored. An integer below 2^32. */
  readonly cluster: number;
  /**
   * The minimum time that a follower waits for a message from its leader before it campaigns. With `hasCheckQuorum`, a
   * follower also ignores candidates for this long after such a message.
   */
  readonly electionTimeoutUsMin: number;
  /** The maximum election timeout. Each timeout is drawn at random between `electionTimeoutUsMin` and this value. */
  readonly electionTimeoutUsMax: number;
  /** The time between a leader's heartbeats. It must be well below `electionTimeoutUsMin`. */
  readonly heartbeatUs: number;
  /**
   * Enables PreVote: a node checks that it could win an election before it raises its term (Raft thesis, section 9.6).
   * Without it, the group is still safe, but a node that can send and not receive raises its term at every timeout,
   * which may keep the others from electing a leader.
   */
  readonly hasPreVote: boolean;
  /**
   * Enables CheckQuorum: a leader steps down if no quorum responds for `electionTimeoutUsMax`, and voters with a live
   * leader ignore candidates.
   */
  readonly hasCheckQuorum: boolean;
  /**
   * If true, a leader serves reads locally while it has a lease, during which a quorum has promised not to vote for
   * another candidate. This is safe only while clock drift stays within `clockDriftPpmMax`. It requires
   * `hasCheckQuorum`.
   */
  readonly hasLeaseReads: boolean;
  /**
   * The maximum drift of a monotonic clock, in parts per million, for lease reads. If the host declares a larger drift,
   * that value is used.
   */
  readonly clockDriftPpmMax: number;
  /** Maximum number of unacknowledged append messages to one follower. */
  readonly inflightMax: number;
  /** Maximum number of entries in one append message. */
  readonly batchEntriesMax: number;
  /** Maximum total size of the commands in one append message. A single larger entry is sent alone. */
  readonly batchBytesMax: number;
  /**
   * Maximum total size of the commands that a leader has accepted in its term and not yet committed. It refuses further
   * commands.
   */
  readonly uncommittedBytesMax: number;
  /**
   * Maximum number of pending reads on one node, and of reads that wait for confirmation on a leader. Further reads are
   * refused.
   */
  readonly readsMax: number;
  /** If true, a node that finds its log or snapshot damaged repairs it with a snapshot from a peer (repair.ts). */
  readonly hasRepair: boolean;
  /** A snapshot is taken once this many entries have been applied since the previous snapshot. */
  readonly snapshotThresholdEntries: number;
  /**
   * Number of entries that are kept in memory although a snapshot covers them, so that a follower that lags slightly
   * needs no snapshot.
   */
  readonly snapshotKeepEntries: number;
  /**
   * If set, a snapshot is also taken once this many bytes of commands have been applied since the previous snapshot. At
   * most half of those entries then stay in memory.
   */
  readonly snapshotThresholdBytes?: number;
  /**
   * Maximum total size of the log entries that stay in memory after a snapshot covers them. Default: 16 MiB. If it is
   * set, `snapshotThresholdBytes` does not limit the kept entries to half of those applied since the previous snapshot.
   */
  readonly snapshotKeepBytes?: number;
  /**
   * Maximum number of extra entries that a leader keeps in memory for a follower that is receiving a snapshot. Default:
   * 5,000, or as many as take twice the snapshot's size if that is more. It is 0 for a state machine on disk, whose
   * leader keeps those entries in a file.
   */
  readonly catchUpEntriesMax?: number;
  /**
   * If true, a leader with a state machine on disk also saves compacted entries in a file for a follower that merely
   * lags, so that it needs no snapshot. Default: false.
   */
  readonly hasEagerBacklog?: boolean;
  /**
   * If true, `snapshotThresholdBytes` is raised to the size of the latest snapshot, so that a large state is written
   * less often.
   */
  readonly hasGrowingSnapshotThreshold?: boolean;
  /**
   * If set, `snapshotThresholdEntries` is raised to the latest snapshot's size divided by this number, so that the cost
   * of snapshots per command stays constant as the state grows. `startReplica` uses 256, unless you set that threshold.
   */
  readonly snapshotBytesPerEntry?: number;
  /**
   * If set, members whose in-memory state has about this size or more take their snapshots one at a time. Each member
   * first notifies its peers that it will be unresponsive, so that they start no election. A leader first transfers its
   * leadership if it can. This does not apply to the KV store, which keeps applying commands during a snapshot.
   */
  readonly largeSnapshotBytes?: number;
  /**
   * The maximum size of a snapshot that a member sends, for a state machine in memory. Members log a warning once a
   * snapshot exceeds half of this limit. Default and maximum: 256 MiB.
   */
  readonly snapshotBytesMax?: number;
  /**
   * If true, the only voter of a group campaigns as soon as it starts, without waiting for an election timeout.
   * Default: false.
   */
  readonly hasInstantElection?: boolean;
  /**
   * The first election timeout after the node starts. Set a short one on the member that should lead a new group.
   * Default: a random election timeout.
   */
  readonly firstElectionUs?: number;
  /** If true, a leader notifies followers of a commit at once, instead of with its next append or heartbeat. */
  readonly hasCommitNotices?: boolean;
  /** Size in bytes at which a segment file of the write-ahead log is closed and the next is started. */
  readonly segmentBytes: number;
  /** Maximum number of snapshot bytes in one message. A snapshot is stored in blocks of twice this size, up to 256 KiB. */
  readonly chunkBytes: number;
  /** Whether members exchange messages in datagrams (UDP) or over connections (TCP). */
  readonly transport: "datagrams" | "connections";
};

export const RAFT_DEFAULTS: RaftOptions = {
  cluster: 1,
  electionTimeoutUsMin: 150_000,
  electionTimeoutUsMax: 300_000,
  heartbeatUs: 50_000,
  hasPreVote: true,
  hasCheckQuorum: true,
  hasLeaseReads: false,
  clockDriftPpmMax: 200,
  inflightMax: 16,
  batchEntriesMax: 64,
  batchBytesMax: 60_000,
  uncommittedBytesMax: 1_073_741_824,
  readsMax: 4_096,
  hasRepair: false,
  snapshotThresholdEntries: 1_000,
  snapshotKeepEntries: 100,
  segmentBytes: 65_536,
  chunkBytes: 16_384,
  transport: "datagrams",
};

/** The names of the optional Raft options, which are not keys of `RAFT_DEFAULTS`, separated by whitespace. */
export const OPTIONAL_NAMES = `snapshotThresholdBytes snapshotKeepBytes catchUpEntriesMax hasEagerBacklog
  hasGrowingSnapshotThreshold hasInstantElection firstElectionUs hasCommitNotices snapshotBytesPerEntry
  largeSnapshotBytes snapshotBytesMax`;

/** Maximum size of a received snapshot (256 MiB). The limit does not apply to a DurableMachine (image-receiver.ts). */
export const SNAPSHOT_BYTES_MAX: number = 268_435_456;

/** Returns the size of the largest snapshot of a state in memory that a member sends. */
export function snapshotBytesMaxOf({ snapshotBytesMax = SNAPSHOT_BYTES_MAX }: RaftOptions): number {
  return snapshotBytesMax;
}

const MILLION = 1_000_000;
/** An upper bound on the size of the headers in a message with one entry. */
const HEADER_BYTES_MAX = 128;
/** Maximum fraction of an append message that the headers of its entries may occupy. */
const HEADERS_SHARE = 0.5;

/**
 * Returns the size of the largest command that fits in one message. A larger command in the log could never be
 * replicated.
 */
export function commandBytesMax({ transport }: Pick<RaftOptions, "transport">): number {
  return (transport === "datagrams" ? DATAGRAM_BYTES_MAX : STREAM_FRAME_BYTES_MAX) - HEADER_BYTES_MAX;
}

/**
 * Returns the options with the limits of batches and chunks lowered to what one message can hold. A larger message
 * would never arrive.
 */
export function fittedToTransport(options: RaftOptions): RaftOptions {
  const bytesMax = commandBytesMax(options);
  const headersMax = Math.floor((bytesMax * HEADERS_SHARE) / ENTRY_HEADER_BYTES);
  const batchEntriesMax = Math.min(options.batchEntriesMax, 0xffff, headersMax);
  const batchBytesMax = Math.min(options.batchBytesMax, bytesMax - batchEntriesMax * ENTRY_HEADER_BYTES);
  return { ...options, batchEntriesMax, batchBytesMax, chunkBytes: Math.min(options.chunkBytes, bytesMax) };
}

/**
 * Returns the length of a read lease on the leader's clock, counted from when it sent a heartbeat. Followers wait
 * `electionTimeoutUsMin` before they vote, and the lease is shorter because their clocks may be fast while the leader's
 * is slow.
 */
export function readLeaseUs({ electionTimeoutUsMin, clockDriftPpmMax: drift }: RaftOptions): number {
  return Math.floor((electionTimeoutUsMin * (MILLION - drift)) / (MILLION + drift));
}

/** Validates Raft options. Throws a RangeError that names the first invalid option. */
export function checkRaftOptions(options: RaftOptions): void {
  const positive = [
    "cluster",
    "electionTimeoutUsMin",
    "electionTimeoutUsMax",
    "heartbeatUs",
    "inflightMax",
    "batchEntriesMax",
    "batchBytesMax",
    "uncommittedBytesMax",
    "readsMax",
    "snapshotThresholdEntries",
    "segmentBytes",
    "chunkBytes",
  ] as const;
  for (const name of positive) {
    const value = options[name];
    if (!Number.isSafeInteger(value) || value < 1)
      throw new RangeError(`Raft option ${name} is ${value}: it has to be an integer from 1.`);
  }
  const { snapshotKeepEntries, snapshotKeepBytes = 0, catchUpEntriesMax = 0 } = options;
  for (const [name, value] of Object.entries({ snapshotKeepEntries, snapshotKeepBytes, catchUpEntriesMax }))
    if (!Number.isSafeInteger(value) || value < 0)
      throw new RangeError(`Raft option ${name} is ${value}: it has to be an integer from 0.`);
  const sizes = ["snapshotThresholdBytes", "snapshotBytesPerEntry", "largeSnapshotBytes", "snapshotBytesMax"] as const;
  for (const name of sizes) {
    const { [name]: bytes = 1 } = options;
    if (!Number.isSafeInteger(bytes) || bytes < 1)
      throw new RangeError(`Raft option ${name} is ${bytes}: it has to be an integer from 1.`);
  }
  if (snapshotBytesMaxOf(options) > SNAPSHOT_BYTES_MAX)
    throw new RangeError(
      `Raft option snapshotBytesMax is ${options.snapshotBytesMax}: it has to be at most ${SNAPSHOT_BYTES_MAX}.`,
    );
  const { firstElectionUs = 0, clockDriftPpmMax: drift } = options;
  if (!Number.isSafeInteger(firstElectionUs) || firstElectionUs < 0 || firstElectionUs > options.electionTimeoutUsMax)
    throw new RangeError(
      `Raft option firstElectionUs is ${firstElectionUs}: it has to be an integer from 0 to electionTimeoutUsMax.`,
    );
  if (!Number.isSafeInteger(drift) || drift < 0 || drift >= MILLION)
    throw new RangeError(
      `Raft option clockDriftPpmMax is ${drift}: it has to be an integer from 0 and below ${MILLION}.`,
    );
  if (options.hasLeaseReads && !options.hasCheckQuorum)
    throw new RangeError(
      "Raft option hasLeaseReads needs hasCheckQuorum: without it, followers may vote during the leader's lease.",
    );
  if (options.electionTimeoutUsMax < options.electionTimeoutUsMin) {
    throw new RangeError(
      `Raft option electionTimeoutUsMax (${options.electionTimeoutUsMax}) is below electionTimeoutUsMin (${options.electionTimeoutUsMin}).`,
    );
  }
  if (options.heartbeatUs >= options.electionTimeoutUsMin) {
    throw new RangeError(
      `Raft option heartbeatUs (${options.heartbeatUs}) has to be below electionTimeoutUsMin (${options.electionTimeoutUsMin}), or every follower times out.`,
    );
  }
}

/**
 * Returns the options with `clockDriftPpmMax` raised to the drift that the host's clock declares, if that is larger. A
 * read lease must allow for it.
 */
export function withDriftOf({ driftPpmMax }: { readonly driftPpmMax: number }, options: RaftOptions): RaftOptions {
  return driftPpmMax > options.clockDriftPpmMax ? { ...options, clockDriftPpmMax: driftPpmMax } : options;
}
