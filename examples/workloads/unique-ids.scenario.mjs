import { uniqueIds } from "seedbed/workloads";

export const toy = uniqueIds({
  server: "./unique-ids.server.mjs",
  participant: "./unique-ids.participant.mjs",
  hasActions: true,
  guarantee: "increasing",
  durable: false, // true if your programs must keep their data across a restart
});
