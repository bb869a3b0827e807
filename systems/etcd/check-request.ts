/**
 * Validates requests before they reach the store. If a request has several errors, the order of the checks determines
 * which is returned.
 */
import { EtcdError } from "./errors.ts";
import { type KeyRange, isInRange } from "./key-index.ts";
import type { Message, RequestOp } from "./messages.ts";
import type { Bytes } from "./bytes.ts";

export function checkKey({ key }: { readonly key: Bytes }): void {
  if (key === "") throw new EtcdError("empty-key");
}

export function checkPut(put: Message<"PutRequest">): void {
  checkKey(put);
  if (put.ignore_value && put.value !== "") throw new EtcdError("value-provided");
  if (put.ignore_lease && put.lease !== "0") throw new EtcdError("lease-provided");
}

/**
 * Throws EtcdError for an invalid transaction. `operationsMax` limits the length of each of its lists. For a nested
 * transaction, the limit is reduced by the length of its parent's longest list.
 */
export function checkTxn(txn: Message<"TxnRequest">, operationsMax: number): void {
  checkShape(txn, operationsMax);
  checkWrites(txn.success);
  checkWrites(txn.failure);
}

function checkShape({ compare, success, failure }: Message<"TxnRequest">, operationsMax: number): void {
  const operations = Math.max(compare.length, success.length, failure.length);
  if (operations > operationsMax) throw new EtcdError("too-many-operations");
  for (const one of compare) checkKey(one);
  for (const operation of [...success, ...failure]) checkOperation(operation, operationsMax - operations);
}

function checkOperation(operation: RequestOp, operationsMax: number): void {
  // An operation must contain exactly one of the four request types. etcd returns "key not found" for an empty one.
  if (Object.values(operation).filter((request) => request !== null).length !== 1) throw new EtcdError("key-not-found");
  if (operation.request_range !== null) checkKey(operation.request_range);
  else if (operation.request_put !== null) checkPut(operation.request_put);
  else if (operation.request_delete_range !== null) checkKey(operation.request_delete_range);
  else if (operation.request_txn !== null) checkShape(operation.request_txn, operationsMax);
}

type Writes = { readonly puts: ReadonlySet<Bytes>; readonly deletes: readonly KeyRange[] };

/**
 * Throws EtcdError if a transaction could write a key twice, because all its writes share one revision. The two
 * branches of a nested transaction may write the same key, since only one of them runs.
 */
function checkWrites(operations: readonly RequestOp[]): Writes {
  const deletes = operations.flatMap(({ request_delete_range: range }) => (range === null ? [] : [range as KeyRange]));
  const puts = new Set<Bytes>();
  const add = (key: Bytes, isKnown: boolean): void => {
    if (isKnown || deletes.some((range) => isInRange(key, range))) throw new EtcdError("duplicate-key");
    puts.add(key);
  };
  for (const { request_txn: txn } of operations) {
    if (txn === null) continue;
    const success = checkWrites(txn.success);
    const failure = checkWrites(txn.failure);
    for (const key of success.puts) add(key, puts.has(key));
    for (const key of failure.puts) add(key, puts.has(key) && !success.puts.has(key));
    deletes.push(...success.deletes, ...failure.deletes);
  }
  for (const { request_put: put } of operations) if (put !== null) add(put.key, puts.has(put.key));
  return { puts, deletes };
}
