/**
 * The kv-compaction scenario. The store is compacted constantly, often right at deletions, while clients read past
 * revisions and watches resume from them.
 */
import type { Random } from "../../sim/random.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { ALL_KEYS, etcdKeys } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";
import { etcdOperations, WATCHERS } from "./workload.ts";

/** One in this many operations is replaced by a compaction, a deletion or a read of a past revision. */
const EVERY = 4;
/** Maximum number of revisions by which a compaction or read precedes the newest revision that the client knows. */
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
