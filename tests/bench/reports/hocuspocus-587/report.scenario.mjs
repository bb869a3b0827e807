import { redisServer } from "seedbed/guests";
import { replicas } from "seedbed/workloads";

export const report = replicas({
  servers: { db: redisServer, a: "./server.mjs", b: "./server.mjs" },
  participant: "./participant.mjs",
  // No fault breaks a connection to Redis, which does not repeat the messages that a subscriber has missed.
  faults: { servers: ["partition", "pause", "delay", "loss", "hold"] },
});
