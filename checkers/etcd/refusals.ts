/**
 * Lists the errors with which etcd refuses requests, and determines which apply to a request, given its form or the
 * state of the store.
 */
import { selectedBy, type View } from "./model.ts";
import { type Fields, fieldsIn, listOf, numberOf, partsOf, rangeOf, textOf } from "./requests.ts";

/** The gRPC code and the text of each refusal (api/v3rpc/rpctypes/error.go of etcd 3.4). */
export const REFUSALS = {
  "empty-key": [3, "etcdserver: key is not provided"],
  "key-not-found": [3, "etcdserver: key not found"],
  "value-provided": [3, "etcdserver: value is provided"],
  "lease-provided": [3, "etcdserver: lease is provided"],
  "too-many-operations": [3, "etcdserver: too many operations in txn request"],
  "duplicate-key": [3, "etcdserver: duplicate key given in txn request"],
  "request-too-large": [3, "etcdserver: request is too large"],
  "bad-urls": [3, "etcdserver: given member URLs are invalid"],
  "lease-not-found": [5, "etcdserver: requested lease not found"],
  "member-not-found": [5, "etcdserver: member not found"],
  "too-many-requests": [8, "etcdserver: too many requests"],
  "no-space": [8, "etcdserver: mvcc: database space exceeded"],
  "lease-exists": [9, "etcdserver: lease already exists"],
  "not-the-leader": [9, "etcdserver: not leader"],
  "member-exists": [9, "etcdserver: member ID already exist"],
  "urls-exist": [9, "etcdserver: Peer URLs already exists"],
  "too-many-learners": [9, "etcdserver: too many learner members in cluster"],
  "not-a-learner": [9, "etcdserver: can only promote a learner member"],
  "learner-lags": [9, "etcdserver: can only promote a learner member which is in sync with leader"],
  "bad-transferee": [9, "etcdserver: bad leader transferee"],
  "no-session": [9, "session: the session has ended or has moved on"],
  compacted: [11, "etcdserver: mvcc: required revision has been compacted"],
  "future-revision": [11, "etcdserver: mvcc: required revision is a future revision"],
  "lease-ttl-too-large": [11, "etcdserver: too large lease TTL"],
  "leader-changed": [14, "etcdserver: leader changed"],
  timeout: [14, "etcdserver: request timed out"],
  corrupt: [15, "etcdserver: corrupt cluster"],
  "no-quorum": [2, "etcdserver: re-configuration failed due to not enough started members"],
  "session-expired": [2, "mutex: session is expired"],
  "no-election-leader": [2, "election: no leader"],
  "not-leader": [2, "election: not leader"],
} as const;

export type Refusal = keyof typeof REFUSALS;

/** The refusals that do not depend on the request. A retry may succeed, at another member or later. */
export const TRANSIENT: readonly Refusal[] = ["not-the-leader", "leader-changed", "timeout", "too-many-requests"];

const BY_TEXT: ReadonlyMap<string, Refusal> = new Map(
  Object.entries(REFUSALS).map(([name, [, text]]) => [text, name as Refusal]),
);

export function refusalIn(text: string): Refusal | undefined {
  return BY_TEXT.get(text);
}

/**
 * Returns every refusal that applies because the request is malformed, whatever the store's state. The member may
 * return any one of them.
 */
export function validationErrorsOf(method: string, request: Fields, operationsMax: number): readonly Refusal[] {
  if (method === "kv/put") return validationErrorsOfPut(request);
  if (method === "kv/range" || method === "kv/deleterange") return validationErrorsOfKey(request);
  return method === "kv/txn" ? validationErrorsOfTxn(request, operationsMax) : [];
}

function validationErrorsOfKey({ key }: Fields): Refusal[] {
  return key === undefined ? ["empty-key"] : [];
}

function validationErrorsOfPut(put: Fields): Refusal[] {
  const flaws = validationErrorsOfKey(put);
  if (put["ignore_value"] === true && put["value"] !== undefined) flaws.push("value-provided");
  if (put["ignore_lease"] === true && put["lease"] !== undefined) flaws.push("lease-provided");
  return flaws;
}

