import { set } from "seedbed/workloads";

export const toy = set({
  server: "./set.server.mjs",
  participant: "./set.participant.mjs",
  hasActions: true,
  durable: false, // true if your programs must keep their data across a restart
});
