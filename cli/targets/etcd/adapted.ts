/** Which operations of the simulated workloads are sent to a real server. */
import { type Fields, listOf, numberOf, partsOf } from "../../../checkers/etcd/requests.ts";
import type { PlannedOperation } from "../../../run/scenario.ts";

/** The others administer the cluster, or record nothing that a check of the history could use. */
const PERFORMED = /^(kv|lease|lock|election)\/|^(watch|ask-all)$/;

/** Returns the operation to perform instead, or none. */
export function adapted(operation: PlannedOperation, settings: Fields): PlannedOperation[] {
  const { f } = operation;
  const compacts = settings["compactions"] !== "none";
  // The simulated client's renewal loop retries.
  if (f === "keep-alive") return [{ ...operation, f: "lease/keepalive", value: {} }];
  if (!PERFORMED.test(f) || (f === "kv/compaction" && !compacts)) return [];
  if (f !== "kv/txn") return [operation];
  const txn = operation.value as Fields;
  const steps = [...listOf(txn["success"]), ...listOf(txn["failure"])];
  // A step is a protobuf `oneof`, so no real client can send two requests in one.
  if (steps.some((step) => Object.keys(step).length > 1)) return [];
  const triggersBug = steps.length === 0 || mayDiverge(txn, compacts);
  return triggersBug && settings["avoidsKnownBugs"] === true ? [] : [operation];
}

/** Only the member that was asked checks the revisions that a transaction reads (etcd-io/etcd#18667). */
function mayDiverge(txn: Fields, compacts: boolean): boolean {
  const writes = ["request_put", "request_delete_range"].some((name) => partsOf(name, txn).length > 0);
  const mayBeRefused = ({ back }: Fields): boolean => back !== undefined && (compacts || numberOf(back) < 0);
  return writes && partsOf("request_range", txn).some(mayBeRefused);
}
