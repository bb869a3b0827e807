import { counter } from "seedbed/workloads";

export const toy = counter({
  server: "./counter.server.mjs",
  participant: "./counter.participant.mjs",
  hasActions: true,
  durable: false, // true if your programs must keep their data across a restart
});
