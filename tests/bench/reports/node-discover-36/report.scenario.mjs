import { election } from "seedbed/workloads";

export const report = election({
  participant: "./participant.cjs",
  overlapUs: 500_000,
  // The report is about nodes that join. After a pause or a partition, two masters overlap by design.
  faults: { participants: ["kill"] },
});
