/**
 * The kv-txn scenario, with transactions of every form: comparisons of every field, on single keys and ranges, with
 * both branches and nesting. Every response is compared with a model, to check strict serializability.
 */
import type { Random } from "../../sim/random.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { drawTxn } from "./draw.ts";
import { drawEdgeTxn } from "./draw-edge.ts";
import { etcdKeys } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";
import { etcdOperations, WATCHERS } from "./workload.ts";

/** The share of the operations of non-watching clients that are replaced by random transactions. */
const TXN_PER_MILLION = 700_000;
/** The share of the random transactions that are at or beyond a limit of the API. */
const EDGE_PER_MILLION = 200_000;

export const kvTxn: Scenario = etcdScenario({
  ...listed("kv-txn"),
  settings: { keys: { kind: "integer", min: 2, max: 6, about: "keys; few, so that transactions conflict" } },
  operations: txnOperations,
});

export function txnOperations(random: Random, context: EtcdContext, turns?: number): PlannedOperation[] {
  const own = random.fork("transactions");
  const edges = random.fork("edges");
  const keys = etcdKeys(context);
  return etcdOperations(random, context, turns).map((operation, i) => {
    if (operation.process < WATCHERS || !own.chance(TXN_PER_MILLION)) return operation;
    const draw = { random: own, keys, value: `t${i}` };
    const value = edges.chance(EDGE_PER_MILLION) ? drawEdgeTxn({ ...draw, random: edges }) : drawTxn(draw);
    return { ...operation, f: "kv/txn", value };
  });
}
