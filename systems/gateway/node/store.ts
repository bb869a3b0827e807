/**
 * The gateway's requests to etcd. They go to one member, and to the next member after a failure. This file never
 * retries a request.
 */
import type { Etcd3, IKeyValue, IRangeRequest, IWatchResponse } from "etcd3";
import type { Settings } from "./options.ts";
import { decode, encode, HEAD, type Stored } from "./records.ts";

/** One change reported by the watch. `stored` is null for a deletion. */
export type Change = { readonly key: string; readonly revision: number; readonly stored: Stored | null };

/** A point in the history of one etcd cluster. */
export type Position = { readonly cluster: string; readonly revision: number };

export type Snapshot = {
  /** The revision of the last change of the configuration. */
  readonly head: number;
  /** The number of all records under the gateway's prefix, not only those that were read. */
  readonly count: number;
  readonly records: readonly Stored[];
};

export type WatchHandlers = {
  /** Called with new changes. All changes of one revision arrive in the same call. */
  onChanges(changes: readonly Change[]): void;
  onCompacted(): void;
  onBroken(error: Error): void;
};

export type Watch = {
  /**
   * Ends the watch. No handler is called afterwards. If `isSuspect` is true, later requests go to another etcd member.
   */
  close(isSuspect: boolean): void;
};

const PAGE_RECORDS = 500;
const RESPONSE_BYTES_MAX = 64 << 20;
/**
 * A policy that disables etcd3's automatic retries. A retried transaction would mistake its own first attempt for a
 * conflict.
 */
const ONCE = { execute: async (call: () => unknown) => call() } as never;

export class Store {
  readonly #Client: typeof Etcd3;
  readonly #settings: Settings;
  #client: Etcd3 | null = null;
  #turn: number;
  #isClosed = false;

  constructor(Client: typeof Etcd3, settings: Settings) {
    this.#Client = Client;
    this.#settings = settings;
    this.#turn = Math.floor(Math.random() * settings.etcd.length);
  }

  /** Returns etcd's cluster id and current revision, and in `head` the revision of the configuration's last change. */
  async head(): Promise<Position & { readonly head: number }> {
    const { header, kvs } = await this.#call((client) => client.kv.range(this.#rangeOf(HEAD), this.#deadline()));
    return { cluster: header.cluster_id, revision: Number(header.revision), head: Number(kvs[0]?.mod_revision ?? 0) };
  }

