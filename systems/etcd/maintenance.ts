/** What a member reports of its own store, and does to it, without the group. Each is one work, so it sees one state. */
import { Chunks } from "../raft/chunks.ts";
import { ask, type Work } from "./engine.ts";
import type { Group } from "./handler.ts";
import { headerAt, type Message } from "./messages.ts";
import type { Store } from "./store.ts";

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
export function* hashOfKeys(store: Store, revision: number): Work<Message<"HashKVResponse">> {
  return { header: headerOf(store), hash: yield* store.mvcc.hash(revision), compact_revision: store.mvcc.compacted };
}

/** Of everything in the engine, leases and alarms too. */
export function* hashOfEngine(store: Store): Work<Message<"HashResponse">> {
  return { header: headerOf(store), hash: new Chunks(yield* ask("checkpoint")).checksum() };
}

/** Builds the engine again from its live records. */
export function* defragment(store: Store): Work<Message<"DefragmentResponse">> {
  yield* ask("restore", yield* ask("checkpoint"));
  return { header: headerOf(store) };
}

function headerOf({ mvcc }: Store): Message<"ResponseHeader"> {
  return headerAt(mvcc.revision);
}
