import { keyValue } from "seedbed/workloads";

export const toy = keyValue({
  server: "./key-value.server.mjs",
  participant: "./key-value.participant.mjs",
  hasActions: true,
  guarantee: "linearizable",
  hasCas: true,
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
