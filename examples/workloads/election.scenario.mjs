import { election } from "seedbed/workloads";

export const toy = election({
  participant: "./election.participant.mjs",
  hasActions: true,
  hasState: true,
  survivesMinorityDown: true, // in some runs, one participant stays down after healing
  guarantee: "lease", // a leader that is cut off steps down by its own clock
  overlapUs: 400_000,
});
