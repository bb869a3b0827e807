/** Selects and adapts the operations of the simulated etcd workloads for use against a real server. */
import { type Fields, listOf, numberOf, partsOf } from "../../../checkers/etcd/requests.ts";
import type { PlannedOperation } from "../../../run/scenario.ts";

/**
 * Matches the operations that are sent to a real server. The others administer the cluster, or record nothing that a
 * history checker could use.
 */
const PERFORMED = /^(kv|lease|lock|election)\/|^(watch|ask-all)$/;

/** Returns the operation to send to a real server in place of `operation`, or an empty list to skip it. */
export function adapted(operation: PlannedOperation, settings: Fields): PlannedOperation[] {
  const { f } = operation;
  const compacts = settings["compactions"] !== "none";
  // Send a single keep-alive request instead, because the simulated client's renewal loop would retry.
  if (f === "keep-alive") return [{ ...operation, f: "lease/keepalive", value: {} }];
  if (!PERFORMED.test(f) || (f === "kv/compaction" && !compacts)) return [];
  if (f !== "kv/txn") return [operation];
  const txn = operation.value as Fields;
  const steps = [...listOf(txn["success"]), ...listOf(txn["failure"])];
  // Skip a transaction with two requests in one step. A step is a protobuf `oneof`, so no real client can send that.
  if (steps.some((step) => Object.keys(step).length > 1)) return [];
  const triggersBug = steps.length === 0 || mayDiverge(txn, compacts);
  return triggersBug && settings["avoidsKnownBugs"] === true ? [] : [operation];
}

/**
 * True if a transaction could make etcd's members diverge: it writes, and also reads at a revision that may be refused.
 * Only the member that received it checks that revision (etcd-io/etcd#18667).
 */
function mayDiverge(txn: Fields, compacts: boolean): boolean {
  const writes = ["request_put", "request_delete_range"].some((name) => partsOf(name, txn).length > 0);
  const mayBeRefused = ({ back }: Fields): boolean => back !== undefined && (compacts || numberOf(back) < 0);
  return writes && partsOf("request_range", txn).some(mayBeRefused);
}
