import { lock } from "seedbed/workloads";

export const toy = lock({
  server: "./lock.server.mjs",
  participant: "./lock.participant.mjs",
  overlapUs: 300_000, // a holder renews every 200 ms, and then learns of a loss
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
