import { redisServer } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

export const report = keyValue({
  servers: { db: redisServer, bus: redisServer },
  participant: "./participant.cjs",
  guarantee: "eventual",
  // No fault breaks a connection, because Redis does not repeat the invalidations that a subscriber has missed.
  faults: {
    servers: ["partition", "pause", "delay", "loss", "hold"],
    participants: ["partition", "pause", "delay", "loss", "hold"],
  },
});
