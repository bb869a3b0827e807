import { redisServer } from "seedbed/guests";
import { membership } from "seedbed/workloads";

export const report = membership({
  servers: { db: redisServer },
  participant: "./participant.cjs",
});
