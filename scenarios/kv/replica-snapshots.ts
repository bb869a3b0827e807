/**
 * Gives the KV store on `startReplica` tiny limits for snapshots, so that its few hundred bytes count as a large state
 * in some runs. Turns, handovers, growing thresholds and the size limit then meet faults.
 *
 * The monitors of checkers/raft/turns check them: an announced pause must not delay an election or a resignation beyond
 * their limits, and no oversized snapshot may be sent.
 */
import { Random } from "../../sim/random.ts";
import type { RaftOptions } from "../../systems/raft/index.ts";
import { raftOptions } from "../raft/options.ts";
import type { KvContext } from "./settings.ts";

const TURNS_PER_MILLION = 300_000;
const GROWTH_PER_MILLION = 200_000;
const SIZE_LIMIT_PER_MILLION = 120_000;
/** The range of the drawn sizes. The store's snapshots grow through this range during a run. */
const BYTES_MIN = 60;
const BYTES_MAX = 400;

/** Returns the Raft options of a run on `startReplica`. They are the same on every host, and at every boot. */
export function replicaRaftOptions(settings: KvContext["settings"]): RaftOptions {
  const random = new Random(String(settings.transferDraw), "snapshots");
  return {
    ...raftOptions(settings),
    ...(random.chance(TURNS_PER_MILLION) && { largeSnapshotBytes: random.between(1, 2 * BYTES_MIN) }),
    ...(random.chance(GROWTH_PER_MILLION) && { snapshotBytesPerEntry: random.between(4, 32) }),
    ...(random.chance(SIZE_LIMIT_PER_MILLION) && { snapshotBytesMax: random.between(BYTES_MIN, BYTES_MAX) }),
  };
}

/**
 * Returns the options without the drawn size limit. Operators lift it after the faults, because a member that needs an
 * oversized snapshot could never catch up.
 */
export function withoutSizeLimit({ snapshotBytesMax: _, ...options }: RaftOptions): RaftOptions {
  return options;
}
