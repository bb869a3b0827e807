import { keyValue } from "seedbed/workloads";

export const toy = keyValue({
  server: "./key-value.server.mjs",
  participant: "./key-value.participant.mjs",
  hasActions: true,
  guarantee: "linearizable",
  hasCas: true,
  durable: false, // true if your programs must keep their data across a restart
});
