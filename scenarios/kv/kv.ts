/** The scenarios of the Raft-based KV store: one with every kind of fault, and one for each family of faults. */
import { FAULT_KINDS, kindsOfFamily } from "../../nemesis/kinds/registry.ts";
import { withOutsiders, withStorms } from "../features.ts";
import { lossesInModes, lossFeatures } from "../last-losses.ts";
import { withOldClocks } from "../untidy.ts";
import { kvScenario } from "./base.ts";
import { DATA_FEATURES, KV_FEATURES, REPLICA_FEATURES, RESTORE_SETTINGS } from "./features.ts";
import { losesLeader } from "./lost-leader.ts";
import { FREQUENT_INPUT_CHECKS, KV_SETTINGS } from "./settings.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";

const underAllFaults = kvScenario({
  ...listed("kv"),
  kinds: [...FAULT_KINDS, "reader-stall"],
  settings: {
    losesLeader: losesLeader(120_000, {
      ...KV_FEATURES.hasMembershipChanges.requires,
      hasMembershipChanges: [true],
      // Require five nodes or more. Joint consensus occurs only while a member with a lost disk is replaced, and a
      // smaller group cannot survive the loss of its leader in addition to that member.
      nodes: [5, 6, 7],
      storm: ["none"],
    }),
    ...REPLICA_FEATURES,
    ...KV_FEATURES,
    ...DATA_FEATURES,
    // There is no feature for wiped disks: a wiped member stays out of the group, so there is no recovery to test.
    ...lossFeatures({ kill: 40_000, "power-loss": 40_000, "disk-rot": 40_000 }),
    ...RESTORE_SETTINGS,
    ...FREQUENT_INPUT_CHECKS,
    transport: { ...KV_SETTINGS.transport, isCovered: true },
    isWatchedClosely: { ...KV_SETTINGS.isWatchedClosely, truePerMillion: 600_000 },
    transferEveryUs: { ...KV_SETTINGS.transferEveryUs, of: [0, 0, 0, 150_000, 150_000, 600_000] },
  },
  covers: [
    { losesLeader: [true] },
    ...lossesInModes(["kill", "power-loss"], [{ transport: ["datagrams"] }, { transport: ["connections"] }]),
    ...lossesInModes(["disk-rot"], [{ hasRepair: [true] }]),
  ],
  intensityPerMille: 1700,
  hasLastingChains: true,
  fillsDisks: true,
  countsWork: true,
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
    hasLastingChains: true,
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
  fillsDisks: true,
  intensityPerMille: 1800,
});

export const kvClocks: Scenario = kvScenario({
  ...listed("kv-clocks"),
  kinds: [...kindsOfFamily("clock"), "partition", "pause"],
  intensityPerMille: 1800,
});

export const kvCalm: Scenario = kvScenario({ ...listed("kv-calm"), kinds: [] });
