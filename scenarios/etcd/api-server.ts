/**
 * A client that uses etcd as the storage layer of a Kubernetes API server does (k8s.io/apiserver/pkg/storage/etcd3). It
 * changes objects with optimistic transactions on their mod revision, lists them in pages at one revision, and keeps a
 * cache current with a watch that starts after the revision of the list.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { type Fields, listOf, plain, textOf } from "../../checkers/etcd/requests.ts";
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { endOfPrefix } from "../../systems/etcd/bytes.ts";
import { Requests, Unanswered } from "./requests.ts";
import type { EtcdStub } from "./stub.ts";
import { watchFor } from "./watching.ts";

/** The key through which the API servers agree on which of them performs each compaction. */
const COMPACT_KEY = "compact_rev_key";

type Cache = {
  /** The cache contains all changes up to this revision. 0 means that it must first be filled from a list. */
  revision: number;
  readonly objects: Map<string, Fields>;
};

export class ApiServer implements Client {
  readonly #host: Host;
  readonly #stub: EtcdStub;
  /** The caches, by the key prefix of their resource. */
  readonly #caches: Map<string, Cache> = new Map();
  /**
   * `time` is the number of compaction rounds of all API servers, as last seen. `revision` is the store's revision at
   * this server's previous attempt, and the target of its next compaction.
   */
  #compaction = { time: 0, revision: 0 };

  constructor(host: Host, stub: EtcdStub) {
    this.#host = host;
    this.#stub = stub;
  }

  async invoke({ f, value }: PlannedOperation): Promise<Outcome> {
    const requests = new Requests(this.#stub);
    try {
      const more = await this.#do(requests, f, value as Fields);
      return { type: "ok", value: { requests: requests.done, ...more } };
    } catch (error) {
      if (error instanceof Unanswered) return error.outcome;
      throw error;
    }
  }

  async #do(requests: Requests, f: string, planned: Fields): Promise<Fields> {
    const { key = "", value = "", prefix = "", limit = 0, forUs = 0 } = planned;
    if (f === "create") await this.#swap(requests, { key, value }, 0);
    else if (f === "update") await this.#update(requests, { key, value });
    else if (f === "delete") await this.#update(requests, { key });
    else if (f === "list") await list(requests, textOf(prefix), Number(limit));
    else if (f === "compact") await this.#compact(requests);
    else return await this.#follow(requests, textOf(prefix), Number(limit), Number(forUs));
    return {};
  }

