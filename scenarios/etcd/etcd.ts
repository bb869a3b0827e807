/** The etcd store on Raft, under every fault that it must survive. */
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { drawAny } from "./draw-any.ts";
import { drawEdge, drawWatches } from "./draw-edge.ts";
import { etcdKeys } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";
import { etcdOperations, WATCHERS } from "./workload.ts";

export const kvEtcd: Scenario = etcdScenario({
  ...listed("kv-etcd"),
  settings: {
    quotaBytes: {
      kind: "choice",
      of: [2_147_483_648, 2_147_483_648, 2_147_483_648, 6_000, 2_000],
      about: "storage quota; exceeding it raises the NOSPACE alarm, and clients then compact",
    },
  },
  operations: wideOperations,
});

/**
 * Replaces some of the usual operations with requests from the whole API and its edge cases. The share varies by run.
 */
function wideOperations(random: Random, context: EtcdContext): PlannedOperation[] {
  const own = random.fork("edges");
  const perMillion = own.pick([0, 150_000, 400_000, 600_000]);
  const keys = etcdKeys(context);
  return etcdOperations(random, context).map((operation, i) => {
    if (operation.process < WATCHERS || !own.chance(perMillion)) return operation;
    const draw = own.chance(50_000) ? drawWatches : own.pick([drawAny, drawEdge]);
    return { ...operation, ...draw({ random: own, keys, value: `e${i}` }) };
  });
}
