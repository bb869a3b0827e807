import { go, redisServer } from "seedbed/guests";
import { lock } from "seedbed/workloads";

export const toy = lock({
  servers: { db: redisServer },
  participant: go("./lock"),
  overlapUs: 200_000, // how long a holder may need to notice that its lease has ended
});
