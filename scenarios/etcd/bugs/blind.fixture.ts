/** The witnesses of the bugs of families/etcd-blind.ts, by id. */
import type { Host } from "../../../sim/host.ts";
import type { EtcdClient } from "../../../systems/etcd/client.ts";
import { runNow } from "../../../systems/etcd/engine.ts";
import { make, type Message } from "../../../systems/etcd/messages.ts";
import { configurationOf } from "../../../systems/raft/configuration.ts";
import { judged, openClient } from "./planted.fixture.ts";
import { openMember, openReplica } from "./store.fixture.ts";
import { type Case, load, type Verdict } from "../../witness.fixture.ts";

const ALL = { key: "\0", range_end: "\0" };

/** ETCD-24: the leader has appended a removal that nobody else has. */
async function witnessUncommittedChange(root: string): Promise<Verdict> {
  const node = { configuration: configurationOf([1, 2]), appliedConfiguration: configurationOf([1, 2, 3]) };
  const { voters } = (await openReplica(root, node)).configuration();
  return judged("members", voters.length === 3, `clients are told of the voters ${voters}`);
}

/** ETCD-25: a snapshot holds a lease with a checkpoint. */
async function witnessRestoredTtl(root: string): Promise<Verdict> {
  const [before, after] = [await openMember(root), await openMember(root)];
  before.apply({ lease_grant: { ID: "7", TTL: 9 } });
  before.apply({ lease_checkpoint: { checkpoints: [{ ID: "7", remaining_TTL: 3, nonce: "0" }] } });
  after.restoreFrom(before);
  const ttl = after.store.lessor.find("7")?.ttl;
  return judged("lease", ttl === 9, `a lease of 9 s is renewed for ${ttl} s`);
}

/** ETCD-26: two changes of a key are sent together. */
async function witnessPreviousValues(root: string): Promise<Verdict> {
  const { WatchStream } = await load<typeof import("../../../systems/etcd/watch.ts")>(root, "systems/etcd/watch.ts");
  const member = await openMember(root);
  for (const key of ["a", "a", "a"]) member.put(key);
  const sent: Message<"WatchResponse">[] = [];
  const stream = new WatchStream(
    member.store.mvcc,
    { responseBytesMax: 999, eventsPerTurn: 9 },
    (one) => sent.push(one) > 0,
  );
  const create_request = make("WatchCreateRequest", { key: "a", start_revision: 3, prev_kv: true });
  runNow(member.engine, stream.request(make("WatchRequest", { create_request })));
  const previous = sent.flatMap(({ events }) => events.map(({ prev_kv }) => prev_kv?.mod_revision)).join(" ");
  return judged("previous value", previous === "2 3", `the previous values are those of revisions ${previous}`);
}

/** ETCD-27: a compaction removes nothing, and the member boots from a snapshot. */
async function witnessEmptyCompaction(root: string): Promise<Verdict> {
  const [before, after] = [await openMember(root), await openMember(root)];
  before.put("a");
  before.compact(2);
  after.restoreFrom(before);
  const { compacted } = after.store.mvcc;
  return judged("replicas-agree", compacted === 2, `after the boot it is compacted at ${compacted}`);
}

/** ETCD-28: the second key of a range fails the comparison. */
async function witnessComparedRange(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  for (const key of ["a", "b"]) await ask("kv/put", { key });
  const compare = [make("Compare", { ...ALL, target: "MOD", result: "LESS", mod_revision: 3 })];
  const { succeeded } = await ask("kv/txn", { compare });
  return judged("compare", !succeeded, `the comparison is ${succeeded}`);
}

/** ETCD-29: a member misses a revocation, and is sent a snapshot. */
async function witnessSurvivingLease(root: string): Promise<Verdict> {
  const [leader, member] = [await openMember(root), await openMember(root)];
  for (const each of [leader, member]) each.apply({ lease_grant: { ID: "7", TTL: 9 } });
  leader.apply({ lease_revoke: { ID: "7" } });
  member.restoreFrom(leader);
  const { length } = member.store.lessor.list();
  return judged("replicas-agree", length === 0, `the member has ${length} leases`);
}

