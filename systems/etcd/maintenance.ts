/**
 * The maintenance requests that a member serves from its own store, without consensus. Each is a single store
 * operation, so it sees a consistent state. With an on-disk store, a long one returns a promise and continues
 * concurrently with later operations.
 */
import { crc32 } from "../kit/checksum.ts";
import { Chunks } from "../raft/chunks.ts";
import { chunksOfPages } from "./checkpoint.ts";
import { callEngine, eagerEngineOf, readView, type Work } from "./engine.ts";
import type { Group } from "./handler.ts";
import { headerAt, type Message } from "./messages.ts";
import type { Store } from "./store.ts";

type Slow<T> = Work<T | Promise<T>>;

/**
 * The etcd version that this server reports, by which clients select features. Kubernetes relies on progress requests
 * from 3.5.13 on (see watch.ts), the Go client 3.6 may require 3.5, and kubeadm requires 3.5.24. With 3.6, clients
 * would expect fields that this store lacks.
 */
const VERSION = "3.5.24";

export function* statusOf(store: Store, group: Group): Work<Message<"StatusResponse">> {
  const size = yield* callEngine("size");
  const { memberId, leaderId, term, index, applied } = group.status();
  const alarms = store.alarms.raised.map(({ memberID, alarm }) => `memberID:${memberID} alarm:${alarm} `);
  return {
    header: headerOf(store),
    version: VERSION,
    dbSize: size,
    dbSizeInUse: size,
    leader: leaderId,
    raftTerm: term,
    raftIndex: index,
    raftAppliedIndex: applied,
    errors: leaderId === "0" ? ["etcdserver: no leader", ...alarms] : alarms,
    isLearner: group.configuration().learners.includes(Number(memberId)),
  };
}

/**
 * Hashes the history of the keys up to a revision, where 0 means the newest. Throws EtcdError for a compacted or future
 * revision.
 */
export function* hashOfKeys(store: Store, revision: number): Slow<Message<"HashKVResponse">> {
  const engine = yield* eagerEngineOf();
  if (engine !== null) {
    const rest = { header: headerOf(store), compact_revision: store.mvcc.compacted };
    return store.mvcc.hashOfView(revision, engine).then((hash) => ({ ...rest, hash }));
  }
  return { header: headerOf(store), hash: yield* store.mvcc.hash(revision), compact_revision: store.mvcc.compacted };
}

/** Hashes everything in the engine, including leases and alarms. */
export function* hashOfEngine(store: Store): Slow<Message<"HashResponse">> {
  const header = headerOf(store);
  const engine = yield* eagerEngineOf();
  if (engine === null) return { header, hash: new Chunks(yield* callEngine("checkpoint")).checksum() };
  return readView(engine.view(), async (view) => {
    let hash = 0;
    for await (const chunk of chunksOfPages(view.pages())) hash = crc32(chunk, hash);
    return { header, hash };
  });
}

/** Rebuilds the engine's storage from its live records, to free unused space. */
export function* defragment(store: Store): Slow<Message<"DefragmentResponse">> {
  const engine = yield* eagerEngineOf();
  if (engine !== null) return engine.defragment().then(() => ({ header: headerOf(store) }));
  yield* callEngine("restore", yield* callEngine("checkpoint"));
  return { header: headerOf(store) };
}

function headerOf({ mvcc }: Store): Message<"ResponseHeader"> {
  return headerAt(mvcc.revision);
}
