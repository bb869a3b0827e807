import { replicas } from "seedbed/workloads";

export const toy = replicas({
  server: "./replicas.server.mjs",
  participant: "./replicas.participant.mjs",
  hasActions: true,
  hasState: true,
  guarantee: "convergent", // "durable" if an acknowledged edit survives a crash of its participant
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
