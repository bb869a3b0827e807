/** The scenarios of the Raft-based KV store: one with every kind of fault, and one for each family of faults. */
import { FAULT_KINDS, kindsOfFamily } from "../../nemesis/kinds/registry.ts";
import type { Scenario } from "../../run/scenario.ts";
import { withOutsiders, withStorms } from "../features.ts";
import { lastLoss, lossesInModes, lossFeatures } from "../last-losses.ts";
import { raftWork } from "../raft/work.ts";
import { withOldClocks } from "../untidy.ts";
import { kvScenario } from "./base.ts";
import { drills } from "./drills.ts";
import { durableGroup } from "./durable-group.ts";
import { growingTimeouts, leaseReads, repairs } from "./features.ts";
import { oldLog } from "./folders.ts";
import { fullDisks } from "./full-disk.ts";
import { briefRuns } from "./goals.ts";
import { HAS_MEMBERSHIP_CHANGES, membershipChanges } from "./group-operator.ts";
import { listed } from "./index.ts";
import { lowLimits } from "./limits.ts";
import { longCuts } from "./long-cuts.ts";
import { lostLeader } from "./lost-leader.ts";
import { onReplica } from "./on-replica.ts";
import { restores } from "./restore-drill.ts";
import { FREQUENT_INPUT_CHECKS, KV_SETTINGS, type KvExtension } from "./settings.ts";
import { soleCandidates } from "./sole-candidates.ts";
import { storageDrills } from "./storage.ts";
import { strays } from "./strays.ts";
import { untidyData } from "./workload.ts";

const CRASHES = lossesInModes(["kill", "power-loss"], [{ transport: ["datagrams"] }, { transport: ["connections"] }]);

/**
 * The features of `kv`. If the settings of two features conflict, the earlier one is drawn. They also take their turns
 * in this order, so a new one goes at the end, where it changes no run without it.
 */
const EXTENSIONS: readonly KvExtension[] = [
  // The knobs come first, because other extensions read their values when they start.
  lowLimits,
  raftWork,
  lostLeader(120_000, {
    ...HAS_MEMBERSHIP_CHANGES.requires,
    hasMembershipChanges: [true],
    // Require five nodes or more. Joint consensus occurs only while a member with a lost disk is replaced, and a
    // smaller group cannot survive the loss of its leader in addition to that member.
    nodes: [5, 6, 7],
    storm: ["none"],
  }),
  onReplica,
  membershipChanges({ changesFolders: true }),
  leaseReads,
  repairs,
  untidyData,
  oldLog,
  restores,
  strays,
  storageDrills,
  longCuts,
  soleCandidates,
  // There is no feature for wiped disks: a wiped member stays out of the group, so there is no recovery to test.
  { settings: lossFeatures({ kill: 40_000, "power-loss": 40_000, "disk-rot": 40_000 }), episodes: lastLoss },
  fullDisks,
  drills,
  growingTimeouts,
  briefRuns,
  durableGroup,
  // A crash at the end of the chaos phase suits any run, so these goals share the runs of the goals above.
  { goals: CRASHES.map((settings) => ({ settings, sharesRun: true, fromRuns: [2], addedFromSeeds: 8 })) },
];

const underAllFaults = kvScenario({
  ...listed("kv"),
  kinds: [...FAULT_KINDS, "reader-stall"],
  settings: {
    ...FREQUENT_INPUT_CHECKS,
    transport: { ...KV_SETTINGS.transport, isCovered: true },
    isWatchedClosely: { ...KV_SETTINGS.isWatchedClosely, truePerMillion: 600_000 },
    transferEveryUs: { ...KV_SETTINGS.transferEveryUs, of: [0, 0, 0, 150_000, 150_000, 600_000] },
  },
  covers: [{ losesLeader: [true] }, ...lossesInModes(["disk-rot"], [{ hasRepair: [true] }])],
  intensityPerMille: 1700,
  extensions: EXTENSIONS,
});

export const kv: Scenario = withStorms(
  withOldClocks(
    withOutsiders(underAllFaults, { name: "changesWithOutsiders", of: "hasMembershipChanges", perMillion: 60_000 }),
  ),
);

export const kvPartitions: Scenario = withStorms(
  kvScenario({
    ...listed("kv-partitions"),
    kinds: kindsOfFamily("network"),
    intensityPerMille: 1600,
    extensions: [longCuts, lowLimits, briefRuns],
  }),
);

export const kvCrashes: Scenario = kvScenario({
  ...listed("kv-crashes"),
  kinds: kindsOfFamily("process"),
  intensityPerMille: 1800,
});

export const kvDisk: Scenario = kvScenario({
  ...listed("kv-disk"),
  kinds: [...kindsOfFamily("disk"), "power-loss", "kill"],
  extensions: [fullDisks],
  intensityPerMille: 1800,
});

export const kvClocks: Scenario = kvScenario({
  ...listed("kv-clocks"),
  kinds: [...kindsOfFamily("clock"), "partition", "pause"],
  intensityPerMille: 1800,
});

export const kvCalm: Scenario = kvScenario({ ...listed("kv-calm"), kinds: [] });
