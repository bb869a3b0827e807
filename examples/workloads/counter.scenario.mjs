import { counter } from "seedbed/workloads";

export const toy = counter({
  server: "./counter.server.mjs",
  participant: "./counter.participant.mjs",
  hasActions: true,
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
