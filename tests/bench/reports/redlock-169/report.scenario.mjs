import { redisServer } from "seedbed/guests";
import { lock } from "seedbed/workloads";

export const report = lock({
  servers: { db: redisServer },
  participant: "./participant.cjs",
  overlapUs: 300_000,
  keptUs: 1_700_000,
});
