/** The witnesses of the etcd store's bugs, by id, with what each breaks. */
import type { Host } from "../../../sim/host.ts";
import { runNow } from "../../../systems/etcd/engine.ts";
import { type Command, make } from "../../../systems/etcd/messages.ts";
import { MemoryEngine } from "../../../systems/etcd/memory-engine.ts";
import type { ReplicaOptions } from "../../../systems/etcd/replica.ts";
import { instantQueue } from "../../../systems/etcd/work-queue.ts";
import { ETCD_BLIND_CASES } from "./blind.fixture.ts";
import { ETCD_OPERATIONS_CASES } from "./operations.fixture.ts";
import { ETCD_PLANTED_CASES } from "./planted.fixture.ts";
import { openHandler, openMember, openReplica } from "./store.fixture.ts";
import { type Case, expectStep, load, type Verdict } from "../../witness.fixture.ts";

function judged(violated: string | null, told: string): Verdict {
  return { violated: violated === null ? [] : [violated], told };
}

function replicaOptions(): ReplicaOptions {
  const queue = instantQueue(new MemoryEngine());
  return { clusterId: "1", queue, hasForwarding: false, requestTimeoutUs: 1, pendingMax: 9, leaseExtraUs: 0 };
}

/** PUB-13: a replica takes a snapshot after seven entries, and boots from it. */
async function witnessPub13(root: string): Promise<Verdict> {
  const { Replica } = await load<typeof import("../../../systems/etcd/replica.ts")>(root, "systems/etcd/replica.ts");
  const { Store } = await load<typeof import("../../../systems/etcd/store.ts")>(root, "systems/etcd/store.ts");
  const { make } = await load<typeof import("../../../systems/etcd/messages.ts")>(root, "systems/etcd/messages.ts");
  const { encode } = await load<typeof import("../../../systems/etcd/protobuf.ts")>(root, "systems/etcd/protobuf.ts");
  // No client asks, so all that a replica needs of its host is a timer that never fires.
  const host = { timers: { after: () => ({ cancel: () => undefined }) } } as unknown as Host;
  const open = (): { store: InstanceType<typeof Store>; replica: InstanceType<typeof Replica> } => {
    const store = new Store({ ttlMin: 1, nowUs: () => 0 });
    return { store, replica: new Replica(host, store, replicaOptions(), () => undefined) };
  };
  const before = open();
  for (let index = 1; index <= 7; index++) {
    const command: Command = make("Command", { put: make("PutRequest", { key: `k${index}` }) });
    await before.replica.apply({ index, term: 1, data: encode("Command", command), checksum: 0 });
  }
  const after = open();
  await after.replica.restore(await before.replica.snapshot());
  const { revision } = after.store.mvcc;
  const isSame = revision === before.store.mvcc.revision;
  return judged(isSame ? null : "replicas-agree", `after entry 7 the store is at revision ${revision}`);
}

/** PUB-14: the newest change is a deletion, the store is compacted there, and the member boots. */
async function witnessPub14(root: string): Promise<Verdict> {
  const [before, after] = [await openMember(root), await openMember(root)];
  before.put("a");
  before.delete("a");
  before.compact(3);
  after.restoreFrom(before);
  const revision = after.put("b").header?.revision ?? 0;
  return judged(revision === 4 ? null : "revision-given-twice", `the change after revision 3 got revision ${revision}`);
}

/** PUB-15: a member with a watcher takes a snapshot of the leader. */
async function witnessPub15(root: string): Promise<Verdict> {
  const [leader, member] = [await openMember(root), await openMember(root)];
  const watch = member.watch(1);
  for (const each of [leader, member]) for (const key of ["a", "b"]) each.put(key);
  watch.settle();
  leader.put("c");
  member.restoreFrom(leader);
  watch.settle();
  const seen = watch.revisions().join(" ");
  return judged(seen === "2 3 4" ? null : "ordered", `the watch was sent revisions ${seen}`);
}

