import { replicas } from "seedbed/workloads";

export const report = replicas({
  servers: { api: "./server.cjs" },
  participant: "./participant.cjs",
  guarantee: "convergent",
});
