/**
 * Gives the KV store on `startReplica` tiny limits for snapshots, so that its small state counts as large in some runs.
 * Turns, handovers, growing thresholds and the size limit then meet faults.
 *
 * The monitors of checkers/raft/turns check them: an announced pause must not delay an election or a resignation beyond
 * their limits, and no oversized snapshot may be sent.
 */
import { Random } from "../../sim/random.ts";
import { type RaftOptions, REPLICA_DEFAULTS } from "../../systems/raft/index.ts";
import { raftOptions } from "../raft/options.ts";
import type { KvContext } from "./settings.ts";

const TURNS_PER_MILLION = 300_000;
const GROWTH_PER_MILLION = 200_000;
/** Probability of each of the other options. */
const OPTION_PER_MILLION = 200_000;
const SIZE_LIMIT_PER_MILLION = 120_000;
/** The sizes from which the limits are drawn. During a run, the store's snapshots grow through several of them. */
const SIZES = [100, 200, 400, 800, 1_600, 3_200];

/** Returns the Raft options of a run on `startReplica`. They are the same on every host, and at every boot. */
export function replicaRaftOptions(settings: KvContext["settings"]): RaftOptions {
  const random = new Random(String(settings.transferDraw), "snapshots");
  return {
    ...raftOptions(settings),
    ...(random.chance(TURNS_PER_MILLION) && { largeSnapshotBytes: random.between(1, random.pick(SIZES)) }),
    ...(random.chance(GROWTH_PER_MILLION) && { snapshotBytesPerEntry: random.between(16, 256) }),
    ...(random.chance(SIZE_LIMIT_PER_MILLION) && { snapshotBytesMax: random.pick(SIZES) }),
    // With this threshold, a restarted member replays its whole log.
    ...(random.chance(OPTION_PER_MILLION) && { snapshotThresholdEntries: REPLICA_DEFAULTS.snapshotThresholdEntries }),
    ...(random.chance(OPTION_PER_MILLION) && { snapshotThresholdBytes: random.pick(SIZES) }),
    ...(random.chance(OPTION_PER_MILLION) && { hasCommitNotices: false }),
    ...(random.chance(OPTION_PER_MILLION) && { hasInstantElection: true }),
    ...(random.chance(OPTION_PER_MILLION) && { readsMax: 2 }),
  };
}

/**
 * Returns the options without the drawn size limit. Operators lift it after the faults, because a member that needs an
 * oversized snapshot could never catch up.
 */
export function withoutSizeLimit({ snapshotBytesMax: _, ...options }: RaftOptions): RaftOptions {
  return options;
}