  /** Writes the object, or deletes it if `value` is undefined, provided that its mod revision is still `revision`. */
  async #swap(requests: Requests, { key, value }: Fields, revision: number): Promise<Fields> {
    return await requests.ask("kv/txn", {
      compare: [{ target: "MOD", key: key!, mod_revision: revision }],
      success: [value === undefined ? { request_delete_range: { key: key! } } : { request_put: { key: key!, value } }],
      failure: [{ request_range: { key: key! } }],
    });
  }

  /**
   * Updates or deletes an object by compare-and-swap. The first attempt uses the cached revision, however stale, and
   * each retry uses the revision that the store returned.
   */
  async #update(requests: Requests, object: Fields): Promise<void> {
    const { key = "" } = object;
    const cached = [...this.#caches.values()].map(({ objects }) => objects.get(textOf(key)));
    let known =
      cached.find((each) => each !== undefined) ?? listOf((await requests.ask("kv/range", { key }))["kvs"])[0];
    // Retry until the swap succeeds or the object no longer exists.
    while (known !== undefined) {
      const answer = await this.#swap(requests, object, Number(known["mod_revision"]));
      if (answer["succeeded"] === true) return;
      known = foundBy(answer);
    }
  }

  /**
   * Tries to claim the next compaction round. On success, compacts up to the revision that was current at this server's
   * previous attempt.
   */
  async #compact(requests: Requests): Promise<void> {
    const { time, revision } = this.#compaction;
    const answer = await requests.ask("kv/txn", {
      compare: [{ target: "VERSION", key: COMPACT_KEY, version: time }],
      success: [{ request_put: { key: COMPACT_KEY, value: `${this.#host.name}.${revision}` } }],
      failure: [{ request_range: { key: COMPACT_KEY } }],
    });
    const isOurs = answer["succeeded"] === true;
    const version = isOurs ? time + 1 : Number(foundBy(answer)?.["version"] ?? 0);
    this.#compaction = { time: version, revision: Number((answer["header"] as Fields)["revision"]) };
    if (!isOurs || revision === 0) return;
    try {
      await requests.ask("kv/compaction", { revision });
    } catch (error) {
      // The transaction took effect, so the operation succeeds even if the compaction fails.
      if (!(error instanceof Unanswered)) throw error;
    }
  }

  /**
   * Updates a cache by watching from its last revision, and lists the store at the cache's new revision for comparison.
   */
  async #follow(requests: Requests, prefix: string, limit: number, forUs: number): Promise<Fields> {
    const cache = this.#caches.get(prefix) ?? { revision: 0, objects: new Map<string, Fields>() };
    this.#caches.set(prefix, cache);
    if (cache.revision === 0) {
      const { revision, kvs } = await list(requests, prefix, limit);
      cache.revision = revision;
      for (const kv of kvs) cache.objects.set(textOf(kv["key"]), kv);
    }
    const from = cache.revision + 1;
    const range = { key: prefix, range_end: endOfPrefix(prefix) };
    const seen = await watchFor(this.#host, this.#stub, { from, target: 0, forUs, ...range, progress_notify: true });
    if (seen === null) return {};
    const responses = seen.responses.map((events): Fields => ({ events: plain(events) }));
    for (const { type, kv } of responses.flatMap(({ events }) => listOf(events))) {
      const { key } = kv as Fields;
      if (type === "DELETE") cache.objects.delete(textOf(key));
      else cache.objects.set(textOf(key), kv as Fields);
    }
    cache.revision = Math.max(cache.revision, seen.last, seen.progress);
    const watches = [{ from, progress: seen.progress, responses, ...range }];
    if (seen.compacted > 0) {
      // A compaction removed events that the cache needs, so it must be filled from a new list.
      cache.objects.clear();
      cache.revision = 0;
      return { watches };
    }
    const cached = [...cache.objects.values()].sort((a, b) => (textOf(a["key"]) < textOf(b["key"]) ? -1 : 1));
    const { revision } = cache;
    const listed = await listAt(requests, range, revision);
    return { watches, compared: { prefix, revision, cached, listed } };
  }
}

/** Returns the record that the failure branch of a transaction read, or undefined if the key does not exist. */
function foundBy({ responses }: Fields): Fields | undefined {
  const [first] = listOf(responses);
  return listOf((first?.["response_range"] as Fields | undefined)?.["kvs"])[0];
}

/** Lists all keys with the prefix in pages, each at the revision of the first page. */
async function list(
  requests: Requests,
  prefix: string,
  limit: number,
): Promise<{ readonly revision: number; readonly kvs: readonly Fields[] }> {
  const kvs: Fields[] = [];
  const range_end = endOfPrefix(prefix);
  let from = prefix;
  let revision = 0;
  for (;;) {
    const page = await requests.ask("kv/range", { key: from, range_end, limit, revision });
    if (revision === 0) revision = Number((page["header"] as Fields)["revision"]);
    kvs.push(...listOf(page["kvs"]));
    if (page["more"] !== true) return { revision, kvs };
    from = `${textOf(kvs.at(-1)!["key"])}\0`; // a page with `more` set is never empty
  }
}

/** Lists the range at a revision. Returns null if that revision has been compacted, or if no member responds. */
async function listAt(requests: Requests, range: Fields, revision: number): Promise<PlainJson> {
  try {
    return (await requests.ask("kv/range", { ...range, revision }))["kvs"] ?? [];
  } catch (error) {
    if (error instanceof Unanswered) return null;
    throw error;
  }
}
