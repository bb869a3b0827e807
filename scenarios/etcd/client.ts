/**
 * A client process of the etcd workload. It turns planned operations into requests, using what it learned from earlier
 * responses, and records each request and response as `{ asked, answered }` (checkers/etcd/evidence.ts).
 */
import { DRILL_MEMBER } from "../../checkers/etcd/alarms.ts";
import { plain } from "../../checkers/etcd/requests.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { isMethod, METHODS, type Method } from "../../systems/etcd/handler.ts";
import { isStreamMethod } from "../../systems/etcd/streams.ts";
import { DIRECT } from "./direct.ts";
import { Knowledge } from "./knowledge.ts";
import { messageOf } from "./message-of.ts";
import { keepAliveFor, observeFor, readBackup } from "./streaming.ts";
import type { StreamingStub } from "./stub.ts";
import { followFor, watchFor, type WatchPlan } from "./watching.ts";

/** True if `EtcdProcess` can perform the operation named `f`. */
export function isRequest(f: string): boolean {
  return ["watch", "hashes", "keep-alive", ...DIRECT].includes(f) || isMethod(f) || isStreamMethod(f);
}

/** The probability that a client refused by an alarm leaves it active, so that it refuses further requests. */
const LINGERS_PER_MILLION = 400_000;
/** The number of past revisions that the final `follow` operation of a run must deliver. */
const FOLLOWED_MAX = 10;

type Planned = { readonly [name: string]: PlainJson };

/** Performs the operations that are listed in DIRECT. */
export type Direct = { invoke(f: string, planned: Planned): Promise<Outcome> };

/** The clients through which a workload process reaches the members, whether simulated or real. */
export type EtcdAccess = {
  readonly client: StreamingStub;
  readonly servers: number;
  readonly direct: (knowledge: Knowledge) => Direct;
};

export class EtcdProcess implements Client {
  readonly #host: Host;
  readonly #client: StreamingStub;
  readonly #direct: Direct;
  readonly #servers: number;
  readonly #knowledge: Knowledge = new Knowledge();
  /** The revision at which this client's next watch starts. */
  #watchFrom = 1;
  #freshValues = 0;

  constructor(host: Host, { client, servers, direct }: EtcdAccess) {
    this.#host = host;
    this.#client = client;
    this.#direct = direct(this.#knowledge);
    this.#servers = servers;
  }

  async invoke({ f, value }: PlannedOperation): Promise<Outcome> {
    const planned = value as Planned;
    if (f === "watch") return await this.#watch(planned);
    if (DIRECT.includes(f)) return await this.#direct.invoke(f, planned);
    if (f === "hashes") return await this.#hashes();
    if (f === "keep-alive")
      return await keepAliveFor(this.#host, this.#client, this.#knowledge.lease, Number(planned["forUs"]));
    if (f === "maintenance/snapshot")
      return await readBackup(this.#host, this.#client, planned["forUs"] as number | undefined);
    if (f === "election/observe")
      return await observeFor(this.#host, this.#client, String(planned["name"]), Number(planned["forUs"]));
    const method = f as Method;
    const asked = this.#knowledge.complete(method, this.#withFreshValue(planned));
    if (asked === null) return { type: "fail", error: "there is nothing to ask for yet" };
    const outcome = await this.#client.call(method, messageOf(METHODS[method][0], asked));
    if (outcome.kind === "unknown") return { type: "info", error: "no answer" };
    if (outcome.kind === "refused") {
      const reason = outcome.error?.reason;
      const isAlarm = reason === "no-space" || reason === "corrupt";
      if (isAlarm && !this.#host.random.chance(LINGERS_PER_MILLION)) await this.#clearAlarms();
      return { type: "fail", error: outcome.error?.message ?? "no answer in time" };
    }
    const answered = plain(outcome.response) as Planned;
    this.#knowledge.learn(method, asked, answered);
    return { type: "ok", value: { asked: plain(asked), answered } };
  }

  /**
   * Clears all alarms as an operator would. First compacts the store to free space, unless the workload raised the
   * alarms on purpose.
   */
  async #clearAlarms(): Promise<void> {
    const outcome = await this.#client.call("maintenance/alarm", { action: "GET" });
    if (outcome.kind !== "answered") return;
    const { header, alarms } = outcome.response;
    if (alarms.some(({ memberID }) => memberID !== DRILL_MEMBER)) {
      this.#host.mark("etcd.quota-exceeded");
      await this.#client.call("kv/compaction", { revision: header?.revision ?? 0 });
    }
    for (const alarm of alarms) await this.#client.call("maintenance/alarm", { ...alarm, action: "DEACTIVATE" });
  }

  /**
   * Appends a counter to the value if `isFresh` is set, so that each retry of the operation writes a different value.
   */
  #withFreshValue(planned: Planned): Planned {
    if (planned["isFresh"] === undefined) return planned;
    const { isFresh, ...fields } = planned;
    return isFresh === true ? { ...fields, value: `${fields["value"]}.${this.#freshValues++}` } : fields;
  }

  /** Collects the hash of the keys from every member that responds. Members that are down are left out. */
  async #hashes(): Promise<Outcome> {
    const hashes: PlainJson[] = [];
    for (let server = 0; server < this.#servers; server++) {
      const outcome = await this.#client.call("maintenance/hashkv", {}, server);
      if (outcome.kind === "answered") hashes.push({ server, ...(plain(outcome.response) as Planned) });
    }
    return { type: "ok", value: hashes };
  }

  /** Returns the store's current revision, or 0 if the request fails. */
  async #newest(): Promise<number> {
    const now = await this.#client.call("kv/range", { key: "k" });
    return now.kind === "answered" ? (now.response.header?.revision ?? 0) : 0;
  }

  /**
   * Watches from where the client's previous watch ended. With `isToEnd`, the operation fails unless the watch reaches
   * the revision that was current at its start, or is cancelled by a compaction.
   */
  async #watch(planned: Planned): Promise<Outcome> {
    let from = this.#watchFrom;
    let target = 0;
    if (planned["isToEnd"] === true) {
      target = await this.#newest();
      if (target === 0) return { type: "fail", error: "no answer in time" };
      if (planned["isFollowed"] === true) from = Math.max(1, target - FOLLOWED_MAX);
    }
    const newest = planned["isRestless"] === true ? { newest: () => this.#newest() } : {};
    const watch = planned["isFollowed"] === true ? followFor : watchFor;
    const seen = await watch(this.#host, this.#client, { ...planned, from, target, ...newest } as WatchPlan);
    if (seen === null) return { type: "fail", error: "no connection" };
    this.#watchFrom = Math.max(from, seen.last + 1, seen.progress + 1, seen.compacted);
    if (target > 0 && seen.compacted === 0 && Math.max(seen.last, seen.progress) < target)
      return { type: "fail", error: "it has not seen everything in time" };
    const { key = "", range_end = "", filters = [] } = planned;
    const responses = seen.responses.map((events) => ({ events: plain(events) }));
    return {
      type: "ok",
      value: { from, progress: seen.progress, responses, key, range_end, filters, asked: plain(seen.asked) },
    };
  }
}
