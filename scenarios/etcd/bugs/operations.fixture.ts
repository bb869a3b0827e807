/** The witnesses of bugs that were planted in what keeps a group of the etcd store running, by id. */
import { asWork, callEngine, runNow, type EagerEngine } from "../../../systems/etcd/engine.ts";
import { hashOfKeys } from "../../../systems/etcd/maintenance.ts";
import { MemoryEngine, pausing } from "../../../systems/etcd/memory-engine.ts";
import type { Message } from "../../../systems/etcd/messages.ts";
import { Chunks } from "../../../systems/raft/chunks.ts";
import { judged } from "./planted.fixture.ts";
import { openHandler, openMember } from "./store.fixture.ts";
import { type Case, expectStep, load, type Verdict } from "../../witness.fixture.ts";

function fateOf(answer: Promise<unknown>): Promise<string> {
  return answer.then(
    () => "done",
    () => "refused",
  );
}

/** ETCD-13: a forwarded command arrives twice. */
async function witnessForward(root: string): Promise<Verdict> {
  const { Proposals } = await load<typeof import("../../../systems/raft/proposals.ts")>(
    root,
    "systems/raft/proposals.ts",
  );
  const proposals = new Proposals(100);
  const message = { kind: "forward", from: 2, to: 1, term: 1, context: 5, data: new Uint8Array(1) } as const;
  proposals.take(message);
  const isTaken = proposals.isTaken(message);
  return judged("once", isTaken, `the copy counts as ${isTaken ? "known" : "new"}`);
}

/** ETCD-14: a command that fills the bound is committed. */
async function witnessUncommitted(root: string): Promise<Verdict> {
  const { Proposals } = await load<typeof import("../../../systems/raft/proposals.ts")>(
    root,
    "systems/raft/proposals.ts",
  );
  const proposals = new Proposals(100);
  const entry = { index: 1, term: 1, data: new Uint8Array(100), checksum: 0 };
  expectStep(proposals.admit(entry, 0) && !proposals.admit({ ...entry, index: 2 }, 0), "the bound");
  const isAdmitted = proposals.admit({ ...entry, index: 2 }, 1);
  return judged("live", isAdmitted, `the next one is ${isAdmitted ? "admitted" : "refused"}`);
}

/** ETCD-15: entry 1 is damaged, entries 2 and 3 are intact. */
async function witnessRepair(root: string): Promise<Verdict> {
  const { complete } = await load<typeof import("../../../systems/raft/salvage.ts")>(root, "systems/raft/salvage.ts");
  const entries = [2, 3].map((index) => ({ index, term: 1, data: new Uint8Array(0), checksum: 0 }));
  const place = { segment: 1, number: 3, syncedBytes: 1_024, isCheckpoint: false, baseIndex: 0, baseTerm: 0 };
  const batches = [{ ...place, term: 1, vote: 0, commit: 0, lastIndexBefore: 1, entries }];
  const snapshot = { index: 2, term: 1, data: new Chunks([]), checksum: 0 };
  const { length } = complete({ indexMin: 2, batches, segment: 1 }, { snapshot, term: 1 }).entries;
  return judged("durable", length === 1, `${length} entries follow the snapshot`);
}

/** ETCD-16: a work is handed in while another waits for the engine. */
async function witnessTurns(root: string): Promise<Verdict> {
  const { eagerQueue } = await load<typeof import("../../../systems/etcd/eager-queue.ts")>(
    root,
    "systems/etcd/eager-queue.ts",
  );
  const engine = new MemoryEngine();
  const queue = eagerQueue(pausing(engine, () => Promise.resolve()) as unknown as EagerEngine);
  void queue.run(callEngine("write", [{ key: "a", value: new Uint8Array(0) }]));
  const size = await queue.run(asWork(() => engine.size()));
  return judged("atomic", size === 1, `the second work finds ${size} bytes`);
}

/** ETCD-17: two boots of a host claim one member. */
async function witnessClaim(root: string): Promise<Verdict> {
  const { group, make } = await openHandler(root);
  const claim = (boot: number): Promise<string> =>
    fateOf(
      group.propose("member", make("Command", { member: make("MemberRecord", { ID: "6", isLearner: true, boot }) })),
    );
  await claim(1);
  const fate = await claim(2);
  return judged("identity", fate === "refused", `the second claim is ${fate}`);
}