  /** Reads all configuration records at one revision, in pages. */
  async list(): Promise<Position & { readonly records: readonly Stored[] }> {
    const records: Stored[] = [];
    let request: IRangeRequest = { ...this.#rangeOf(""), limit: PAGE_RECORDS };
    for (;;) {
      const { header, kvs, more } = await this.#call((client) => client.kv.range(request, this.#deadline()));
      const revision = Number(request.revision ?? header.revision);
      records.push(...kvs.map((kv) => this.#decode(kv)).filter(({ key }) => key !== HEAD));
      if (!more) return { cluster: header.cluster_id, revision, records };
      request = { ...request, revision, key: Buffer.concat([kvs.at(-1)!.key, Buffer.of(0)]) };
    }
  }

  /** Reads keys in one transaction. A key that ends in "/" is treated as a prefix. */
  async read(keys: readonly string[]): Promise<Snapshot> {
    const ranges = [{ ...this.#rangeOf(""), count_only: true }, ...[HEAD, ...keys].map((key) => this.#rangeOf(key))];
    const success = ranges.map((request_range) => ({ request_range }));
    const { responses } = await this.#call((client) => client.kv.txn({ success }, this.#deadline()));
    const [all, head, ...found] = responses.map(({ response_range }) => response_range);
    return {
      head: Number(head!.kvs[0]?.mod_revision ?? 0),
      count: Number(all!.count) - head!.kvs.length,
      records: found.flatMap(({ kvs }) => kvs.map((kv) => this.#decode(kv))),
    };
  }

  /**
   * Writes or deletes a record, unless the configuration has changed since `head`. Resolves with the new revision, or
   * with null if nothing was written. After a rejection the outcome is unknown.
   */
  async commit(head: number, key: string, value: Buffer | null): Promise<number | null> {
    const headKey = this.#bytesOf(HEAD);
    const recordKey = this.#bytesOf(key);
    const compare = [{ key: headKey, target: "Mod", result: "Equal", mod_revision: head } as const];
    const success = [
      { request_put: { key: headKey, value: encode(HEAD, { key }) } },
      value === null ? { request_delete_range: { key: recordKey } } : { request_put: { key: recordKey, value } },
    ];
    const { succeeded, header } = await this.#call((client) => client.kv.txn({ compare, success }, this.#deadline()));
    return succeeded ? Number(header.revision) : null;
  }

  /**
   * Reports the changes from `revision` on. It uses the raw gRPC stream, because etcd3's own watcher resumes at the
   * revision in the last response's header, which can be ahead of the last event received.
   */
  async watch(revision: number, handlers: WatchHandlers): Promise<Watch> {
    const client = this.#current();
    const stream = await client.watchClient.watch();
    let isOpen = true;
    const onBroken = (error: Error): void => {
      if (isOpen) handlers.onBroken(error);
    };
    stream.on("error", onBroken).on("end", () => onBroken(new Error("etcd has ended the watch")));
    stream.on("data", (response: IWatchResponse) => {
      if (!isOpen) return;
      if (Number(response.compact_revision) > 0) handlers.onCompacted();
      else if (response.canceled) onBroken(new Error(`etcd has cancelled the watch: ${response.cancel_reason}`));
      else handlers.onChanges(response.events.map(({ type, kv }) => this.#changeOf(kv, type === "Delete")));
    });
    stream.write({ create_request: { ...this.#rangeOf(""), start_revision: revision } });
    return {
      close: (isSuspect) => {
        isOpen = false;
        stream.cancel();
        if (isSuspect) this.#leave(client);
      },
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }

  async #call<T>(send: (client: Etcd3) => Promise<T>): Promise<T> {
    const client = this.#current();
    try {
      return await send(client);
    } catch (error) {
      this.#leave(client);
      throw error;
    }
  }

  #current(): Etcd3 {
    if (this.#isClosed) throw new Error("the gateway has stopped");
    const { etcd } = this.#settings;
    this.#client ??= new this.#Client({
      hosts: etcd[this.#turn++ % etcd.length]!,
      faultHandling: { global: ONCE, host: () => ONCE },
      grpcOptions: {
        // Use a separate pool. With gRPC's shared one, a new client would inherit the dead connection and its back-off.
        "grpc.use_local_subchannel_pool": 1,
        "grpc.max_receive_message_length": RESPONSE_BYTES_MAX,
        // Disable proxies, because gRPC would otherwise obey `https_proxy`, even for loopback.
        "grpc.enable_http_proxy": 0,
      },
    });
    return this.#client;
  }

  #leave(client: Etcd3): void {
    if (this.#client !== client) return;
    this.#client = null;
    client.close();
  }

  #deadline(): { deadline: number } {
    return { deadline: Date.now() + this.#settings.etcdTimeoutMs };
  }

  #bytesOf(key: string): Buffer {
    return Buffer.from(this.#settings.prefix + key);
  }

  #rangeOf(key: string): { key: Buffer; range_end?: Buffer } {
    const start = this.#settings.prefix + key;
    // "0" is the character after "/", so this range covers all keys with the prefix.
    const end = start.endsWith("/") ? { range_end: Buffer.from(`${start.slice(0, -1)}0`) } : {};
    return { key: Buffer.from(start), ...end };
  }

  #decode({ key, value, mod_revision }: IKeyValue): Stored {
    return decode(key.toString("latin1", this.#settings.prefix.length), value, Number(mod_revision));
  }

  #changeOf(kv: IKeyValue, isDeletion: boolean): Change {
    const stored = this.#decode(kv);
    return { key: stored.key, revision: stored.revision, stored: isDeletion ? null : stored };
  }
}
