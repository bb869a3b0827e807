import { redisServer } from "seedbed/guests";
import { queue } from "seedbed/workloads";

export const report = queue({
  servers: { db: redisServer },
  participant: "./participant.cjs",
});
