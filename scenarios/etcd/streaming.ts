/**
 * Long-running operations: backups, election streams and lease renewals. Each is recorded as the equivalent single
 * requests, so that the usual checks apply.
 */
import { SECOND_US } from "../../checkers/etcd/renewals.ts";
import { plain } from "../../checkers/etcd/requests.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Outcome } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { imageOfBackup, restoreImage } from "../../systems/etcd/backup.ts";
import type { EtcdClient } from "../../systems/etcd/client.ts";
import { fetchBackup, keepAlive } from "../../systems/etcd/client-tasks.ts";
import { runNow } from "../../systems/etcd/engine.ts";
import { MemoryEngine } from "../../systems/etcd/memory-engine.ts";
import { make, type Message } from "../../systems/etcd/messages.ts";
import { answerRange } from "../../systems/etcd/range.ts";
import { Store } from "../../systems/etcd/store.ts";
import { ALL_KEYS } from "./keys.ts";
import type { StreamingStub } from "./stub.ts";

const BACKUP_US_MAX = 400_000;

/** Fetches a backup, restores it into a local store, and records a read of all keys in that store. */
export async function readBackup(host: Host, client: StreamingStub, forUs: number = BACKUP_US_MAX): Promise<Outcome> {
  const backup = await fetchBackup(host, client, forUs);
  if (backup === null) return { type: "fail", error: "no answer in time" };
  const engine = new MemoryEngine();
  const store = new Store({ ttlMin: 1, nowUs: () => 0 });
  runNow(engine, restoreImage(store, imageOfBackup(backup.blobs)));
  const found = runNow(engine, answerRange(store.mvcc, make("RangeRequest", ALL_KEYS)));
  const answered = plain({ ...found, header: { revision: backup.revision } });
  return { type: "ok", value: { requests: [{ method: "kv/range", asked: ALL_KEYS, answered }] } };
}

/** Observes an election for `forUs`. Each response is recorded as a query for the leader at the response's revision. */
export async function observeFor(host: Host, client: StreamingStub, name: string, forUs: number): Promise<Outcome> {
  const requests: PlainJson[] = [];
  const note = (response: object): void =>
    void requests.push({ method: "election/leader", asked: { name }, answered: plain(response) });
  const stream = await client.stream("election/observe", { name }, note, () => undefined);
  if (stream === null) return { type: "fail", error: "no connection" };
  await host.timers.sleep(forUs);
  stream.close();
  return requests.length === 0
    ? { type: "fail", error: "no leader was reported" }
    : { type: "ok", value: { requests } };
}

/** Renews a lease for `forUs` with the client library's `keepAlive`, and checks the timing of the renewals. */
export async function keepAliveFor(host: Host, client: StreamingStub, ID: string, forUs: number): Promise<Outcome> {
  if (ID === "") return { type: "fail", error: "there is nothing to ask for yet" };
  const requests: PlainJson[] = [];
  /**
   * The time to live in the last response to a renewal. `renewedUs` is when it arrived, or null if the last call
   * failed.
   */
  let ttl: number | null = null;
  let renewedUs: number | null = null;
  const call: EtcdClient["call"] = async (method, asked) => {
    // Each renewal must be sent about a third of the time to live after the previous response.
    const share = renewedUs === null ? 1 / 3 : (host.clock.monotonicUs() - renewedUs) / (Number(ttl) * SECOND_US);
    host.always(share > 0.3 && share < 0.4, "etcd.keeps-alive", () => ({ ttl, perMille: Math.round(1000 * share) }));
    const outcome = await client.call(method, asked);
    renewedUs = outcome.kind === "answered" ? host.clock.monotonicUs() : null;
    if (outcome.kind !== "answered") return outcome;
    requests.push({ method, asked: plain(asked), answered: plain(outcome.response) });
    ttl = (outcome.response as Message<"LeaseKeepAliveResponse">).TTL;
    return outcome;
  };
  const deadlineUs = host.clock.monotonicUs() + forUs;
  const isAlive = await keepAlive(host, { call }, ID, () => host.clock.monotonicUs() < deadlineUs);
  const isRight = isAlive ? ttl !== 0 && host.clock.monotonicUs() >= deadlineUs : ttl === 0;
  host.always(isRight, "etcd.keeps-alive", () => ({ isAlive, ttl }));
  return requests.length === 0 ? { type: "fail", error: "no answer in time" } : { type: "ok", value: { requests } };
}
