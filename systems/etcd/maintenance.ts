/**
 * What a member reports of its own store, and does to it, without the group. Each is one work, so it sees one state. On a
 * store on disk, a long one ends with a promise, and goes on next to later works.
 */
import { crc32 } from "../kit/checksum.ts";
import { Chunks } from "../raft/chunks.ts";
import { chunksOfPages } from "./checkpoint.ts";
import { ask, askEager, readView, type Work } from "./engine.ts";
import type { Group } from "./handler.ts";
import { headerAt, type Message } from "./messages.ts";
import type { Store } from "./store.ts";

type Slow<T> = Work<T | Promise<T>>;

/**
 * Clients choose features by it. Kubernetes relies on progress requests from 3.5.13 on (see watch.ts), the Go client 3.6
 * may demand 3.5, and kubeadm demands 3.5.24. With 3.6 they would expect fields that this store lacks.
 */
const VERSION = "3.5.24";

export function* statusOf(store: Store, group: Group): Work<Message<"StatusResponse">> {
  const size = yield* ask("size");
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

/** Of the keys, up to a revision. Throws EtcdError for one that cannot be read. */
export function* hashOfKeys(store: Store, revision: number): Slow<Message<"HashKVResponse">> {
  const engine = yield* askEager();
  if (engine !== null) {
    const rest = { header: headerOf(store), compact_revision: store.mvcc.compacted };
    return store.mvcc.hashOfView(revision, engine).then((hash) => ({ ...rest, hash }));
  }
  return { header: headerOf(store), hash: yield* store.mvcc.hash(revision), compact_revision: store.mvcc.compacted };
}

/** Of everything in the engine, leases and alarms too. */
export function* hashOfEngine(store: Store): Slow<Message<"HashResponse">> {
  const header = headerOf(store);
  const engine = yield* askEager();
  if (engine === null) return { header, hash: new Chunks(yield* ask("checkpoint")).checksum() };
  return readView(engine.view(), async (view) => {
    let hash = 0;
    for await (const chunk of chunksOfPages(view.pages())) hash = crc32(chunk, hash);
    return { header, hash };
  });
}

/** Builds the engine again from its live records. */
export function* defragment(store: Store): Slow<Message<"DefragmentResponse">> {
  const engine = yield* askEager();
  if (engine !== null) return engine.defragment().then(() => ({ header: headerOf(store) }));
  yield* ask("restore", yield* ask("checkpoint"));
  return { header: headerOf(store) };
}

function headerOf({ mvcc }: Store): Message<"ResponseHeader"> {
  return headerAt(mvcc.revision);
}
