/**
 * The methods that return a stream of responses to one request. Watches, which also take a stream of requests, are in
 * watch.ts.
 */
import { blocksOf } from "../raft/chunks.ts";
import { openBackup } from "./backup.ts";
import { bytesOfArray } from "./bytes.ts";
import { leaderAfter } from "./concurrency.ts";
import { asWork } from "./engine.ts";
import type { Group } from "./handler.ts";
import { make, type Message } from "./messages.ts";
import type { Store } from "./store.ts";

export const STREAMS = {
  "maintenance/snapshot": ["SnapshotRequest", "SnapshotResponse"],
  "election/observe": ["LeaderRequest", "LeaderResponse"],
} as const;

export type StreamMethod = keyof typeof STREAMS;
export type StreamRequest<M extends StreamMethod> = Message<(typeof STREAMS)[M][0]>;
export type StreamResponse<M extends StreamMethod> = Message<(typeof STREAMS)[M][1]>;

export type Sink<T> = {
  /** Sends a response, and resolves when the next one may be sent. */
  send(response: T): Promise<void>;
  isOpen(): boolean;
};

type Source = { readonly store: Store; readonly group: Group };

/** Size of the snapshot data in each response, as in etcd. */
const BLOB_BYTES = 32_768;

export function isStreamMethod(name: string): name is StreamMethod {
  return Object.hasOwn(STREAMS, name);
}

/**
 * The implementations of the streaming methods. Each starts with a linearizable read, and rejects with EtcdError if
 * that fails.
 */
export const STREAMERS: {
  readonly [M in StreamMethod]: (
    source: Source,
    request: StreamRequest<M>,
    sink: Sink<StreamResponse<M>>,
  ) => Promise<void>;
} = {
  "maintenance/snapshot": async ({ store, group }, _request, sink) => {
    await group.confirm();
    const { revision, read, close } = await group.read(openBackup(store));
    const header = make("ResponseHeader", { revision });
    try {
      let remaining = 0;
      for await (const part of read()) {
        if (!sink.isOpen()) return;
        remaining += part.length;
      }
      for await (const blob of blocksOf(read(), BLOB_BYTES)) {
        if (!sink.isOpen()) return;
        remaining -= blob.length;
        await sink.send({ header, remaining_bytes: remaining, blob: bytesOfArray(blob) });
      }
    } finally {
      close();
    }
  },

  // Sends every new leader and every proclamation in order, except those that were compacted before they could be read.
  "election/observe": async ({ store, group }, { name }, sink) => {
    await group.confirm();
    let revision = await group.read(asWork(() => store.mvcc.revision - 1));
    let sent = 0;
    while (sink.isOpen()) {
      const changed = group.changed();
      const leader = await group.read(leaderAfter(store.mvcc, name, revision));
      revision = leader?.header?.revision ?? revision;
      if (leader === null) await changed;
      else if (leader.kv !== null && leader.kv.mod_revision !== sent) {
        sent = leader.kv.mod_revision;
        await sink.send(leader);
      }
    }
  },
};
