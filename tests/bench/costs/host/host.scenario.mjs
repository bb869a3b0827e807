import { keyValue } from "seedbed/workloads";
import { client, server } from "./store.mjs";

export const quorumStore = keyValue({
  name: "quorum-store",
  servers: { n1: server, n2: server, n3: server },
  participant: client,
  faults: { servers: ["kill", "power-loss", "partition", "loss"] },
  stress: false,
});
