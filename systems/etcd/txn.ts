/**
 * Executes transactions: the comparisons select one of two lists of operations, whose writes share one revision.
 *
 * Every comparison, including those of nested transactions, sees the store as it was before the transaction. All checks
 * that can refuse the transaction run before its first write.
 */
import type { Work } from "./engine.ts";
import { compareBytes } from "./bytes.ts";
import { EtcdError } from "./errors.ts";
import type { Lessor } from "./lessor.ts";
import { type KeyValue, make, type Message, type RequestOp, type ResponseOp } from "./messages.ts";
import type { Mvcc } from "./mvcc.ts";
import { answerRange, type Readable } from "./range.ts";
import type { StoreWriter } from "./writer.ts";

type Compare = Message<"Compare">;
type TxnRequest = Message<"TxnRequest">;

/** A transaction whose comparisons have been evaluated. `branch` lists the operations that it will execute. */
export type DecidedTxn = {
  readonly succeeded: boolean;
  readonly branch: readonly { readonly operation: RequestOp; readonly nested: DecidedTxn | null }[];
};

export function* decide(mvcc: Mvcc, txn: TxnRequest): Work<DecidedTxn> {
  let succeeded = true;
  for (const compare of txn.compare) if (succeeded) succeeded = yield* holds(mvcc, compare);
  const branch: { operation: RequestOp; nested: DecidedTxn | null }[] = [];
  for (const operation of succeeded ? txn.success : txn.failure) {
    const nested = operation.request_txn === null ? null : yield* decide(mvcc, operation.request_txn);
    branch.push({ operation, nested });
  }
  return { succeeded, branch };
}

/** True if the comparison holds for every key in its range. */
function* holds(mvcc: Mvcc, compare: Compare): Work<boolean> {
  const { kvs } = yield* mvcc.range(compare);
  // An absent key fails every comparison of its value, even with an empty one.
  if (kvs.length === 0) return compare.target !== "VALUE" && isRight(compare, make("KeyValue"));
  return kvs.every((kv) => isRight(compare, kv));
}

function isRight(compare: Compare, kv: KeyValue): boolean {
  const order = ORDERS[compare.target](kv, compare);
  if (compare.result === "EQUAL") return order === 0;
  if (compare.result === "NOT_EQUAL") return order !== 0;
  return compare.result === "GREATER" ? order > 0 : order < 0;
}

const ORDERS: { readonly [target in Compare["target"]]: (kv: KeyValue, compare: Compare) => number } = {
  VERSION: (kv, compare) => kv.version - compare.version,
  CREATE: (kv, compare) => kv.create_revision - compare.create_revision,
  MOD: (kv, compare) => kv.mod_revision - compare.mod_revision,
  VALUE: (kv, compare) => compareBytes(kv.value, compare.value),
  LEASE: (kv, compare) => Number(BigInt(kv.lease) - BigInt(compare.lease)),
};

/** Throws EtcdError if one of the selected operations cannot be executed. Puts are checked before ranges. */
export function checkDecided(txn: DecidedTxn, mvcc: Mvcc, lessor: Lessor): void {
  const operations = [...operationsOf(txn)];
  for (const { request_put: put } of operations) if (put !== null) checkPutInStore(put, mvcc, lessor);
  for (const { request_range: range } of operations) {
    if (range === null || range.revision === 0) continue;
    if (range.revision > mvcc.revision) throw new EtcdError("future-revision");
    if (range.revision < mvcc.compacted) throw new EtcdError("compacted");
  }
}

function checkPutInStore(put: Message<"PutRequest">, mvcc: Mvcc, lessor: Lessor): void {
  if ((put.ignore_value || put.ignore_lease) && mvcc.stateOf(put.key) === null) throw new EtcdError("key-not-found");
  if (put.lease !== "0" && lessor.find(put.lease) === null) throw new EtcdError("lease-not-found");
}

function* operationsOf(txn: DecidedTxn): Generator<RequestOp> {
  for (const { operation, nested } of txn.branch) {
    yield operation;
    if (nested !== null) yield* operationsOf(nested);
  }
}

/** True if no branch of the transaction, at any depth, has a put or a delete. */
export function isReadOnly({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ request_put: put, request_delete_range: range, request_txn: txn }) =>
      put === null && range === null && (txn === null || isReadOnly(txn)),
  );
}

/** Executes the selected operations of a transaction. `writer` is null if the transaction is read-only. */
export function* execute(txn: DecidedTxn, from: Readable, writer: StoreWriter | null): Work<Message<"TxnResponse">> {
  const responses: ResponseOp[] = [];
  for (const { operation, nested } of txn.branch) {
    const { request_range: range, request_put: put, request_delete_range: deletion } = operation;
    const response_range = range === null ? null : yield* answerRange(from, range);
    const response_txn = nested === null ? null : yield* execute(nested, from, writer);
    const response_put = put === null || writer === null ? null : yield* writer.put(put);
    const response_delete_range = deletion === null || writer === null ? null : yield* writer.deleteRange(deletion);
    responses.push({ response_range, response_put, response_delete_range, response_txn });
  }
  return { header: make("ResponseHeader"), succeeded: txn.succeeded, responses };
}
