/**
 * RAFT-9: a voter whose log is empty since its last compaction is asked for its vote by a node that lacks a committed
 * entry.
 */
import { expectStep, type Verdict } from "../../witness.fixture.ts";
import { elect, openCluster, outside, verdictOf } from "./cluster.fixture.ts";

export async function witnessRaft9(root: string): Promise<Verdict> {
  const { cluster, monitor } = await openCluster(root, 3);
  elect(cluster, 1, outside(1, 2, 3));
  cluster.propose(cluster.node(1), "a");
  cluster.settle(outside(1, 2));
  cluster.timeOut(1);
  cluster.settle(outside(1, 2));
  expectStep(
    cluster.node(2).applied === 2 && cluster.core(3).log.lastIndex === 1,
    "the commit of an entry without node 3",
  );
  cluster.takeSnapshot(cluster.node(2), 0);
  expectStep(cluster.core(2).log.baseIndex === 2, "the compaction of the whole log of node 2");

  cluster.crash(cluster.node(1));
  for (let attempt = 0; attempt < 3 && cluster.core(3).role !== "leader"; attempt += 1) {
    cluster.timeOut(3);
    cluster.settle(outside(2, 3));
  }
  return verdictOf(monitor, {
    held: "node 2 did not vote for a candidate whose log is shorter than what it has compacted",
    broke: "node 2 forgot the term of what it had compacted, and voted for a candidate that lacks it",
  });
}
