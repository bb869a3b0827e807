import { transactions } from "seedbed/workloads";

export const toy = transactions({
  server: "./transactions.server.mjs",
  participant: "./transactions.participant.mjs",
  hasActions: true,
  guarantee: "strict-serializable",
  durable: false, // true if your programs must keep their data across a restart
});
