// The flags of Gossip Glomers' challenge 3d.
import { maelstrom } from "seedbed/maelstrom";

export const broadcast = maelstrom({
  workload: "broadcast",
  node: "./broadcast",
  nodes: 25,
  timeLimitUs: 20_000_000,
  rate: 100,
  latencyUs: 100_000,
});
