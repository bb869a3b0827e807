/**
 * Clients that read and write a few keys. Each client keeps using one member until a request fails, even if that
 * member's cluster has been replaced.
 */
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { EtcdClient } from "../../systems/etcd/client.ts";
import { AGENT_PORT, clientAddressOf, openCaller } from "../../systems/supervisor/protocol.ts";
import { agentsOf, type SupervisorContext } from "./settings.ts";

const KEYS = ["a", "b", "c"];
const LOCATE_US = 50_000;
const TIMING = { attemptTimeoutUs: 200_000, requestTimeoutUs: 250_000, backoffUsMax: 150_000 };
const PERIOD_US = 1_000_000;

export function clientOf(host: Host, context: SupervisorContext): Client {
  const call = openCaller(host, LOCATE_US);
  const agents = agentsOf(context);
  let turn = host.random.below(agents.length);
  let member: { readonly generation: number; readonly client: EtcdClient } | null = null;
  const locate = async (): Promise<typeof member> => {
    for (const _ of agents) {
      const task = await call({ host: agents[++turn % agents.length]!, port: AGENT_PORT }, { type: "locate" });
      if (task === null) continue;
      const servers = [{ id: 1, address: clientAddressOf(task) }];
      return { generation: task.generation, client: new EtcdClient(host, { servers, settings: TIMING }) };
    }
    return null;
  };
  return {
    invoke: async ({ f, key = "", value }): Promise<Outcome> => {
      member ??= await locate();
      if (member === null) {
        await host.timers.sleep(TIMING.requestTimeoutUs);
        return { type: "fail", error: "no member" };
      }
      const { generation: result, client } = member;
      const outcome = await (f === "put"
        ? client.call("kv/put", { key, value: String(value) })
        : client.call("kv/range", { key }));
      if (outcome.kind === "answered") {
        const { response } = outcome;
        return { type: "ok", value: "kvs" in response ? (response.kvs[0]?.value ?? null) : value, result };
      }
      member = null;
      return outcome.kind === "refused" ? { type: "fail", error: "refused" } : { type: "info", error: "timeout" };
    },
  };
}

/** Plans the clients' reads and writes, in periods that are busy, sparse or read-only. */
export function operationsOf(random: Random, { clients, settings }: SupervisorContext): PlannedOperation[] {
  const periods = Array.from({ length: Math.ceil(settings.chaosUs / PERIOD_US) + 1 }, () =>
    random.pick(["busy", "busy", "busy", "sparse", "read-only"]),
  );
  return clients.flatMap((_, process) => {
    const operations: PlannedOperation[] = [];
    for (let atUs = 0; atUs < periods.length * PERIOD_US; ) {
      const period = periods[Math.floor(atUs / PERIOD_US)];
      const afterUs = random.between(20_000, period === "busy" ? 200_000 : 600_000);
      const isPut = period !== "read-only" && random.chance(600_000);
      const value = isPut ? `${process}.${operations.length}` : null;
      operations.push({ process, afterUs, f: isPut ? "put" : "get", key: random.pick(KEYS), value });
      atUs += afterUs;
    }
    return operations;
  });
}

export function livenessOf(process: number): PlannedOperation[] {
  const key = KEYS[process % KEYS.length]!; // The index is in range.
  return [
    { process, afterUs: 0, f: "get", key, value: null },
    { process, afterUs: 0, f: "put", key, value: `${process}.live` },
  ];
}

export function finalReads(): PlannedOperation[] {
  return KEYS.map((key) => ({ process: 0, afterUs: 0, f: "get", key, value: null }));
}
