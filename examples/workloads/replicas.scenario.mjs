import { replicas } from "seedbed/workloads";

export const toy = replicas({
  server: "./replicas.server.mjs",
  participant: "./replicas.participant.mjs",
  hasActions: true,
  hasState: true,
  guarantee: "convergent", // "durable" if an acknowledged edit survives a crash of its participant
  durable: false, // true if your programs must keep their data across a restart
});
