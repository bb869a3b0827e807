import { go, redisServer } from "seedbed/guests";
import { queue } from "seedbed/workloads";

export const toy = queue({
  servers: { db: redisServer },
  participant: go("./queue"),
});
