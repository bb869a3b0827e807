import { postgres } from "seedbed/guests";
import { pubSub } from "seedbed/workloads";

export const report = pubSub({
  servers: { db: postgres({ engine: "installed" }) },
  participant: "./participant.cjs",
  guarantee: "best-effort",
});
