import { replicas } from "seedbed/workloads";

export const report = replicas({
  participant: "./participant.cjs",
});
