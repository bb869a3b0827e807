import { election } from "seedbed/workloads";

export const report = election({
  participant: "./participant.cjs",
  overlapUs: 500_000,
  stress: true,
});
