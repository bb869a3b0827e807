/** The settings shared by all scenarios of the range store, and the node and router options derived from them. */
import type { ScenarioContext } from "../../run/scenario.ts";
import type { NoSettings, SettingsSpec } from "../../run/settings.ts";
import type { RangeLimits, RangeNodeOptions, RouterOptions } from "../../systems/ranges/options.ts";
import { PACE_SETTING } from "../pace.ts";
import { GROUP_SETTINGS } from "../raft/groups.ts";
import { STORE_CHECKS_SETTING } from "../raft/settings.ts";
import { ENGINE_SETTINGS } from "./engine.ts";

/**
 * The range store's own scenario settings. The limits are small, so that splits, merges, snapshots and lease expiries
 * are frequent.
 */
const OWN_SETTINGS = {
  nodes: { kind: "choice", of: [3, 4, 4, 5], about: "nodes; each range has replicas on three" },
  founders: { kind: "choice", of: [3, 5], about: "nodes that found the cluster, at most; the others join later" },
  clients: { kind: "integer", min: 3, max: 5, about: "client processes" },
  keys: { kind: "integer", min: 4, max: 10, about: "keys that the workload uses" },
  chaosUs: { kind: "integer", min: 3_000_000, max: 4_000_000, about: "length of the chaos phase, in microseconds" },
  thinkUsMax: {
    kind: "integer",
    min: 30_000,
    max: 120_000,
    isLogarithmic: true,
    about: "maximum think time between a client's operations",
  },
  offsetUsMax: {
    kind: "integer",
    min: 5_000,
    max: 200_000,
    isLogarithmic: true,
    about: "declared bound on the difference between two wall clocks",
  },
  leaseUs: { kind: "integer", min: 100_000, max: 600_000, isLogarithmic: true, about: "how long a lease is usable" },
  firstRanges: { kind: "integer", min: 1, max: 3, about: "ranges at the start, besides the metadata range" },
  splitBytes: {
    kind: "choice",
    of: [60, 120, 1_000_000, 1_000_000],
    about: "size at which a range splits",
  },
  splitRequestsPerSecond: { kind: "choice", of: [0, 0, 0, 40], about: "load at which a range splits; 0 disables it" },
  mergePerMille: {
    kind: "choice",
    of: [0, 500],
    about: "size below which neighbours merge, in thousandths of splitBytes; 0 disables it",
  },
  isBalancing: { kind: "boolean", about: "nodes spread replicas and leases evenly" },
  deadUs: { kind: "integer", min: 700_000, max: 2_000_000, about: "silence after which a replica is replaced" },
  resultUs: { kind: "choice", of: [400_000, 2_000_000, 2_000_000], about: "how long results are kept for retries" },
  requestsMax: { kind: "choice", of: [1_024, 1_024, 1_024, 3], about: "requests that a range handles at a time" },
  operatorEveryUs: {
    kind: "choice",
    of: [0, 100_000, 100_000, 250_000, 250_000, 600_000],
    about: "mean interval between the operator's requests; 0 disables them",
  },
  operatorDraw: { kind: "integer", min: 1, max: 1_000_000, about: "seed for the operator, and for when nodes join" },
  timeoutUs: { kind: "integer", min: 800_000, max: 2_000_000, about: "how long a request is tried" },
  attemptUs: {
    kind: "integer",
    min: 60_000,
    max: 250_000,
    isLogarithmic: true,
    about: "timeout after which a request goes to another node",
  },
  isAsServed: {
    kind: "boolean",
    truePerMillion: 900_000,
    inOlderRepros: false,
    about: "new ranges elect early and routers back off, as in serve ranges",
  },
  hasStoreChecks: STORE_CHECKS_SETTING as typeof STORE_CHECKS_SETTING,
  hasDirectPath: {
    kind: "boolean",
    truePerMillion: 800_000,
    inOlderRepros: false,
    about: "a node's router calls its own replicas directly, as in the servers",
  },
  electionTimeoutUsMin: {
    kind: "integer",
    min: 150_000,
    max: 300_000,
    about: "minimum election timeout; the maximum is twice this, and the heartbeat interval a third",
  },
  hasCheckQuorum: { kind: "boolean", truePerMillion: 700_000, about: "a leader without a quorum steps down" },
  hasPreVote: { kind: "boolean", truePerMillion: 700_000, about: "a member polls the voters before it campaigns" },
  snapshotThresholdEntries: {
    kind: "integer",
    min: 8,
    max: 80,
    isLogarithmic: true,
    about: "entries between snapshots",
  },
  snapshotChunkBytes: { kind: "choice", of: [256, 1_024, 16_384], about: "maximum snapshot bytes per message" },
} as const;

export const RANGES_SETTINGS: typeof OWN_SETTINGS &
  typeof ENGINE_SETTINGS &
  typeof GROUP_SETTINGS & { readonly pace: typeof PACE_SETTING } = {
  ...OWN_SETTINGS,
  ...ENGINE_SETTINGS,
  ...GROUP_SETTINGS,
  pace: PACE_SETTING,
};

/**
 * The context of a range store scenario. `Own` holds the settings that the scenario adds, or redeclares with other
 * bounds.
 */
export type RangesContext<Own extends SettingsSpec = NoSettings> = ScenarioContext<typeof RANGES_SETTINGS> &
  ScenarioContext<Own>;

export const REPLICAS = 3;

export function routerOptions({ nodes, settings }: RangesContext): RouterOptions {
  const { founders, timeoutUs, attemptUs, isAsServed } = settings;
  return { nodes: nodes.slice(0, founders), timeoutUs, attemptUs, hasBackOff: isAsServed };
}

export function rangeLimits({ settings }: RangesContext): RangeLimits {
  return {
    replicas: REPLICAS,
    leaseUs: settings.leaseUs,
    splitBytes: settings.splitBytes,
    splitRequestsPerSecond: settings.splitRequestsPerSecond,
    mergeBytes: Math.floor((settings.splitBytes * settings.mergePerMille) / 1000),
    loadWindowUs: 600_000,
    deadUs: settings.deadUs,
    reportUs: 300_000,
    tickUs: 60_000,
    resultUs: settings.resultUs,
    requestsMax: settings.requestsMax,
    isBalancing: settings.isBalancing,
  };
}

export function groupOptions({ settings }: RangesContext): NonNullable<RangeNodeOptions["raft"]> {
  return {
    electionTimeoutUsMin: settings.electionTimeoutUsMin,
    electionTimeoutUsMax: 2 * settings.electionTimeoutUsMin,
    heartbeatUs: Math.floor(settings.electionTimeoutUsMin / 3),
    hasCheckQuorum: settings.hasCheckQuorum,
    hasPreVote: settings.hasPreVote,
    snapshotThresholdEntries: settings.snapshotThresholdEntries,
    snapshotKeepEntries: 2,
    segmentBytes: 8_192,
    chunkBytes: settings.snapshotChunkBytes,
  };
}
