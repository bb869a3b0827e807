/**
 * A scenario with counters in a Redis server that syncs every change before it replies, and clients that use ioredis.
 */
import { guest, guestClient, redisServer } from "../../servers/index.ts";
import { linearizable } from "../../run/named-checks.ts";
import { type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import type { Program } from "../../sim/host.ts";
import { WITHOUT_CRASHES } from "./common.ts";
import { listed } from "./index.ts";
import { floorsOf } from "../floors.ts";

/**
 * Returns a Redis server with an append-only file. It may truncate a corrupt tail left by a power loss, or it would not
 * start.
 */
export function durableRedis({ syncsLate }: { readonly syncsLate: boolean }): Program {
  const policy = syncsLate ? "everysec" : "always";
  return guest(redisServer, {
    argv: ["--appendonly", "yes", "--appendfsync", policy, "--aof-load-corrupt-tail-max-size", "1000000"],
  });
}

export const guestRedis: Scenario = scenario({
  ...listed("guest-redis"),
  settings: {
    nodes: { kind: "choice", of: [1], about: "the server" },
    clients: { kind: "integer", min: 2, max: 4, about: "client processes" },
    chaosUs: { kind: "integer", min: 2_000_000, max: 5_000_000, about: "length of the chaos phase" },
    healing: { kind: "choice", of: ["all"], about: "every host restarts at healing" },
    keys: { kind: "integer", min: 1, max: 4, about: "counters" },
    syncsLate: { kind: "boolean", truePerMillion: 0, about: "deliberate bug: the server replies before it syncs" },
    resends: { kind: "boolean", truePerMillion: 0, about: "deliberate bug: clients resend unanswered commands" },
  },
  node: (_, { settings }) => durableRedis(settings),
  // Resending commands after a reconnect is the default of ioredis. The client turns it off unless `resends` is set.
  client: (host, { settings }) =>
    guestClient("./programs/ioredis-client.mjs", { env: { RESEND: settings.resends ? "yes" : "no" } })(host),
  operations: (random, { clients, settings }) => {
    const operations: PlannedOperation[] = [];
    for (let i = 0; i < 300; i++)
      operations.push({
        ...{ process: random.below(clients.length), afterUs: random.between(1_000, 60_000) },
        key: `counter${random.below(settings.keys)}`,
        ...(random.chance(700_000) ? { f: "inc", value: random.between(1, 5) } : { f: "read", value: null }),
      });
    return operations;
  },
  livenessOperations: (process) => [{ process, afterUs: 1_000, f: "inc", key: "counter0", value: 1 }],
  finalOperations: ({ settings }) =>
    Array.from({ length: settings.keys }, (_, i) => ({
      ...{ process: 0, afterUs: 1_000, f: "read", key: `counter${i}`, value: null },
    })),
  faults: {
    kinds: [...WITHOUT_CRASHES, "kill", "power-loss"],
    killsClients: true,
    points: { disk: ["write", "sync", "sync-done"] },
  },
  checks: [linearizable("counter")],
  floors: floorsOf(10),
});
