/** Settings of a Raft group, shared by all of its nodes. */
import { DATAGRAM_BYTES_MAX } from "../../sim/host.ts";
import { STREAM_FRAME_BYTES_MAX } from "../kit/frame.ts";
import { ENTRY_HEADER_BYTES } from "./codec.ts";

/** The timers, limits and optional features of the protocol. "Thesis" is Ongaro's dissertation on Raft. */
export type RaftOptions = {
  /** Identifies the group in every message. Messages of other groups are ignored. An integer below 2^32. */
  readonly cluster: number;
  /**
   * The shortest time that a follower waits for its leader before it campaigns. It is also the lease of CheckQuorum.
   */
  readonly electionTimeoutUsMin: number;
  /** The longest such time. Each timeout is drawn between the two. */
  readonly electionTimeoutUsMax: number;
  /** The time between a leader's heartbeats. It must be well below `electionTimeoutUsMin`. */
  readonly heartbeatUs: number;
  /**
   * Ask before raising the term (thesis, section 9.6). Without it the group is safe but less live: a node that can send
   * and not receive raises the term at every timeout, and may keep the others from electing a leader for as long as
   * that lasts.
   */
  readonly hasPreVote: boolean;
  /** A leader that hears no quorum for electionTimeoutUsMax steps down; voters with a live leader ignore candidates. */
  readonly hasCheckQuorum: boolean;
  /**
   * A leader serves reads locally, for as long as no voter that has replied to it can vote for another candidate. This
   * is safe only while clocks keep within `clockDriftPpmMax`. It needs `hasCheckQuorum`.
   */
  readonly hasLeaseReads: boolean;
  /** By how much a monotonic clock may be fast or slow, parts per million. A larger bound of the host replaces it. */
  readonly clockDriftPpmMax: number;
  /** Append messages that may be under way to one follower. */
  readonly inflightMax: number;
  /** Entries in one append message. */
  readonly batchEntriesMax: number;
  /** Bytes of commands in one append message; a single larger entry travels alone. */
  readonly batchBytesMax: number;
  /** Bytes of its own commands that a leader may hold uncommitted; it refuses more. */
  readonly uncommittedBytesMax: number;
  /** Reads that may wait at one node, and for confirmation at a leader; more are refused. */
  readonly readsMax: number;
  /** A node that finds its log or snapshot damaged fetches what is lost from the others (repair.ts). */
  readonly hasRepair: boolean;
  /** A snapshot is taken once this many entries were applied since the last one. */
  readonly snapshotThresholdEntries: number;
  /** Entries kept in memory behind a snapshot, for followers that lag a little. */
  readonly snapshotKeepEntries: number;
  /** A snapshot is also taken after this many bytes of commands, and keeps at most half of them. */
  readonly snapshotThresholdBytes?: number;
  /** The entries that are kept behind a snapshot hold at most this many bytes, instead of that half. */
  readonly snapshotKeepBytes?: number;
  /**
   * A leader keeps up to this many further entries in memory for a follower that receives a snapshot. Default: 5,000, and 0
   * for a state machine on disk, whose leader keeps them in a file.
   */
  readonly catchUpEntriesMax?: number;
  /** Such a leader also starts that file for a follower that merely lags, and so spares it a snapshot. Default false. */
  readonly hasEagerBacklog?: boolean;
  /** `snapshotThresholdBytes` grows to the size of the latest snapshot, so a large state is written rarely. */
  readonly hasGrowingSnapshotThreshold?: boolean;
  /** A group's only voter stands for election as soon as it boots. Default false. */
  readonly hasInstantElection?: boolean;
  /** The first election timeout of this boot, for the one founder that should lead a new group. Default: drawn. */
  readonly firstElectionUs?: number;
  /** A leader notifies followers of a commit at once, instead of with its next append or heartbeat. */
  readonly hasCommitNotices?: boolean;
  /** A segment of the write-ahead log is closed once it is this long. */
  readonly segmentBytes: number;
  /** Bytes of a snapshot in one message. */
  readonly chunkBytes: number;
  /** How the members exchange messages. */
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

/** The options that `RAFT_DEFAULTS` lacks. */
export const OPTIONAL_NAMES = `snapshotThresholdBytes snapshotKeepBytes catchUpEntriesMax hasEagerBacklog
  hasGrowingSnapshotThreshold hasInstantElection firstElectionUs hasCommitNotices`;

const MILLION = 1_000_000;
/** More than the headers of a message with one entry. */
const HEADER_BYTES_MAX = 128;
/** The share of a message that the headers of its entries may take. */
const HEADERS_SHARE = 0.5;

/** The largest command that fits in one message. A larger one in the log could never be replicated. */
export function commandBytesMax({ transport }: Pick<RaftOptions, "transport">): number {
  return (transport === "datagrams" ? DATAGRAM_BYTES_MAX : STREAM_FRAME_BYTES_MAX) - HEADER_BYTES_MAX;
}

/** Lowers the limits of batches and chunks to what one message holds. A larger message would never arrive. */
export function fittedToTransport(options: RaftOptions): RaftOptions {
  const bytesMax = commandBytesMax(options);
  const headersMax = Math.floor((bytesMax * HEADERS_SHARE) / ENTRY_HEADER_BYTES);
  const batchEntriesMax = Math.min(options.batchEntriesMax, 0xffff, headersMax);
  const batchBytesMax = Math.min(options.batchBytesMax, bytesMax - batchEntriesMax * ENTRY_HEADER_BYTES);
  return { ...options, batchEntriesMax, batchBytesMax, chunkBytes: Math.min(options.chunkBytes, bytesMax) };
}

/**
 * How long a leader may count on those that have answered a heartbeat, from when it was sent, on its own clock: they wait
 * for electionTimeoutUsMin on theirs, which may be fast, while this one is slow.
 */
export function readLeaseUs({ electionTimeoutUsMin, clockDriftPpmMax: drift }: RaftOptions): number {
  return Math.floor((electionTimeoutUsMin * (MILLION - drift)) / (MILLION + drift));
}

/** Throws RangeError naming the first setting that no correct cluster could run with. */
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
  const { snapshotThresholdBytes: bytes = 1 } = options;
  if (!Number.isSafeInteger(bytes) || bytes < 1)
    throw new RangeError(`Raft option snapshotThresholdBytes is ${bytes}: it has to be an integer from 1.`);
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

/** A lease must allow for the drift that the host declares. */
export function withDriftOf({ driftPpmMax }: { readonly driftPpmMax: number }, options: RaftOptions): RaftOptions {
  return driftPpmMax > options.clockDriftPpmMax ? { ...options, clockDriftPpmMax: driftPpmMax } : options;
}
