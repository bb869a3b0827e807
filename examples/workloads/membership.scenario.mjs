import { membership } from "seedbed/workloads";

export const toy = membership({
  participant: "./membership.participant.mjs",
  hasActions: true,
  hasState: true,
  survivesMinorityDown: true, // in some runs, one participant stays down after healing
  withinUs: 5_000_000, // a member is dropped after 2 s of silence
});
