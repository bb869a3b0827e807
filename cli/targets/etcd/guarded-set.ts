/**
 * A live workload in which clients add to a set in one etcd key by reading and rewriting it under a lock. Some clients
 * stall in between, as in a long garbage collection, and their lease expires. Without fencing, such a client then
 * overwrites what later holders have added.
 */
import { type Fields, listOf, textOf } from "../../../checkers/etcd/requests.ts";
import { satisfies } from "../../../run/named-checks.ts";
import type { LiveWorkload } from "../../../run/live/index.ts";
import type { Outcome } from "../../../run/scenario.ts";
import { Requests } from "../../../scenarios/etcd/requests.ts";
import type { EtcdStub } from "../../../scenarios/etcd/stub.ts";
import type { Host } from "../../../sim/host.ts";
import { CLIENT_SETTINGS, stubOf } from "./cluster.ts";
import { outcomeOf } from "./register.ts";

const KEY = "set";
const TTL = 2;
const RENEW_EVERY_US = 500_000;
/** A client that stalls does so in its second addition to the set, and then once in this many additions. */
const STALL_EVERY = 12;

type Addition = { readonly element: number; readonly stallUs: number; readonly isFenced: boolean };

/**
 * Returns the workload that adds to a set under an etcd lock. With `isFenced`, the write is a transaction that requires
 * the lock's key to still exist.
 */
export function guardedSetWorkload(title: string, isFenced: boolean): LiveWorkload {
  return {
    title,
    settings: {
      ...CLIENT_SETTINGS,
      stallUs: {
        kind: "integer",
        min: 5_000_000,
        max: 5_000_000,
        about: `length of a holder's stall; the TTL is ${TTL} s`,
      },
    },
    client: (host, context) => {
      const stub = stubOf(host, context);
      const isStalling = context.clients.indexOf(host.name) % 2 === 0;
      let additions = 0;
      return {
        invoke: async ({ f, value }) => {
          if (f === "read")
            return await read(new Requests(stub)).then((set): Outcome => ({ type: "ok", value: set }), outcomeOf);
          const stallUs = isStalling && additions++ % STALL_EVERY === 1 ? Number(context.settings["stallUs"]) : 0;
          return await add(host, stub, { element: Number(value), stallUs, isFenced });
        },
      };
    },
    operations: (_, { clients, operationsMax }) =>
      Array.from({ length: operationsMax }, (_, i) => ({
        process: i % clients.length,
        afterUs: 0,
        f: "add",
        value: i,
      })),
    finalOperations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
    checks: [satisfies("final-set")],
    floors: { operationsMin: 10 },
  };
}

async function read(requests: Requests): Promise<number[]> {
  const [found] = listOf((await requests.ask("kv/range", { key: KEY }))["kvs"]);
  return found === undefined ? [] : (JSON.parse(textOf(found["value"])) as number[]);
}

async function add(host: Host, stub: EtcdStub, { element, stallUs, isFenced }: Addition): Promise<Outcome> {
  const requests = new Requests(stub);
  let ID = "";
  let isWriting = false;
  let renewals: NodeJS.Timeout | undefined;
  try {
    ID = textOf((await requests.ask("lease/grant", { TTL }))["ID"]);
    renewals = setInterval(() => void stub.call("lease/keepalive", { ID }), RENEW_EVERY_US / 1000);
    const lock = await requests.ask("lock/lock", { name: "lock", lease: ID });
    const request_put = { key: KEY, value: JSON.stringify([...(await read(requests)), element]) };
    if (stallUs > 0) {
      clearInterval(renewals);
      await host.timers.sleep(stallUs);
    }
    const compare: Fields[] = isFenced ? [{ key: textOf(lock["key"]), target: "VERSION", version: 1 }] : [];
    isWriting = true;
    const { succeeded } = await requests.ask("kv/txn", { compare, success: [{ request_put }] });
    return succeeded === true ? { type: "ok" } : { type: "fail", error: "the lock was lost" };
  } catch (error) {
    const outcome = outcomeOf(error);
    return isWriting ? outcome : { type: "fail", error: `before the write: ${(error as Error).message}` };
  } finally {
    clearInterval(renewals);
    if (ID !== "") await stub.call("lease/revoke", { ID });
  }
}
