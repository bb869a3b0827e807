import { redisServer } from "seedbed/guests";
import { lock } from "seedbed/workloads";

export const report = lock({
  servers: { db: redisServer },
  participant: "./participant.cjs",
  overlapUs: 500_000,
});
