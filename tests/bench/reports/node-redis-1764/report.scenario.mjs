import { redisServer } from "seedbed/guests";
import { pubSub } from "seedbed/workloads";

export const report = pubSub({
  servers: { db: redisServer },
  participant: "./participant.cjs",
});
