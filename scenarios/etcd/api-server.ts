/**
 * What an API server of Kubernetes does with etcd, by its storage layer (k8s.io/apiserver/pkg/storage/etcd3): objects
 * change by optimistic transactions on their mod revision, lists come in pages of one revision, and a cache follows a
 * watch from the revision of its list on.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { type Fields, listOf, plain, textOf } from "../../checkers/etcd/requests.ts";
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { endOfPrefix } from "../../systems/etcd/bytes.ts";
import { Requests, Unanswered } from "./requests.ts";
import type { EtcdStub } from "./stub.ts";
import { watchFor } from "./watching.ts";

/** The API servers agree here on who compacts, and how far. */
const COMPACT_KEY = "compact_rev_key";

type Cache = {
  /** Everything up to here is in it; 0: it has to be listed first. */
  revision: number;
  readonly objects: Map<string, Fields>;
};

export class ApiServer implements Client {
  readonly #host: Host;
  readonly #stub: EtcdStub;
  /** By the prefix of a resource. */
  readonly #caches: Map<string, Cache> = new Map();
  /** How often the servers have compacted, and where the next compaction goes: what was new at the last one. */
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

  /** Writes the object, or deletes it when there is no value, if nobody has changed it since `revision`. */
  async #swap(requests: Requests, { key, value }: Fields, revision: number): Promise<Fields> {
    return await requests.ask("kv/txn", {
      compare: [{ target: "MOD", key: key!, mod_revision: revision }],
      success: [value === undefined ? { request_delete_range: { key: key! } } : { request_put: { key: key!, value } }],
      failure: [{ request_range: { key: key! } }],
    });
  }

  /** Begins with what the cache has, however old, and goes on with what the store answers. */
  async #update(requests: Requests, object: Fields): Promise<void> {
    const { key = "" } = object;
    const cached = [...this.#caches.values()].map(({ objects }) => objects.get(textOf(key)));
    let known =
      cached.find((each) => each !== undefined) ?? listOf((await requests.ask("kv/range", { key }))["kvs"])[0];
    // Where there is nothing to update, or to delete, that is the answer.
    while (known !== undefined) {
      const answer = await this.#swap(requests, object, Number(known["mod_revision"]));
      if (answer["succeeded"] === true) return;
      known = foundBy(answer);
    }
  }

  /** One of the servers compacts what was new when it, or another, compacted last. */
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
      // The transaction has happened, whatever came of the compaction.
      if (!(error instanceof Unanswered)) throw error;
    }
  }

  /** The cache goes on where it was; then it is compared with a list at its own revision. */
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
      // Some of it was never sent: it has to begin again.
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

/** The record that the other branch of a transaction has read. */
function foundBy({ responses }: Fields): Fields | undefined {
  const [first] = listOf(responses);
  return listOf((first?.["response_range"] as Fields | undefined)?.["kvs"])[0];
}

/** In pages, all of the revision of the first one. */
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
    from = `${textOf(kvs.at(-1)!["key"])}\0`; // a page with more after it has some
  }
}

/** Null when the revision is compacted by now, or no member answers. */
async function listAt(requests: Requests, range: Fields, revision: number): Promise<PlainJson> {
  try {
    return (await requests.ask("kv/range", { ...range, revision }))["kvs"] ?? [];
  } catch (error) {
    if (error instanceof Unanswered) return null;
    throw error;
  }
}
