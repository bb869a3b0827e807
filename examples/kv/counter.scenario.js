import { linearizable, scenario } from "seedbed";
import { createKvClient } from "seedbed/kv";
import { add, read, server, store } from "./store.js";

export const counter = scenario({
  name: "counter",
  title: "a counter on the KV store is linearizable",
  nodeNames: store.members,
  node: () => server,
  client: (host) => {
    const client = createKvClient(host, store);
    return { invoke: ({ f, value }) => (f === "read" ? read(client) : add(client, value)) };
  },
  operations: (random, { clients }) =>
    Array.from({ length: 300 }, () => ({
      process: random.below(clients.length),
      afterUs: random.between(1_000, 100_000),
      ...(random.chance(500_000) ? { f: "inc", value: random.between(1, 1_000) } : { f: "read", value: null }),
    })),
  livenessOperations: (process) => [{ process, afterUs: 0, f: "inc", value: 1 }],
  finalOperations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
  faults: { kinds: ["kill", "power-loss", "pause", "partition", "loss", "delay", "reset"], timing: "auto" },
  checks: [linearizable("counter")],
});