/** ETCD-30: only the last of three keys passes the filter. */
async function witnessFilteredLimit(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  for (const key of ["c", "a", "b"]) await ask("kv/put", { key });
  const { kvs } = await ask("kv/range", { ...ALL, limit: 1, max_mod_revision: 2 });
  return judged("filter", kvs.length === 1, `${kvs.length} keys are shown`);
}

/** ETCD-31: a resignation is repeated after the next campaign with the same lease. */
async function witnessLateResignation(root: string): Promise<Verdict> {
  const { ask } = await openClient(root);
  await ask("lease/grant", { ID: "7", TTL: 9 });
  const { leader } = await ask("election/campaign", { name: "n", lease: "7" });
  await ask("election/resign", { leader });
  await ask("election/campaign", { name: "n", lease: "7" });
  await ask("election/resign", { leader });
  const { count } = await ask("kv/range", ALL);
  return judged("election", count === 1, `${count} take part in the election`);
}

/** ETCD-32: a follower forwards a command in each of two boots within one term. */
async function witnessRepeatedContext(root: string): Promise<Verdict> {
  const contexts = new Set<number>();
  const node = { id: 2, term: 1, leader: 1, forward: (_data: Uint8Array, context: number) => contexts.add(context) };
  for (const incarnation of [1, 2])
    void (await openReplica(root, node, incarnation)).submit("put", make("Command", { put: make("PutRequest") }));
  return judged("foreign-answer", contexts.size === 2, `two commands have ${contexts.size} numbers`);
}

/** ETCD-33: the first connection breaks after the first of two fragments. */
async function witnessKeptFragment(root: string): Promise<Verdict> {
  const { follow } = await load<typeof import("../../../systems/etcd/client-tasks.ts")>(
    root,
    "systems/etcd/client-tasks.ts",
  );
  const part = (key: string): Message<"WatchResponse"> =>
    make("WatchResponse", {
      events: [make("Event", { kv: make("KeyValue", { key, mod_revision: 2 }) })],
      fragment: key === "a",
    });
  const connections = [["a"], ["a", "b"]];
  const watch: EtcdClient["watch"] = async (_create, onResponse) => {
    for (const key of connections.shift() ?? []) onResponse(part(key));
    return null;
  };
  let seen = "";
  const host = { timers: { sleep: async () => undefined } } as unknown as Host;
  await follow(
    host,
    { watch, call: async () => ({ kind: "unknown" }) },
    {
      create: { start_revision: 2 },
      onEvents: (events) => {
        seen = events.map(({ kv }) => kv?.key).join(" ");
      },
      lookEveryUs: 1,
      isWanted: () => seen === "",
    },
  );
  return judged("unique", seen === "a b", `the client is handed ${seen}`);
}

export const ETCD_BLIND_CASES: { readonly [id: string]: Case } = {
  "ETCD-24": { witness: witnessUncommittedChange, breaks: ["members"] },
  "ETCD-25": { witness: witnessRestoredTtl, breaks: ["lease"] },
  "ETCD-26": { witness: witnessPreviousValues, breaks: ["previous value"] },
  "ETCD-27": { witness: witnessEmptyCompaction, breaks: ["replicas-agree"] },
  "ETCD-28": { witness: witnessComparedRange, breaks: ["compare"] },
  "ETCD-29": { witness: witnessSurvivingLease, breaks: ["replicas-agree"] },
  "ETCD-30": { witness: witnessFilteredLimit, breaks: ["filter"] },
  "ETCD-31": { witness: witnessLateResignation, breaks: ["election"] },
  "ETCD-32": { witness: witnessRepeatedContext, breaks: ["foreign-answer"] },
  "ETCD-33": { witness: witnessKeptFragment, breaks: ["unique"] },
};
