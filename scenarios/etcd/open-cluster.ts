/** The kv-open-cluster scenario. It is like kv-operator, but the operator also changes the URLs of members. */
import type { Scenario } from "../../run/scenario.ts";
import { etcdScenario } from "./base.ts";
import { listed } from "./index.ts";
import { operatedVariant } from "./operator.ts";

const operated = operatedVariant({ movesMembers: true });

export const kvOpenCluster: Scenario = etcdScenario({
  ...listed("kv-open-cluster"),
  ...operated,
  settings: {
    ...operated.settings,
    hasInputChecks: { kind: "choice", of: [false], about: "the checks of Raft's inputs do not model commit notices" },
  },
});
