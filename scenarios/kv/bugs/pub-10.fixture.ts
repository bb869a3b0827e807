/** PUB-10: the node with the longest log is behind in terms, and one other is up. */
import { expectStep, type Verdict } from "../../witness.fixture.ts";
import { elect, openCluster, outside, take } from "./cluster.fixture.ts";

export async function witnessPub10(root: string): Promise<Verdict> {
  const { cluster } = await openCluster(root, 3, { hasPreVote: true });
  elect(cluster, 1, outside(1, 2, 3));
  cluster.settle();
  // An entry that node 1 alone has.
  cluster.propose(cluster.node(1), "a");
  cluster.settle(() => true);

  // Node 2 has the backing of node 3, enters term 2, and nobody hears that it asks for votes.
  cluster.timeOut(2);
  cluster.settle((message) => outside(2, 3)(message) || message.kind === "vote");
  expectStep(cluster.core(2).term === 2 && cluster.core(2).role === "candidate", "the candidacy of node 2");
  cluster.crash(cluster.node(3));

  // Node 1 boots, and is heard by node 2.
  cluster.crash(cluster.node(1));
  cluster.boot(cluster.node(1));
  take(cluster, "vote", 2, 1);
  for (let round = 0; round < 20; round++) {
    for (const id of [2, 1]) {
      cluster.timeOut(id);
      cluster.settle(outside(1, 2));
    }
    if ([1, 2].some((id) => cluster.core(id).role === "leader"))
      return { violated: [], told: `there is a leader after ${round + 1} rounds` };
  }
  return { violated: ["leader"], told: "two nodes of three hear each other, and after 20 rounds none leads" };
}