function validationErrorsOfTxn(txn: Fields, operationsMax: number): Refusal[] {
  const compare = listOf(txn["compare"]);
  const success = listOf(txn["success"]);
  const failure = listOf(txn["failure"]);
  const left = operationsMax - Math.max(compare.length, success.length, failure.length);
  if (left < 0) return ["too-many-operations"];
  const flaws = [
    ...compare.flatMap(validationErrorsOfKey),
    ...[...success, ...failure].flatMap((one) => validationErrorsOfPart(one, left)),
  ];
  return writesTwice(success) || writesTwice(failure) ? [...flaws, "duplicate-key"] : flaws;
}

function validationErrorsOfPart(operation: Fields, operationsMax: number): Refusal[] {
  const [first, second] = Object.entries(operation);
  if (first === undefined || second !== undefined) return ["key-not-found"];
  const [name, request] = first as [string, Fields];
  if (name === "request_txn") return validationErrorsOfTxn(request, operationsMax);
  return name === "request_put" ? validationErrorsOfPut(request) : validationErrorsOfKey(request);
}

/**
 * True if two operations of a transaction's branch put the same key, or one deletes a key that another puts. As in
 * etcd, a nested transaction's put is not compared with the deletions of a later nested transaction.
 */
function writesTwice(operations: readonly Fields[]): boolean {
  if (operations.length < 2) return false;
  const writes = operations.map((operation) => ({
    isNested: "request_txn" in operation,
    puts: partsOf("request_put", operation).map(({ key }) => textOf(key)),
    deletes: partsOf("request_delete_range", operation).map(rangeOf),
  }));
  const isClash = (key: string, i: number): boolean =>
    writes.some(({ isNested, puts, deletes }, j) => {
      const isCompared = !(isNested && writes[i]!.isNested && j > i); // i is an index of `writes`
      return j !== i && (puts.includes(key) || (isCompared && deletes.some((isIn) => isIn(key))));
    });
  return writes.some(({ puts }, i) => puts.some((key) => isClash(key, i)));
}

/** The part of the store's state that determines whether a well-formed request can be executed. */
export type StoreContents = {
  readonly revision: number;
  readonly compacted: number;
  readonly leases: ReadonlyMap<string, unknown>;
  readonly view: View;
};

/** Returns the refusal that a put, range or transaction must get in this state, or null if it must be executed. */
export function stateErrorOf(method: string, request: Fields, state: StoreContents): Refusal | null {
  if (method === "kv/put") return lacksLease(request, state) ?? lacksKey(request, state);
  if (method === "kv/range") return numberOf(request["revision"]) > 0 ? lacksRevision(request, state) : null;
  if (method !== "kv/txn") return null;
  const operations = selectedBy(request, state.view);
  const obstacles = [
    ...operations.map(({ request_put: put }) => lacksKey(fieldsIn(put), state) ?? lacksLease(fieldsIn(put), state)),
    ...operations.map(({ request_range: range }) => lacksRevision(fieldsIn(range), state)),
  ];
  return obstacles.find((obstacle) => obstacle !== null) ?? null;
}

function lacksLease({ lease }: Fields, { leases }: StoreContents): Refusal | null {
  return lease === undefined || leases.has(textOf(lease)) ? null : "lease-not-found";
}

function lacksKey({ key, ignore_value, ignore_lease }: Fields, { view }: StoreContents): Refusal | null {
  return (ignore_value ?? ignore_lease) === true && view.get(textOf(key)) === null ? "key-not-found" : null;
}

function lacksRevision({ revision }: Fields, state: StoreContents): Refusal | null {
  if (revision === undefined) return null;
  if (Number(revision) > state.revision) return "future-revision";
  return Number(revision) < state.compacted ? "compacted" : null;
}

/** True for a transaction without a put or a deletion in any branch. */
export function onlyReads(txn: Fields): boolean {
  return partsOf("request_put", txn).length === 0 && partsOf("request_delete_range", txn).length === 0;
}
