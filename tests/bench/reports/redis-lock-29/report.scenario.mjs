import { redisServer } from "seedbed/guests";
import { lock } from "seedbed/workloads";

export const report = lock({
  servers: { db: redisServer },
  participant: "./participant.cjs",
  overlapUs: 250_000, // a holder watches its own clock
  keptUs: 1_750_000, // the lock's timeout is 2 s
  grantedWithinUs: 300_000, // it retries every 50 ms
});
