import { lock } from "seedbed/workloads";

export const toy = lock({
  server: "./lock.server.mjs",
  participant: "./lock.participant.mjs",
  hasActions: true,
  overlapUs: 300_000, // a holder renews every 200 ms, and then learns of a loss
  keptUs: 2_000_000, // without faults, the renewals keep the lock
  grantedWithinUs: 250_000, // a round trip, with room for a slow packet
  durable: false, // true if your programs must keep their data across a restart
});
