import { redisServer } from "seedbed/guests";
import { election } from "seedbed/workloads";

export const report = election({
  servers: { db: redisServer },
  participant: "./participant.cjs",
  overlapUs: 2_000_000,
});
