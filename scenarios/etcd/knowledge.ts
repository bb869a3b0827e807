/**
 * Tracks what a client has learned from its responses, and uses that to complete planned requests. Operations are
 * planned before the run, so they refer to run-time values through these fields:
 *
 * - `back: n` in a range or compaction: use the revision n before the newest one that the client has seen.
 * - `boundBack: n` in a range: set the revision filter to n before the newest revision.
 * - `isLeased: true` in a put: use the client's own lease.
 * - `near: n` in a comparison: compare with the key's last seen version or revision, plus n.
 * - `isLock: true` in a comparison: compare the key with which the client holds a lock.
 * - `isFormer: true` in a resignation or proclamation: use the leader key from the client's previous campaign, not its
 *   latest.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { type Fields, type KeyValue, listOf, partsOf, textOf } from "../../checkers/etcd/requests.ts";

const RELATIVE: readonly string[] = ["back", "boundBack", "isLeased", "near", "isLock", "isFormer"];

/** Thrown when a planned request needs a lease, lock or leader key that the client does not have yet. */
class NothingKnown extends Error {}

export class Knowledge {
  /** The highest revision in any response so far. */
  revision = 1;
  lease = "";
  /** The key with which this process holds, or last held, a lock. Empty if it has held none. */
  lock = "";
  /** The leader key from this process's latest successful campaign, or null if it has had none. */
  #leader: Fields | null = null;
  #formerLeader: Fields | null = null;
  /** The record of each key as this process last read or wrote it. Keys that it believes to be absent have no entry. */
  readonly #seen: Map<string, KeyValue> = new Map();

  /**
   * Turns a planned request into a concrete one. Returns null if it needs a value that the client does not have yet.
   */
  complete(method: string, planned: Fields): Fields | null {
    try {
      return { ...this.#own(method, planned), ...(this.#completed(planned) as Fields) };
    } catch (error) {
      if (error instanceof NothingKnown) return null;
      throw error;
    }
  }

  /**
   * Returns the client's own lease, lock key or leader key for a request that needs one, unless the plan specifies it.
   */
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
    // For a comparison over a key range, default to the newest revision that the client has seen.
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
    // Forget a single requested key first. If it exists, the loop below adds it again.
    if (range_end === undefined) this.#seen.delete(textOf(key));
    for (const kv of listOf(kvs)) {
      const { value, lease, ...numbers } = kv;
      const texts = { key: textOf(kv["key"]), value: textOf(value), lease: textOf(lease) };
      this.#seen.set(texts.key, { ...(numbers as unknown as KeyValue), ...texts });
    }
  }

  /**
   * Predicts the key's record after a put. The prediction is wrong if another client wrote the key in between, as it
   * can be for any real client.
   */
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
