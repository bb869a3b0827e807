import { replicas } from "seedbed/workloads";

export const report = replicas({
  server: "./server.cjs",
  participant: "./participant.cjs",
});
