import { keyValue } from "seedbed/workloads";
import { client, controller, store } from "./shards.mjs";

export const shards = keyValue({
  name: "shards",
  servers: { controller, s1: store, s2: store, s3: store },
  participant: client,
  faults: { also: { servers: ["kill", "power-loss"] } },
  stress: true,
});
