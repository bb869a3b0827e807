import { redisServer } from "seedbed/guests";
import { queue } from "seedbed/workloads";

export const report = queue({
  servers: { db: redisServer },
  participant: "./participant.cjs",
  // Kue changes a job with several commands, and loses it if a connection breaks between them.
  faults: {
    servers: ["partition", "pause", "delay", "loss", "hold"],
    participants: ["partition", "pause", "delay", "loss", "hold"],
  },
  hasHangingJobs: true,
});
