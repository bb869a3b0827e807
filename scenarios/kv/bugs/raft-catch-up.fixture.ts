/** RAFT-16 and RAFT-17: a node must catch up although no client writes. */
import type { TestCluster } from "../../../systems/raft/cluster.fixture.ts";
import { expectStep, type Verdict } from "../../witness.fixture.ts";
import { beat, elect, loseAll, openCluster, outside, restart } from "./cluster.fixture.ts";

function hasApplied(cluster: TestCluster, id: number, index: number): Verdict {
  const { applied } = cluster.node(id);
  return { violated: applied < index ? ["raft-applied"] : [], told: `node ${id} has applied ${applied} of ${index}` };
}

/** The leader commits a write and fails before its followers hear of the commit. */
export async function witnessRaft16(root: string): Promise<Verdict> {
  const { cluster } = await openCluster(root, 3);
  elect(cluster, 1, () => false);
  const index = cluster.propose(cluster.node(1), "a");
  cluster.settle();
  expectStep(cluster.core(1).commit === index && cluster.core(2).commit < index, "a commit that only node 1 knows of");
  cluster.crash(cluster.node(1));
  elect(cluster, 2, outside(2, 3));
  beat(cluster, 2);
  return hasApplied(cluster, 2, index);
}

/** Node 3 needs a snapshot, and restarts after its first chunk. */
export async function witnessRaft17(root: string): Promise<Verdict> {
  const { cluster } = await openCluster(root, 3, { chunkBytes: 4 });
  elect(cluster, 1, outside(1, 2));
  const index = cluster.propose(cluster.node(1), "a");
  cluster.settle(outside(1, 2));
  cluster.takeSnapshot(cluster.node(1), 0);
  let laterChunks = 0;
  beat(cluster, 1, (message) => message.kind === "snapshot-chunk" && message.offset > 0 && ++laterChunks > 0);
  expectStep(laterChunks > 0, "a transfer that is past its first chunk");
  loseAll(cluster);
  restart(cluster, cluster.node(3));
  beat(cluster, 1);
  return hasApplied(cluster, 3, index);
}
