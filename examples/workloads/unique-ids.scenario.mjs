import { uniqueIds } from "seedbed/workloads";

export const toy = uniqueIds({
  server: "./unique-ids.server.mjs",
  participant: "./unique-ids.participant.mjs",
  hasActions: true,
  guarantee: "increasing",
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
