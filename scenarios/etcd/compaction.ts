/** The store is compacted all the time, at deletions above all, while clients read the past and watches go on from there. */
import type { Random } from "../../sim/random.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { ALL_KEYS, etcdKeys } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";
import { etcdOperations, WATCHERS } from "./workload.ts";

/** Of the operations, one in this many becomes one of these. */
const EVERY = 4;
/** Revisions before the newest that a client knows of. */
const BACK_MAX = 3;

export const kvCompaction: Scenario = etcdScenario({
  ...listed("kv-compaction"),
  settings: {
    compactions: { kind: "choice", of: ["near"], about: "ordinary clients also compact close to the newest revision" },
  },
  operations: compactedOperations,
});

function compactedOperations(random: Random, context: EtcdContext): PlannedOperation[] {
  const own = random.fork("compactions");
  return etcdOperations(random, context).map((operation) =>
    operation.process < WATCHERS || own.below(EVERY) > 0
      ? operation
      : { ...operation, ...aroundCompactions(own, context) },
  );
}

function aroundCompactions(random: Random, context: EtcdContext): Pick<PlannedOperation, "f" | "value"> {
  const back = random.between(0, BACK_MAX);
  return random.pick([
    { f: "kv/compaction", value: { back } },
    { f: "kv/deleterange", value: { key: random.pick(etcdKeys(context)), prev_kv: true } },
    { f: "kv/range", value: { ...ALL_KEYS, back } },
  ]);
}
