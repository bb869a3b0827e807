/** PUB-11: the answers to a heartbeat reach a leader late, after those that gave them have elected another one. */
import type { Message } from "../../../systems/raft/message.ts";
import { expectStep, type Verdict } from "../../witness.fixture.ts";
import { beat, elect, openCluster, outside } from "./cluster.fixture.ts";

export async function witnessPub11(root: string): Promise<Verdict> {
  const { cluster } = await openCluster(root, 3, { hasCheckQuorum: true, hasLeaseReads: true });
  const old = cluster.node(1);
  elect(cluster, 1, () => false);
  beat(cluster, 1);

  // Nodes 2 and 3 hear a heartbeat, and what they answer is on its way for long.
  const late: Message[] = [];
  cluster.timeOut(1);
  cluster.settle((message) => message.kind === "heartbeat-reply" && late.push(message) > 0);

  // Nobody hears node 1 any more. Node 2 leads, and commits a write.
  elect(cluster, 2, outside(2, 3));
  cluster.propose(cluster.node(2), "b");
  beat(cluster, 2, outside(2, 3));
  expectStep(cluster.core(2).commit > cluster.core(1).commit, "the write of node 2");
  expectStep(cluster.core(1).role === "leader", "node 1, which knows of nothing");

  for (const answer of late) cluster.deliver(answer);
  cluster.read(old);
  const [stale] = cluster.staleReads;
  return stale === undefined
    ? { violated: [], told: "node 1 asks the others before it answers" }
    : { violated: ["stale-read"], told: stale };
}