/** ETCD-18: a member installs a snapshot under an alarm. */
async function witnessAlarm(root: string): Promise<Verdict> {
  const [before, after] = [await openMember(root), await openMember(root)];
  before.apply({ alarm: { action: "ACTIVATE", memberID: "1", alarm: "NOSPACE" } });
  after.restoreFrom(before);
  const { length } = after.store.alarms.raised;
  return judged("replicas-agree", length === 1, `it knows of ${length} alarms`);
}

/** ETCD-19: a put is repeated after its session has ended. */
async function witnessSession(root: string): Promise<Verdict> {
  const { handler, make } = await openHandler(root);
  const put = (): Promise<string> =>
    fateOf(handler.handle("kv/put", make("PutRequest", { key: "a" }), { lease: "7", sequence: 1 }));
  await handler.handle("lease/grant", { ID: "7", TTL: 9 });
  await put();
  await handler.handle("lease/revoke", { ID: "7" });
  const fate = await put();
  return judged("once", fate === "refused", `the repetition is ${fate}`);
}

/** ETCD-20: an observer is two proclamations behind. */
async function witnessObserve(root: string): Promise<Verdict> {
  const { leaderAfter } = await load<typeof import("../../../systems/etcd/concurrency.ts")>(
    root,
    "systems/etcd/concurrency.ts",
  );
  const member = await openMember(root);
  for (let i = 0; i < 2; i++) member.put("e/7");
  const revision = runNow(member.engine, leaderAfter(member.store.mvcc, "e", 1))?.kv?.mod_revision;
  return judged("election", revision === 2, `it is sent that of revision ${revision} first`);
}

/** ETCD-21: a member that is cut off is asked for a backup. */
async function witnessBackup(root: string): Promise<Verdict> {
  const { handler, group } = await openHandler(root);
  group.confirm = () => Promise.reject(new Error("cut off"));
  const fate = await fateOf(
    handler.stream("maintenance/snapshot", {}, { send: async () => undefined, isOpen: () => true }),
  );
  return judged("fresh", fate === "refused", `the backup is ${fate}`);
}

/** ETCD-22: the last byte of a snapshot comes in a chunk of its own. */
async function witnessCuts(root: string): Promise<Verdict> {
  const { takeImage, restoreImage } = await load<typeof import("../../../systems/etcd/backup.ts")>(
    root,
    "systems/etcd/backup.ts",
  );
  const [before, after] = [await openMember(root), await openMember(root)];
  before.put("a");
  const image = new Chunks(runNow(before.engine, takeImage()));
  runNow(after.engine, restoreImage(after.store, [...image.blocks(image.length - 1)]));
  const { revision } = after.store.mvcc;
  return judged("replicas-agree", revision === 2, `the store is restored at revision ${revision}`);
}

/** ETCD-23: a compaction overtakes the leader's hash. */
async function witnessHashes(root: string): Promise<Verdict> {
  const member = await openMember(root);
  for (let i = 0; i < 3; i++) member.put("a");
  const hash_check = runNow(member.engine, hashOfKeys(member.store, 0));
  member.compact(3);
  const { isDifferent } = member.apply({ hash_check }) as Message<"HashCheckResponse">;
  return judged("false-alarm", !isDifferent, `the member takes itself for ${isDifferent ? "corrupt" : "sound"}`);
}

export const ETCD_OPERATIONS_CASES: { readonly [id: string]: Case } = {
  "ETCD-13": { witness: witnessForward, breaks: ["once"] },
  "ETCD-14": { witness: witnessUncommitted, breaks: ["live"] },
  "ETCD-15": { witness: witnessRepair, breaks: ["durable"] },
  "ETCD-16": { witness: witnessTurns, breaks: ["atomic"] },
  "ETCD-17": { witness: witnessClaim, breaks: ["identity"] },
  "ETCD-18": { witness: witnessAlarm, breaks: ["replicas-agree"] },
  "ETCD-19": { witness: witnessSession, breaks: ["once"] },
  "ETCD-20": { witness: witnessObserve, breaks: ["election"] },
  "ETCD-21": { witness: witnessBackup, breaks: ["fresh"] },
  "ETCD-22": { witness: witnessCuts, breaks: ["replicas-agree"] },
  "ETCD-23": { witness: witnessHashes, breaks: ["false-alarm"] },
};
