/** The store of one member of any root, with a watch: the set-up of the etcd store's directed cases. */
import type { Host } from "../../../sim/host.ts";
import type { InstantEngine } from "../../../systems/storage/engine.ts";
import type { Group, Handler } from "../../../systems/etcd/handler.ts";
import type { Command, make, Message } from "../../../systems/etcd/messages.ts";
import type { Replica } from "../../../systems/etcd/replica.ts";
import type { Answer, Store } from "../../../systems/etcd/store.ts";
import { instantQueue } from "../../../systems/etcd/work-queue.ts";
import type { RaftNode } from "../../../systems/raft/node.ts";
import { load } from "../../witness.fixture.ts";

export type LoadedMember = {
  readonly store: Store;
  apply(command: Partial<Command>): Answer;
  put(key: string): Answer;
  delete(key: string): Answer;
  compact(revision: number): Answer;
  /** What a watch of everything is sent, as it comes; `settle` sends more. */
  watch(startRevision: number, eventsPerTurn?: number): Watching;
  /** Takes over all records of another member. */
  restoreFrom(other: LoadedMember): void;
  readonly engine: InstantEngine;
};

export type Watching = {
  readonly responses: readonly Message<"WatchResponse">[];
  settle(): void;
  askForProgress(): void;
  /** Of all events so far. */
  revisions(): readonly number[];
};

export async function openMember(root: string): Promise<LoadedMember> {
  const folder = "systems/etcd";
  const { Store: LoadedStore } = await load<typeof import("../../../systems/etcd/store.ts")>(
    root,
    `${folder}/store.ts`,
  );
  const { runNow } = await load<typeof import("../../../systems/etcd/engine.ts")>(root, `${folder}/engine.ts`);
  const { MemoryEngine } = await load<typeof import("../../../systems/etcd/memory-engine.ts")>(
    root,
    `${folder}/memory-engine.ts`,
  );
  const { WatchStream } = await load<typeof import("../../../systems/etcd/watch.ts")>(root, `${folder}/watch.ts`);
  const { make } = await load<typeof import("../../../systems/etcd/messages.ts")>(root, `${folder}/messages.ts`);
  const engine = new MemoryEngine();
  const store = new LoadedStore({ ttlMin: 1, nowUs: () => 0 });
  const apply: LoadedMember["apply"] = (command) => runNow(engine, store.apply(make("Command", command)));
  return {
    store,
    engine,
    apply,
    put: (key) => apply({ put: make("PutRequest", { key }) }),
    delete: (key) => apply({ delete_range: make("DeleteRangeRequest", { key }) }),
    compact: (revision) => apply({ compaction: make("CompactionRequest", { revision }) }),
    restoreFrom: (other) => {
      engine.restore(other.engine.checkpoint());
      runNow(engine, store.restore());
    },
    watch: (start_revision, eventsPerTurn = 1_000) => {
      const responses: Message<"WatchResponse">[] = [];
      const options = { responseBytesMax: 1_000_000, eventsPerTurn };
      const stream = new WatchStream(store.mvcc, options, (response) => responses.push(response) > 0);
      const ask = (request: Partial<Message<"WatchRequest">>): void =>
        runNow(engine, stream.request(make("WatchRequest", request)));
      ask({ create_request: make("WatchCreateRequest", { key: "\0", range_end: "\0", start_revision }) });
      return {
        responses,
        settle: () => runNow(engine, stream.settle()),
        askForProgress: () => ask({ progress_request: {} }),
        revisions: () => responses.flatMap(({ events }) => events).map(({ kv }) => kv?.mod_revision ?? 0),
      };
    },
  };
}

/** A member that is a group of its own, asked as clients ask. */
export async function openHandler(root: string): Promise<{
  readonly handler: Handler;
  readonly store: Store;
  readonly group: Group;
  readonly make: typeof make;
}> {
  const folder = "systems/etcd";
  const { Store: LoadedStore } = await load<typeof import("../../../systems/etcd/store.ts")>(
    root,
    `${folder}/store.ts`,
  );
  const { Handler: LoadedHandler } = await load<typeof import("../../../systems/etcd/handler.ts")>(
    root,
    `${folder}/handler.ts`,
  );
  const { LocalGroup } = await load<typeof import("../../../systems/etcd/local-group.fixture.ts")>(
    root,
    `${folder}/local-group.fixture.ts`,
  );
  const { MemoryEngine, pausing } = await load<typeof import("../../../systems/etcd/memory-engine.ts")>(
    root,
    `${folder}/memory-engine.ts`,
  );
  const messages = await load<typeof import("../../../systems/etcd/messages.ts")>(root, `${folder}/messages.ts`);
  const nowUs = (): number => 0;
  const store = new LoadedStore({ ttlMin: 1, nowUs });
  const engine = pausing(new MemoryEngine(), () => Promise.resolve());
  const group = new LocalGroup(store, engine, function* () {});
  const limits = {
    requestBytesMax: 1_000_000,
    operationsMax: 128,
    quotaBytes: 1_000_000,
    hosts: [],
    nowUs,
    newLeaseId: () => "1",
  };
  return { handler: new LoadedHandler(store, group, limits), store, group, make: messages.make };
}

/** A replica whose Raft node is played by the script. */
export async function openReplica(root: string, node: Partial<RaftNode>, incarnation: number = 1): Promise<Replica> {
  const loaded = await load<typeof import("../../../systems/etcd/replica.ts")>(root, "systems/etcd/replica.ts");
  const { store, engine } = await openMember(root);
  const timers = { after: (_us: number, wake: () => void) => wake() };
  const host = {
    clock: { monotonicUs: () => 0 },
    timers,
    boot: { incarnation },
    observe: () => undefined,
  } as unknown as Host;
  const options = { clusterId: "1", hasForwarding: true, requestTimeoutUs: 1, pendingMax: 9, leaseExtraUs: 0 };
  const replica = new loaded.Replica(host, store, { ...options, queue: instantQueue(engine) }, () => undefined);
  replica.join(node as RaftNode);
  return replica;
}
