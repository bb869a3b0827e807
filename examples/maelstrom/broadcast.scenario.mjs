import { maelstrom } from "seedbed/maelstrom";

export const broadcast = maelstrom({
  workload: "broadcast",
  node: "./broadcast.mjs",
  rate: 10,
  timeLimitUs: 20_000_000,
  nemesis: ["partition"],
});
