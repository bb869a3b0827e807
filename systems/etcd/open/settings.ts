/** The settings of a member in production. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { RAFT_DEFAULTS } from "../../raft/options.ts";
import type { EtcdServerSettings } from "../server.ts";

const MIB = 1_048_576;
const SECOND_US = 1_000_000;

export type Tuning = {
  readonly heartbeatUs: number;
  /** Minimum election timeout. A follower waits between one and two times this long for a leader. */
  readonly electionTimeoutUs: number;
  /** Number of log entries between two snapshots. */
  readonly snapshotCount: number;
  /**
   * Maximum size of the store. A snapshot of an in-memory store blocks the thread for a time that grows with this size,
   * and that time must stay below the election timeout.
   */
  readonly quotaBytes: number;
  readonly requestBytesMax: number;
  readonly operationsMax: number;
  /** Keeps the store in an LSM tree, with the defaults of etcd 3.6 for `snapshotCount` and `quotaBytes`. Default: false. */
  readonly isOnDisk?: boolean;
};

/** The default tuning for an in-memory store. The values are etcd's, except for the smaller quota. */
export const DEFAULT_TUNING: Tuning = {
  heartbeatUs: 100_000,
  electionTimeoutUs: SECOND_US,
  snapshotCount: 100_000,
  quotaBytes: 32 * MIB,
  requestBytesMax: 1.5 * MIB,
  operationsMax: 128,
};

export const DISK_TUNING: Tuning = {
  ...DEFAULT_TUNING,
  snapshotCount: 10_000,
  quotaBytes: 2_048 * MIB,
  isOnDisk: true,
};

/**
 * Adapts settings to an on-disk store. Its snapshots can be frequent, because each writes only the changes since the
 * last one, and those are held in memory until then.
 */
function onDisk(settings: EtcdServerSettings): EtcdServerSettings {
  const { raft } = settings;
  const kept = {
    snapshotKeepEntries: raft.snapshotThresholdEntries,
    snapshotKeepBytes: 16 * MIB,
    hasEagerBacklog: true,
  };
  const disk = { cacheBytes: 16 * MIB, blockBytes: 8_192 };
  return { ...settings, disk, raft: { ...raft, ...kept, snapshotThresholdBytes: 4 * MIB } };
}

/**
 * Returns the settings of a member in production. The other timeouts are derived from the election timeout, as in etcd.
 */
export function productionSettings(tuning: Partial<Tuning> = {}): EtcdServerSettings {
  refuseUnknown("productionSettings", tuning, { defaults: DEFAULT_TUNING, names: "isOnDisk" });
  const defaults = tuning.isOnDisk === true ? DISK_TUNING : DEFAULT_TUNING;
  const { heartbeatUs, electionTimeoutUs, snapshotCount, isOnDisk, ...limits } = { ...defaults, ...tuning };
  const settings: EtcdServerSettings = {
    ...limits,
    hasForwarding: true,
    requestTimeoutUs: 5 * SECOND_US + 2 * electionTimeoutUs,
    pendingMax: 4_096,
    leaseExtraUs: electionTimeoutUs,
    ttlMin: Math.ceil((1.5 * electionTimeoutUs) / SECOND_US),
    tickUs: heartbeatUs,
    hashCheckEveryUs: 0,
    checkpointEveryUs: 0,
    eventsPerTurn: 1_000,
    responseBytesMax: limits.requestBytesMax,
    progressEveryUs: 600 * SECOND_US,
    raft: {
      ...RAFT_DEFAULTS,
      heartbeatUs,
      electionTimeoutUsMin: electionTimeoutUs,
      electionTimeoutUsMax: 2 * electionTimeoutUs,
      hasCommitNotices: true,
      inflightMax: 8,
      batchEntriesMax: 1_024,
      batchBytesMax: MIB,
      uncommittedBytesMax: 256 * MIB,
      snapshotThresholdEntries: snapshotCount,
      snapshotThresholdBytes: Math.max(64 * MIB, limits.quotaBytes),
      snapshotKeepEntries: Math.min(5_000, snapshotCount),
      segmentBytes: MIB,
      chunkBytes: MIB,
      transport: "connections",
    },
  };
  return isOnDisk === true ? onDisk(settings) : settings;
}
