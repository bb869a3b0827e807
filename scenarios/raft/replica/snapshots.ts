/**
 * Gives the KV store on `startReplica` tiny snapshot limits in some runs, so that its small state counts as large. This
 * tests the handling of large snapshots under faults: members that take them one at a time, leadership transfers
 * before them, thresholds that grow with the state, and the size limit.
 *
 * The monitors of checkers/raft/turns check that a pause which a member announces for a snapshot delays no election or
 * step-down beyond its time limit, and that no oversized snapshot is sent.
 */
import type { Eventually } from "../../../run/scenario.ts";
import type { Control } from "../../../sim/control.ts";
import { Random } from "../../../sim/random.ts";
import { type RaftOptions, REPLICA_DEFAULTS } from "../../../systems/raft/index.ts";
import { jsonState } from "../../../systems/raft/replica-json.ts";
import { APPLIED_US_MAX } from "../watch.ts";
import type { Ledger } from "./ledger.ts";
import { raftOptions } from "../options.ts";
import type { ReplicaContext } from "../settings.ts";

/** Probability that a run sets a Raft option, for each option that has no setting of its own. */
const OPTION_PER_MILLION = 200_000;
/**
 * The sizes in bytes from which the snapshot limits are drawn. During a run, the store's snapshots grow past several of
 * these sizes.
 */
const SIZES = [100, 200, 400, 800, 1_600, 3_200];

/** Returns the Raft options of a run on `startReplica`. They are the same on every host, and at every boot. */
export function replicaRaftOptions(settings: ReplicaContext["settings"]): RaftOptions {
  const random = new Random(String(settings.transferDraw), "snapshots");
  return {
    ...raftOptions(settings),
    ...(settings["hasSnapshotTurns"] === true && { largeSnapshotBytes: random.between(1, random.pick(SIZES)) }),
    ...(settings["hasGrowingThreshold"] === true && { snapshotBytesPerEntry: random.between(16, 256) }),
    ...(settings["hasSnapshotLimit"] === true && { snapshotBytesMax: random.pick(SIZES) }),
    // The production default is so high that a run takes no snapshot by entry count, so a restarted member replays its
    // whole log.
    ...(random.chance(OPTION_PER_MILLION) && { snapshotThresholdEntries: REPLICA_DEFAULTS.snapshotThresholdEntries }),
    ...(random.chance(OPTION_PER_MILLION) && { snapshotThresholdBytes: random.pick(SIZES) }),
    ...(random.chance(OPTION_PER_MILLION) && { hasCommitNotices: false }),
    ...(random.chance(OPTION_PER_MILLION) && { hasInstantElection: true }),
    ...(random.chance(OPTION_PER_MILLION) && { readsMax: 2 }),
  };
}

/**
 * Returns the options without `snapshotBytesMax`. The simulated operators remove that limit after the faults, because a
 * member that needs an oversized snapshot could never catch up.
 */
export function withoutSizeLimit({ snapshotBytesMax: _, ...options }: RaftOptions): RaftOptions {
  return options;
}

/**
 * The liveness condition that every serving member takes a snapshot once one is due, if its state can be serialized. A
 * member may postpone it while a peer takes one, while it hands over its leadership, or after a failed attempt. It must
 * not do so forever, even if the peer that it waits for has crashed.
 */
export function snapshotsTaken(control: Control, ledger: Ledger, settings: ReplicaContext["settings"]): Eventually {
  const { snapshotThresholdEntries, snapshotBytesPerEntry = Infinity } = replicaRaftOptions(settings);
  // After a member has failed to serialize its state, it retries the snapshot only 10 s later. To save time, only some
  // runs with such a failure check this condition, which has to wait for the retry.
  const awaitsAttempts = new Random(String(settings.transferDraw), "attempts").chance(OPTION_PER_MILLION);
  const pending = (): string | null => {
    for (const { id, name } of ledger.staying) {
      if (!ledger.isServing(name) || !ledger.isSound(name) || ledger.ids.get(name) !== id) continue;
      const { replica } = ledger.running.get(name)!;
      const { applied, snapshotIndex, snapshotBytes } = replica.health();
      const isDue =
        applied - snapshotIndex >= Math.max(snapshotThresholdEntries, snapshotBytes / snapshotBytesPerEntry);
      if (isDue && replica.readLocal(isStorable))
        return `${name} has applied up to ${applied}, but its snapshot ends at ${snapshotIndex}`;
    }
    return null;
  };
  const hasTurns = replicaRaftOptions(settings).largeSnapshotBytes !== undefined;
  const applies = (): boolean =>
    hasTurns || awaitsAttempts || !control.world.properties.marks.has("raft.state-unstorable");
  return { name: "replica-snapshots", withinUs: APPLIED_US_MAX, applies, pending };
}

function isStorable(state: unknown): boolean {
  try {
    jsonState().encode(state);
    return true;
  } catch {
    return false;
  }
}
