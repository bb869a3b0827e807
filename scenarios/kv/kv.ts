/** The KV store on Raft under every kind of fault, and under each family alone. */
import { FAULT_KINDS, kindsOfFamily } from "../../nemesis/kinds/registry.ts";
import { withOutsiders, withStorms } from "../features.ts";
import { withOldClocks } from "../untidy.ts";
import { kvScenario } from "./base.ts";
import { DATA_FEATURES, KV_FEATURES } from "./features.ts";
import { FREQUENT_INPUT_CHECKS, KV_SETTINGS } from "./settings.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";

const underAllFaults = kvScenario({
  ...listed("kv"),
  kinds: [...FAULT_KINDS, "reader-stall"],
  settings: {
    ...KV_FEATURES,
    ...DATA_FEATURES,
    ...FREQUENT_INPUT_CHECKS,
    isWatchedClosely: { ...KV_SETTINGS.isWatchedClosely, truePerMillion: 600_000 },
    transferEveryUs: { ...KV_SETTINGS.transferEveryUs, of: [0, 0, 0, 150_000, 150_000, 600_000] },
  },
  intensityPerMille: 1700,
  hasLastingChains: true,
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
  intensityPerMille: 1800,
});

export const kvClocks: Scenario = kvScenario({
  ...listed("kv-clocks"),
  kinds: [...kindsOfFamily("clock"), "partition", "pause"],
  intensityPerMille: 1800,
});

export const kvCalm: Scenario = kvScenario({ ...listed("kv-calm"), kinds: [] });
