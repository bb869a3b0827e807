import { expect, test } from "vitest";
import { TestCluster } from "./cluster.fixture.ts";
import { beat, elect, outside, save } from "./verbs.fixture.ts";

/** The schedule of testdata/cut-promotion.txt. */
test("a learner that had to lead resigns without counting as removed", () => {
  const options = { hasPreVote: false, hasCheckQuorum: false };
  const cluster = new TestCluster({ size: 3, spares: 1, seed: 1, observe: () => undefined, options });
  const first = cluster.node(1);
  elect(cluster, 1, () => false);
  cluster.change(first, { add: [4] });
  beat(cluster, 1);
  cluster.change(first, { promote: [4] });
  save(cluster, first);
  cluster.network = [];
  cluster.boot(first);
  elect(cluster, 3, (message) => outside(2, 3)(message) || message.kind === "append");
  beat(cluster, 3, outside(3, 4));
  cluster.crash(cluster.node(3));
  for (const id of [2, 1, 4]) {
    cluster.timeOut(id);
    cluster.settle();
  }
  expect([cluster.marks.get("raft.learner-resigned"), cluster.marks.get("raft.leader-removed")]).toEqual([
    1,
    undefined,
  ]);
});
