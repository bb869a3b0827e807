/** RAFT-15: a voter that is bound to a leader learns of a later term, and is then asked for its vote in that term. */
import type { Message, NodeId } from "../../../systems/raft/message.ts";
import { expectStep, type Verdict } from "../../witness.fixture.ts";
import { beat, elect, openCluster, outside } from "./cluster.fixture.ts";

export async function witnessRaft15(root: string): Promise<Verdict> {
  const { cluster } = await openCluster(root, 3, { hasPreVote: true, hasCheckQuorum: true, hasLeaseReads: true });
  const slow: Message[] = [];
  const hold = (message: Message): boolean => slow.push(message) > 0;
  const release = (kind: Message["kind"], to: NodeId): void => {
    cluster.deliver(slow.find((message) => message.kind === kind && message.to === to)!);
    cluster.settle(outside(2, 3));
  };
  elect(cluster, 1, () => false);
  beat(cluster, 1);

  // Node 1 is not heard for a while. Node 2 polls, and backs node 3, which stands; the requests of both are slow.
  cluster.timeOut(2);
  cluster.settle(hold);
  cluster.timeOut(3);
  cluster.settle((message) => outside(2, 3)(message) || (message.kind === "vote" && hold(message)));
  expectStep(cluster.core(3).role === "candidate", "node 3, which stands");

  // Node 2 hears node 1 again, and answers. Then the refusal of its poll tells it of term 2.
  beat(cluster, 1, outside(1, 2));
  release("pre-vote", 3);
  expectStep(cluster.core(2).term === 2 && cluster.core(1).role === "leader", "node 2 in term 2, while node 1 leads");

  release("vote", 2);
  cluster.propose(cluster.node(3), "b");
  cluster.settle(outside(2, 3));
  cluster.read(cluster.node(1));
  const [stale] = cluster.staleReads;
  return stale === undefined
    ? { violated: [], told: "node 2 refuses its vote, and nobody writes" }
    : { violated: ["stale-read"], told: stale };
}
