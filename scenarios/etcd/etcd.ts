/** The etcd store on Raft, under every fault that it must survive. */
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { etcdOperations } from "./workload.ts";

export const kvEtcd: Scenario = etcdScenario({
  ...listed("kv-etcd"),
  settings: {
    quotaBytes: {
      kind: "choice",
      of: [2_147_483_648, 2_147_483_648, 2_147_483_648, 6_000],
      about: "storage quota; exceeding it raises the NOSPACE alarm, and clients then compact",
    },
  },
  operations: etcdOperations,
});
