import { go, redisServer } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

export const toy = keyValue({
  servers: { db: redisServer },
  participant: go("./key-value"),
});