/** PUB-16: a watcher with much to catch up asks for its progress. */
async function witnessPub16(root: string): Promise<Verdict> {
  const member = await openMember(root);
  for (const key of ["a", "b", "c", "d", "e"]) member.put(key);
  const watch = member.watch(1, 2);
  watch.askForProgress();
  const told = watch.responses.find(({ watch_id }) => watch_id === -1)?.header?.revision ?? 0;
  const seen = watch.revisions().at(-1) ?? 0;
  return judged(told <= seen ? null : "bookmarkable", `told of revision ${told}, the watch had been sent ${seen}`);
}

/** PUB-17: the store is compacted at a deletion, and a watch begins there. */
async function witnessPub17(root: string): Promise<Verdict> {
  const member = await openMember(root);
  member.put("a");
  member.delete("a");
  member.put("b");
  member.compact(3);
  const seen = member.watch(3).revisions().join(" ");
  return judged(seen === "3 4" ? null : "reliable", `a watch from revision 3 on was sent revisions ${seen}`);
}

/** PUB-18: a lock is held, and the lease of the next in the queue ends before the holder gives it back. */
async function witnessPub18(root: string): Promise<Verdict> {
  const { handler, make } = await openHandler(root);
  const grant = (ID: string): Promise<unknown> =>
    handler.handle("lease/grant", make("LeaseGrantRequest", { ID, TTL: 60 }));
  const lock = (lease: string): Promise<string> =>
    handler.handle("lock/lock", make("LockRequest", { name: "l", lease })).then(
      ({ key }) => key,
      () => "refused",
    );
  for (const id of ["7", "8"]) await grant(id);
  const key = await lock("7");
  const waiting = lock("8");
  const place = make("RangeRequest", { key: "l/8" });
  for (let turn = 0; turn < 1_000; turn++) if ((await handler.handle("kv/range", place)).count > 0) break;
  await handler.handle("lease/revoke", make("LeaseRevokeRequest", { ID: "8" }));
  await handler.handle("lock/unlock", make("UnlockRequest", { key }));
  const answer = await waiting;
  return judged(answer === "refused" ? null : "lock", `the client whose lease had ended was told: ${answer}`);
}

/** PUB-19: a member leads, another one leads and renews the lease, and the first one leads again. */
async function witnessPub19(root: string): Promise<Verdict> {
  const { Replica } = await load<typeof import("../../../systems/etcd/replica.ts")>(root, "systems/etcd/replica.ts");
  const { Store } = await load<typeof import("../../../systems/etcd/store.ts")>(root, "systems/etcd/store.ts");
  let nowUs = 0;
  const store = new Store({ ttlMin: 1, nowUs: () => nowUs });
  const timers = { after: (_us: number, wake: () => void) => wake() };
  const host = { clock: { monotonicUs: () => nowUs }, timers, observe: () => undefined } as unknown as Host;
  const replica = new Replica(host, store, replicaOptions(), () => undefined);
  const node = { isLeader: true, term: 1, read: (done: (isConfirmed: boolean) => void) => done(true) };
  replica.join(node as unknown as Parameters<typeof replica.join>[0]);
  await replica.followLead();
  store.lessor.grant("7", 2, nowUs);
  for (const [isLeader, term] of [
    [false, 2],
    [true, 3],
  ] as const) {
    nowUs += 1_500_000;
    Object.assign(node, { isLeader, term });
    await replica.followLead();
  }
  const ended = store.lessor.expired(nowUs).length > 0;
  return judged(ended ? "lease" : null, `in term 3 the lease ${ended ? "ends" : "has its whole time again"}`);
}

/** ETCD-1: the log is told what a lease has left, the lease is renewed, and another member goes by the log. */
async function witnessEtcd1(root: string): Promise<Verdict> {
  const { handler, make, store, group } = await openHandler(root);
  store.lessor.promote(0, 0);
  await handler.handle("lease/grant", make("LeaseGrantRequest", { ID: "7", TTL: 9 }));
  const [checkpoint] = store.lessor.dueCheckpoints(0, 0);
  const told = { checkpoints: [{ ID: "7", remaining_TTL: 1, nonce: "0" }] };
  expectStep(checkpoint?.ID === "7", "the checkpoint of the lease");
  await group.propose("lease_checkpoint", make("Command", { lease_checkpoint: told }));
  await handler.handle("lease/keepalive", make("LeaseKeepAliveRequest", { ID: "7" }));
  store.lessor.promote(0, 0);
  const left = store.lessor.remaining("7", 0);
  return judged(left === 9 ? null : "lease", `the next leader gives the lease ${left} of its 9 seconds`);
}

