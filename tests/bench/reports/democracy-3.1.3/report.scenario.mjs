import { election } from "seedbed/workloads";

// A leader learns of a rival from its next hello (1 s); a silent peer is dropped after 3 s and one more interval.
export const report = election({
  participant: "./participant.cjs",
  overlapUs: 4_250_000,
});
