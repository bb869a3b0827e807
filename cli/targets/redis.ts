/**
 * The `seedbed live` target `redis`. Replication is asynchronous, so a failover loses writes that the old primary
 * acknowledged.
 */
import { satisfies } from "../../run/named-checks.ts";
import { type LiveTarget, type LiveWorkload, target } from "../../run/live/index.ts";
import { ask, isHealthy, primary, primaryBy, SENTINELS, SERVERS, start } from "./redis/cluster.ts";
import { Refused } from "./redis/connection.ts";

const set: LiveWorkload = {
  title: "a set keeps every acknowledged element (expected to fail)",
  client: (host, context) => ({
    invoke: async ({ f, value }) => {
      const sentinel = SENTINELS[context.clients.indexOf(host.name) % SENTINELS.length]!;
      const server = await primaryBy(context, sentinel).catch(() => null);
      if (server === null) return { type: "fail", error: `${sentinel} named no primary` };
      try {
        if (f === "read")
          return { type: "ok", value: ((await ask(context, server, "SMEMBERS", "set")) as string[]).map(Number) };
        await ask(context, server, "SADD", "set", String(value));
        return { type: "ok" };
      } catch (error) {
        return { type: error instanceof Refused ? "fail" : "info", error: (error as Error).message };
      }
    },
  }),
  operations: (_, { clients, operationsMax }) =>
    Array.from({ length: operationsMax }, (_, i) => ({ process: i % clients.length, afterUs: 0, f: "add", value: i })),
  finalOperations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
  checks: [satisfies("final-set")],
  floors: { operationsMin: 40 },
};

export const redis: LiveTarget = target({
  name: "redis",
  title: "a Redis primary, a replica and three Sentinels",
  nodes: [...SERVERS, ...SENTINELS],
  requires: { "redis-server": "apt-get install redis-server", "redis-sentinel": "apt-get install redis-sentinel" },
  start,
  isHealthy,
  roles: { primary },
  workloads: { set },
  faults: ["partition", "kill", "pause"],
  // Faults last long enough for the Sentinels to perform a failover.
  faultUs: { min: 5_000_000, max: 9_000_000 },
  healthyUsMax: 90_000_000,
});
