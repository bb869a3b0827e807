/** The witnesses of bugs that were planted in the etcd store, by id: each asks one member, as a client does. */
import type { Method, RequestOf, ResponseOf } from "../../../systems/etcd/handler.ts";
import { openHandler, openMember } from "./store.fixture.ts";
import { type Case, load, type Verdict } from "../../witness.fixture.ts";

type Ask = <M extends Method>(method: M, fields?: Partial<RequestOf<M>>) => Promise<ResponseOf<M>>;

const ALL = { key: "\0", range_end: "\0" };

export async function openClient(root: string): Promise<{ readonly ask: Ask; readonly make: Opened["make"] }> {
  const { METHODS } = await load<typeof import("../../../systems/etcd/handler.ts")>(root, "systems/etcd/handler.ts");
  const { handler, make } = await openHandler(root);
  const ask: Ask = (method, fields = {}) =>
    handler.handle(method, make(METHODS[method][0], fields as object) as RequestOf<typeof method>);
  return { ask, make };
}
type Opened = Awaited<ReturnType<typeof openHandler>>;

export function judged(broken: string, isRight: boolean, told: string): Verdict {
  return { violated: isRight ? [] : [broken], told };
}

/** ETCD-3: a key gets another lease, and the first one ends. */
async function witnessOldLease(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  for (const ID of ["7", "8"]) await ask("lease/grant", { ID, TTL: 9 });
  for (const lease of ["7", "8"]) await ask("kv/put", { key: "a", lease });
  await ask("lease/revoke", { ID: "7" });
  const { count } = await ask("kv/range", { key: "a" });
  return judged("lease", count === 1, `once the first lease has ended, ${count} keys are left`);
}

/** ETCD-4: a renewal comes after the end, and before the revocation. */
async function witnessLateRenewal(root: string): Promise<Verdict> {
  const { store } = await openHandler(root);
  store.lessor.promote(0, 0);
  store.lessor.grant("7", 1, 0);
  const ttl = store.lessor.renew("7", 1_000_001);
  return judged("lease", ttl === 0, `the lease that has ended is granted ${ttl} s`);
}

/** ETCD-5: a watcher is five changes behind, and is served two at a time. */
async function witnessSkippedTurn(root: string): Promise<Verdict> {
  const member = await openMember(root);
  for (const key of ["a", "b", "c", "d", "e"]) member.put(key);
  const watch = member.watch(1, 2);
  for (let turn = 0; turn < 5; turn++) watch.settle();
  const seen = watch.revisions().join(" ");
  return judged("reliable", seen === "2 3 4 5 6", `the watch was sent revisions ${seen}`);
}

/** ETCD-6: a key changes right after the revision at which the store is compacted. */
async function witnessNextRevision(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  for (const value of ["x", "y"]) await ask("kv/put", { key: "a", value });
  await ask("kv/compaction", { revision: 2 });
  const { count } = await ask("kv/range", { key: "a", revision: 2 });
  return judged("readable-past", count === 1, `at the compacted revision there are ${count} keys`);
}

/** ETCD-7: a transaction within a transaction keeps the value of a key that is not there. */
async function witnessNestedPut(root: string): Promise<Verdict> {
  const { ask, make } = await openClient(root);
  const request_put = make("PutRequest", { key: "a", ignore_value: true });
  const request_txn = make("TxnRequest", { success: [make("RequestOp", { request_put })] });
  const answer = await ask("kv/txn", { success: [make("RequestOp", { request_txn })] }).then(
    () => "done",
    () => "refused",
  );
  return judged("refused", answer === "refused", `the transaction is ${answer}`);
}

/** ETCD-8: a member takes a snapshot, and then a lease ends. */
async function witnessLeaseInSnapshot(root: string): Promise<Verdict> {
  const [before, after] = [await openMember(root), await openMember(root)];
  before.apply({ lease_grant: { ID: "7", TTL: 9 } });
  before.apply({
    put: { key: "a", value: "", lease: "7", prev_kv: false, ignore_value: false, ignore_lease: false },
  });
  after.restoreFrom(before);
  const revisions = [before, after].map((member) => member.apply({ lease_revoke: { ID: "7" } }).header?.revision);
  const isSame = revisions[0] === revisions[1];
  return judged("replicas-agree", isSame, `the members are at revisions ${revisions.join(" and ")}`);
}

/** ETCD-9: the newest of three keys is the last one by name. */
async function witnessSortedLimit(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  for (const key of ["a", "b", "c"]) await ask("kv/put", { key });
  const { kvs } = await ask("kv/range", { ...ALL, limit: 1, sort_target: "MOD", sort_order: "DESCEND" });
  return judged("sorted", kvs[0]?.key === "c", `the newest key is ${kvs[0]?.key}`);
}

/** ETCD-10: a transaction writes two keys, and a watcher is sent one event at a time. */
async function witnessTornRevision(root: string): Promise<Verdict> {
  const member = await openMember(root);
  const { make } = await openHandler(root);
  const success = ["a", "b"].map((key) => make("RequestOp", { request_put: make("PutRequest", { key }) }));
  member.apply({ txn: make("TxnRequest", { success }) });
  const watch = member.watch(1, 1);
  watch.settle();
  const seen = watch.revisions().join(" ");
  return judged("atomic", seen === "2 2", `of a revision with two changes the watch was sent ${seen}`);
}

/** ETCD-11: a key is written again with the lease that it has, which then ends. */
async function witnessKeptLease(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  await ask("lease/grant", { ID: "7", TTL: 9 });
  await ask("kv/put", { key: "a", lease: "7" });
  await ask("kv/put", { key: "a", value: "x", ignore_lease: true });
  await ask("lease/revoke", { ID: "7" });
  const { count } = await ask("kv/range", { key: "a" });
  return judged("lease", count === 0, `once its lease has ended, ${count} keys are left`);
}

/** ETCD-12: two take part in an election, and the first one speaks. */
async function witnessElection(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  for (const key of ["n/7", "n/8", "n/7"]) await ask("kv/put", { key });
  const { kv } = await ask("election/leader", { name: "n" });
  return judged("election", kv?.key === "n/7", `${kv?.key} leads`);
}

export const ETCD_PLANTED_CASES: { readonly [id: string]: Case } = {
  "ETCD-3": { witness: witnessOldLease, breaks: ["lease"] },
  "ETCD-4": { witness: witnessLateRenewal, breaks: ["lease"] },
  "ETCD-5": { witness: witnessSkippedTurn, breaks: ["reliable"] },
  "ETCD-6": { witness: witnessNextRevision, breaks: ["readable-past"] },
  "ETCD-7": { witness: witnessNestedPut, breaks: ["refused"] },
  "ETCD-8": { witness: witnessLeaseInSnapshot, breaks: ["replicas-agree"] },
  "ETCD-9": { witness: witnessSortedLimit, breaks: ["sorted"] },
  "ETCD-10": { witness: witnessTornRevision, breaks: ["atomic"] },
  "ETCD-11": { witness: witnessKeptLease, breaks: ["lease"] },
  "ETCD-12": { witness: witnessElection, breaks: ["election"] },
};
