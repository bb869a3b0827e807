/** Converts a run's settings into Raft options. */
import type { ScenarioContext } from "../../run/scenario.ts";
import { RAFT_DEFAULTS, type RaftOptions } from "../../systems/raft/options.ts";
import { wordLimit } from "../untidy.ts";
import type { RAFT_SETTINGS } from "./settings.ts";

/** The settings from which any Raft-based scenario derives its Raft options. */
type GroupSettings = Pick<
  typeof RAFT_SETTINGS,
  | "electionTimeoutUsMin"
  | "hasPreVote"
  | "hasCheckQuorum"
  | "transport"
  | "inflightMax"
  | "batchEntriesMax"
  | "snapshotThresholdEntries"
  | "snapshotKeepEntries"
  | "segmentBytes"
>;

export function raftOptions(
  settings: ScenarioContext<GroupSettings>["settings"] & { readonly chunkBytes: number },
): RaftOptions {
  return {
    ...RAFT_DEFAULTS,
    electionTimeoutUsMin: settings.electionTimeoutUsMin,
    electionTimeoutUsMax: 2 * settings.electionTimeoutUsMin,
    heartbeatUs: Math.min(50_000, Math.floor(settings.electionTimeoutUsMin / 3)),
    hasPreVote: settings.hasPreVote,
    hasCheckQuorum: settings.hasCheckQuorum,
    transport: settings.transport,
    inflightMax: settings.inflightMax,
    batchEntriesMax: settings.batchEntriesMax,
    snapshotThresholdEntries: settings.snapshotThresholdEntries,
    snapshotKeepEntries: settings.snapshotKeepEntries,
    segmentBytes: settings.segmentBytes,
    chunkBytes: settings.chunkBytes,
  };
}

/**
 * Returns the index and term at which the log starts in a run with `hasOldLog`, or undefined without that setting. The
 * second election and one of the first entries then cross 2^31 or 2^32, which exposes integer overflows.
 */
export function firstPositionOf(settings: ScenarioContext["settings"]): { index: number; term: number } | undefined {
  const limit = wordLimit(settings.chaosUs);
  return settings["hasOldLog"] === true ? { index: limit - 1 - (settings.chaosUs % 61), term: limit - 2 } : undefined;
}
