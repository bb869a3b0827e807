/**
 * What a client has learned from its answers, and requests made of it. A plan is drawn before the run, so it speaks of
 * what only the run can tell in terms of what the client will know:
 *
 * - `back: n` in a range or compaction: at the revision that many before the newest that the client has heard of;
 * - `boundBack: n` in a range: its bound of revisions lies that many before the newest;
 * - `isLeased: true` in a put: with the client's own lease;
 * - `near: n` in a comparison: with what the client has seen of the key, n more;
 * - `isLock: true` in a comparison: the key by which the client holds a lock;
 * - `isFormer: true` in a resignation or proclamation: with the place in the election that the client had before its
 *   last.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { type Fields, type KeyValue, listOf, partsOf, textOf } from "../../checkers/etcd/requests.ts";

const RELATIVE: readonly string[] = ["back", "boundBack", "isLeased", "near", "isLock", "isFormer"];

/** There is nothing yet that the request could speak of. */
class NothingKnown extends Error {}

export class Knowledge {
  /** Of the newest answer. */
  revision = 1;
  lease = "";
  /** The key by which this process holds a lock, or held it last. */
  lock = "";
  /** The place in an election that this process holds, or held last. */
  #leader: Fields | null = null;
  #formerLeader: Fields | null = null;
  /** When this process read or wrote each key last; what is absent is not here. */
  readonly #seen: Map<string, KeyValue> = new Map();

  /** Null when it cannot be asked yet. */
  complete(method: string, planned: Fields): Fields | null {
    try {
      return { ...this.#own(method, planned), ...(this.#completed(planned) as Fields) };
    } catch (error) {
      if (error instanceof NothingKnown) return null;
      throw error;
    }
  }

  /** Who renews a lease, or gives back a lock, speaks of its own unless the plan names another. */
  #own(method: string, planned: Fields): Fields {
    if (method === "lock/lock" || method === "election/campaign")
      return "lease" in planned ? {} : { lease: required(this.lease) };
    if (method === "lock/unlock") return "key" in planned ? {} : { key: required(this.lock) };
    if (method === "election/proclaim" || method === "election/resign")
      return "leader" in planned ? {} : { leader: required("isFormer" in planned ? this.#formerLeader : this.#leader) };
    const isOfLease = ["lease/keepalive", "lease/revoke", "lease/timetolive"].includes(method);
    return isOfLease && !("ID" in planned) ? { ID: required(this.lease) } : {};
  }

  #completed(value: PlainJson): PlainJson {
    if (Array.isArray(value)) return value.map((item: PlainJson) => this.#completed(item));
    if (value === null || typeof value !== "object") return value;
    const fields = value as Fields;
    const { back, boundBack, isLeased, near, isLock } = fields;
    const completed: { [name: string]: PlainJson } = {};
    for (const [name, inner] of Object.entries(fields))
      if (!RELATIVE.includes(name)) completed[name] = this.#completed(inner);
    if (back !== undefined) completed["revision"] = Math.max(1, this.revision - Number(back));
    const bound = boundBack === undefined ? undefined : Object.keys(fields).find((name) => /^m(in|ax)_/.test(name));
    if (bound !== undefined) completed[bound] = Math.max(1, this.revision - Number(boundBack));
    if (isLeased === true) completed["lease"] = required(this.lease);
    if (isLock === true) completed["key"] = required(this.lock);
    return near === undefined ? completed : { ...completed, ...this.#operand(fields, Number(near)) };
  }

  #operand(compare: Fields, near: number): Fields {
    const kv = this.#seen.get(textOf(compare["key"]));
    // Of a whole range it knows how new it can be.
    const revision = textOf(compare["range_end"]) === "" ? 0 : this.revision;
    switch (compare["target"]) {
      case "VALUE":
        return { value: kv?.value ?? "" };
      case "LEASE":
        return { lease: near === 0 ? kv?.lease || "0" : this.lease || "0" };
      case "CREATE":
        return { create_revision: Math.max(0, (kv?.create_revision ?? revision) + near) };
      case "MOD":
        return { mod_revision: Math.max(0, (kv?.mod_revision ?? revision) + near) };
      default:
        return { version: Math.max(0, (kv?.version ?? 0) + near) };
    }
  }

  learn(method: string, asked: Fields, answered: Fields): void {
    const revision = Number((answered["header"] as Fields | undefined)?.["revision"] ?? 0);
    this.revision = Math.max(this.revision, revision);
    if (method === "kv/range") this.#learnRange(asked, answered);
    else if (method === "kv/put") this.#learnPut(asked, revision);
    else if (method === "kv/txn") this.#learnTxn(asked, answered, revision);
    else if (method === "lock/lock") this.lock = textOf(answered["key"]);
    else if (method === "election/campaign")
      [this.#formerLeader, this.#leader] = [this.#leader, answered["leader"] as Fields];
    else if (method === "lease/grant") this.lease = textOf(answered["ID"]);
    else if (method === "lease/keepalive" && answered["TTL"] === undefined && answered["ID"] === this.lease)
      this.lease = "";
  }

  #learnTxn(asked: Fields, answered: Fields, revision: number): void {
    const requests = listOf(asked[answered["succeeded"] === true ? "success" : "failure"]);
    for (const [i, response] of listOf(answered["responses"]).entries()) {
      const request = requests[i] ?? {};
      const { request_put: put, request_range: range } = request;
      if (put !== undefined) this.#learnPut(put as Fields, revision);
      if (range !== undefined) this.#learnRange(range as Fields, response["response_range"] as Fields);
      for (const { key } of partsOf("request_delete_range", request)) this.#seen.delete(textOf(key));
    }
  }

  #learnRange({ key, range_end }: Fields, { kvs }: Fields): void {
    // What was asked for and not found is not there.
    if (range_end === undefined) this.#seen.delete(textOf(key));
    for (const kv of listOf(kvs)) {
      const { value, lease, ...numbers } = kv;
      const texts = { key: textOf(kv["key"]), value: textOf(value), lease: textOf(lease) };
      this.#seen.set(texts.key, { ...(numbers as unknown as KeyValue), ...texts });
    }
  }

  /** Somebody may have written the key in between: a client that goes by this is wrong now and then, as all are. */
  #learnPut(put: Fields, revision: number): void {
    const key = textOf(put["key"]);
    const before = this.#seen.get(key);
    this.#seen.set(key, {
      key,
      value: textOf(put["value"]),
      lease: textOf(put["lease"]),
      create_revision: before?.create_revision ?? revision,
      mod_revision: revision,
      version: (before?.version ?? 0) + 1,
    });
  }
}

function required<T extends string | Fields>(known: T | null): T {
  if (known === "" || known === null) throw new NothingKnown();
  return known;
}
