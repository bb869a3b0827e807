/** A small failing run of `lesson-stale-read`. */
import type { RunInput } from "../../run/result.ts";

/** One write while n3 is cut off, and a fault that changes nothing; the final reads ask a replica at random each. */
export const STALE_READ: RunInput = {
  seed: "13",
  settings: {
    nodes: 3,
    clients: 2,
    chaosUs: 488_000,
    latencyUs: 2387,
    isSteady: true,
    isFifo: true,
    healing: "all",
    isBuggified: false,
  },
  plan: {
    format: 1,
    faults: [
      { kind: "partition", shape: "halves", atUs: 1_035_254, forUs: 5000, hosts: ["n3"], cutClients: true },
      { kind: "partition", shape: "halves", atUs: 300_000, forUs: 1000, hosts: ["n2"], cutClients: true },
    ],
  },
  workload: [{ process: 0, afterUs: 782_796, f: "write", value: "v70" }],
};