/** ETCD-2: two commands are proposed at one place of the log, in different terms. */
async function witnessEtcd2(root: string): Promise<Verdict> {
  const { make } = await load<typeof import("../../../systems/etcd/messages.ts")>(root, "systems/etcd/messages.ts");
  const node = { isLeader: true, term: 3, propose: () => 5 };
  const replica = await openReplica(root, node);
  const put = make("Command", { put: make("PutRequest", { key: "a" }) });
  const first = replica.propose("put", put).then(
    () => "done",
    ({ reason }: { readonly reason: string }) => reason,
  );
  node.term = 5;
  void replica.propose("put", put);
  const answer = await first;
  // Another member may have the first command in its log, and lead yet.
  return judged(answer === "timeout" ? null : "refused-and-done", `the client of the first command is told: ${answer}`);
}

/** ETCD-34: a lease has expired by the clock of a leader that no quorum confirms any more. */
async function witnessDeposedVerdict(root: string): Promise<Verdict> {
  const { handler, make, store, group } = await openHandler(root);
  store.lessor.promote(0, 0);
  store.lessor.grant("7", 1, -2_000_000);
  group.confirmLead = () => Promise.reject(new Error("no quorum"));
  const answer = await handler.handle("lease/keepalive", make("LeaseKeepAliveRequest", { ID: "7" })).catch(() => null);
  return judged(answer === null ? null : "lease", `the client is told ${answer === null ? "to ask again" : "TTL 0"}`);
}

/** ETCD-35: the store is compacted while a watch's connection is full. */
async function witnessBlockedWatch(root: string): Promise<Verdict> {
  const { WatchStream } = await load<typeof import("../../../systems/etcd/watch.ts")>(root, "systems/etcd/watch.ts");
  const member = await openMember(root);
  let isCanceled = false;
  const stream = new WatchStream(member.store.mvcc, { responseBytesMax: 999, eventsPerTurn: 9 }, ({ canceled }) => {
    isCanceled ||= canceled;
    return false;
  });
  const create_request = make("WatchCreateRequest", { key: "a" });
  runNow(member.engine, stream.request(make("WatchRequest", { create_request })));
  for (const key of ["a", "a", "a"]) member.put(key);
  member.compact(4);
  runNow(member.engine, stream.resume());
  return judged(isCanceled ? null : "reliable", `the watch ${isCanceled ? "is cancelled" : "skips revisions 2 and 3"}`);
}

export const CASES: { readonly [id: string]: Case } = {
  "PUB-13": { witness: witnessPub13, breaks: ["replicas-agree"] },
  "PUB-14": { witness: witnessPub14, breaks: ["revision-given-twice"] },
  "PUB-15": { witness: witnessPub15, breaks: ["ordered"] },
  "PUB-16": { witness: witnessPub16, breaks: ["bookmarkable"] },
  "PUB-17": { witness: witnessPub17, breaks: ["reliable"] },
  "PUB-18": { witness: witnessPub18, breaks: ["lock"] },
  "PUB-19": { witness: witnessPub19, breaks: ["lease"] },
  "ETCD-1": { witness: witnessEtcd1, breaks: ["lease"] },
  "ETCD-2": { witness: witnessEtcd2, breaks: ["refused-and-done"] },
  ...ETCD_PLANTED_CASES,
  ...ETCD_OPERATIONS_CASES,
  ...ETCD_BLIND_CASES,
  "ETCD-34": { witness: witnessDeposedVerdict, breaks: ["lease"] },
  "ETCD-35": { witness: witnessBlockedWatch, breaks: ["reliable"] },
};
