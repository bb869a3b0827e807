import { set } from "seedbed/workloads";

export const toy = set({
  server: "./set.server.mjs",
  participant: "./set.participant.mjs",
  hasActions: true,
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
