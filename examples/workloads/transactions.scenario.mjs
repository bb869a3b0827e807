import { transactions } from "seedbed/workloads";

export const toy = transactions({
  server: "./transactions.server.mjs",
  participant: "./transactions.participant.mjs",
  hasActions: true,
  guarantee: "strict-serializable",
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
