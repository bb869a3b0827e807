import { etcd } from "seedbed/guests";
import { lock } from "seedbed/workloads";

export const report = lock({
  servers: { db: etcd() },
  participant: "./participant.cjs",
  overlapUs: 2_000_000,
});
