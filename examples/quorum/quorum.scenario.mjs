import { go } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

export const quorum = keyValue({
  name: "quorum",
  server: go("."),
  servers: 3,
  participant: "./client.mjs",
  participants: 2,
  faults: { servers: ["partition", "kill", "power-loss"], participants: [] },
});
