/**
 * Wrong on purpose. Workers increment a counter on a storage server under an etcd lock: take the lock, read, work,
 * write. A paused worker cannot renew the lock's lease, so the lease expires and another worker gets the lock. When the
 * first worker resumes, it writes a value based on its stale read.
 *
 * The lesson: no lock can prevent this; the protected resource must. With `hasFencing`, every access to the storage
 * carries a token, the create revision of the lock's key, which grows from holder to holder. The storage rejects any
 * token below the highest that it has seen (Kleppmann, "How to do distributed locking", 2016).
 */
import type { Address, Host, Program } from "../../sim/host.ts";
import { EtcdClient } from "../etcd/client.ts";
import { etcdMember } from "../etcd/open/member.ts";
import { RAFT_DEFAULTS } from "../raft/options.ts";
import { type Asker, openAsker } from "./ask.ts";

const RAFT_PORT = 7000;
const LOCK_PORT = 7001;
const STORAGE_PORT = 7002;
const WORKER_PORT = 7003;
const CLIENT_PORT = 7004;

/** The time to live of the lock's lease, in seconds. */
const TTL = 1;
const KEEP_ALIVE_US = 250_000;
const WORK_US_MAX = 400_000;
const STORAGE_TIMEOUT_US = 200_000;
const ATTEMPT_US = 300_000;
/** Maximum wait for the lock. It allows for several holders, and for one that died without releasing the lock. */
const LOCK_US_MAX = 4_000_000;
/** The client's timeout is longer than any pause, because a client that gives up would not see the lost update. */
const CLIENT_TIMEOUT_US = 8_000_000;

/** The lock service: an etcd store of one member. */
export function lockService(host: string): Program {
  return etcdMember({
    name: host,
    peerPort: RAFT_PORT,
    clientPort: LOCK_PORT,
    clientURLs: [],
    initialCluster: [{ name: host, peerURLs: [`http://${host}:${RAFT_PORT}`] }],
    settings: {
      hasForwarding: true,
      quotaBytes: 2_147_483_648,
      hashCheckEveryUs: 0,
      requestTimeoutUs: LOCK_US_MAX,
      pendingMax: 1_000,
      leaseExtraUs: 0,
      ttlMin: 1,
      tickUs: 50_000,
      checkpointEveryUs: 0,
      requestBytesMax: 1_572_864,
      operationsMax: 128,
      eventsPerTurn: 1_000,
      responseBytesMax: 1_572_864,
      progressEveryUs: 600_000_000,
      raft: RAFT_DEFAULTS,
    },
  });
}

/** The storage server, which holds the counter. With `hasFencing`, it rejects a token below the highest seen. */
export function counterStorage(hasFencing: boolean): Program {
  return (host) => {
    let counter = 0;
    let fence = 0;
    host.observe("state", () => ({ counter, fence }));
    openAsker(host, STORAGE_PORT, ({ type, version = 0, token = 0 }, _from, answer) => {
      if (hasFencing && token < fence) {
        host.mark("lesson.fenced-off");
        answer({ type: "refused" });
        return;
      }
      fence = Math.max(fence, token);
      if (type === "write") counter = version;
      answer({ type: "done", version: counter });
    });
  };
}

/** A worker, which increments the counter for each client request, and takes the lock each time. */
export function worker(lockHost: string, storageHost: string): Program {
  return (host) => {
    const storage = { host: storageHost, port: STORAGE_PORT };
    const asker = openAsker(host, WORKER_PORT, async (_message, _from, answer) => {
      const counter = await underLock(host, lockHost, (token) => add(host, asker, storage, token));
      answer(typeof counter === "number" ? { type: "added", version: counter } : { type: counter });
    });
  };
}

type Failure = "no-lock" | "refused" | "unknown";

/** Reads the counter, waits a random time, and writes the counter plus one. Returns the new value or a failure. */
async function add(host: Host, asker: Asker, storage: Address, token: number): Promise<number | Failure> {
  const read = await asker.ask(storage, { type: "read", token }, STORAGE_TIMEOUT_US);
  if (read?.type !== "done") return "refused";
  await host.timers.sleep(host.random.between(1, WORK_US_MAX));
  const written = await asker.ask(storage, { type: "write", version: read.version! + 1, token }, STORAGE_TIMEOUT_US);
  if (written === null) return "unknown";
  return written.type === "done" ? written.version! : "refused";
}

/** Runs `work` while holding the lock, and renews the lock's lease meanwhile. */
async function underLock(
  host: Host,
  lockHost: string,
  work: (token: number) => Promise<number | Failure>,
): Promise<number | Failure> {
  const options = {
    servers: [{ id: 1, address: { host: lockHost, port: LOCK_PORT } }],
    settings: { attemptTimeoutUs: ATTEMPT_US, requestTimeoutUs: LOCK_US_MAX, backoffUsMax: 20_000 },
  };
  const locks = new EtcdClient(host, options);
  const granted = await locks.call("lease/grant", { TTL });
  if (granted.kind !== "answered") return "no-lock";
  const { ID } = granted.response;
  let isDone = false;
  host.spawn("keep-alive", async () => {
    const leases = new EtcdClient(host, options);
    while (!isDone) {
      await leases.call("lease/keepalive", { ID });
      await host.timers.sleep(KEEP_ALIVE_US);
    }
  });
  const token = await lockToken(locks, ID);
  const result = token === null ? "no-lock" : await work(token);
  isDone = true;
  await locks.call("lease/revoke", { ID });
  return result;
}

/** Acquires the lock, and returns its fencing token (the create revision of its key), or null on failure. */
async function lockToken(locks: EtcdClient, lease: string): Promise<number | null> {
  const locked = await locks.call("lock/lock", { name: "counter", lease });
  if (locked.kind !== "answered") return null;
  const own = await locks.call("kv/range", { key: locked.response.key });
  return own.kind === "answered" ? (own.response.kvs[0]?.create_revision ?? null) : null;
}

/** A client whose `add` resolves to the new counter value, to "refused", or to null if the outcome is unknown. */
export function counterClient(host: Host, workerHost: string): { add(): Promise<number | "refused" | null> } {
  const asker = openAsker(host, CLIENT_PORT);
  return {
    add: async () => {
      const answer = await asker.ask({ host: workerHost, port: WORKER_PORT }, { type: "add" }, CLIENT_TIMEOUT_US);
      if (answer === null || answer.type === "unknown") return null;
      return answer.type === "added" ? answer.version! : "refused";
    },
  };
}
