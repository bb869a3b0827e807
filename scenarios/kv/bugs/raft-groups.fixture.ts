/** Bugs of groups whose members change. */
import type { Message } from "../../../systems/raft/message.ts";
import { withRealStore } from "./real-store.fixture.ts";
import { expectStep, type Verdict } from "../../witness.fixture.ts";
import { beat, elect, openCluster, outside, restart, verdictOf } from "./cluster.fixture.ts";

/** PUB-08: the schedule of Ongaro's message to raft-dev of 2015-07-10, with member 5 a learner before. */
export async function witnessPub08(root: string): Promise<Verdict> {
  const { cluster, monitor } = await openCluster(root, 4, {}, 1);
  const node = (id: number): (typeof cluster.nodes)[number] => cluster.node(id);
  elect(cluster, 1, outside(1, 2, 3, 4));
  cluster.change(node(1), { add: [5] });
  beat(cluster, 1);

  // S1 adds S5 to the voters, and only the two of them know.
  expectStep(cluster.change(node(1), { promote: [5] }) === null, "the change of S1");
  cluster.settle(outside(1, 5));

  // S2 leads in the next term, with the votes of S3 and S4, and takes S1 out: two of three are enough now.
  const isWithoutAppends = (message: Message): boolean => outside(2, 3, 4)(message) || message.kind === "append";
  elect(cluster, 2, isWithoutAppends);
  beat(cluster, 2, isWithoutAppends);
  const refusal = cluster.change(node(2), { remove: [1] });
  beat(cluster, 2, outside(2, 3));

  // S1 leads with the votes of S4 and S5: three of five. None of the two who committed the removal was asked.
  cluster.crash(node(2));
  restart(cluster, node(1));
  elect(cluster, 1, outside(1, 4, 5));
  return verdictOf(monitor, {
    held: `S2 had to commit an entry of its own term before it could change the group (${refusal})`,
    broke: "S1 and S2 led with quorums that share no member",
  });
}

/** RAFT-10: a new member is caught up by a snapshot. */
export async function witnessRaft10(root: string): Promise<Verdict> {
  const { cluster, monitor } = await openCluster(root, 3, {}, 1);
  elect(cluster, 1, outside(1, 2, 3));
  cluster.change(cluster.node(1), { add: [4] });
  beat(cluster, 1, outside(1, 2, 3));
  cluster.takeSnapshot(cluster.node(1), 0);
  beat(cluster, 1);
  expectStep(cluster.core(4).log.baseIndex === 2, "the installation of the snapshot at node 4");
  return verdictOf(monitor, {
    held: "node 4 knows the group from the snapshot",
    broke: "node 4 has the snapshot, and does not know the group",
  });
}

/** RAFT-11: an entry reaches the leader and two learners. */
export async function witnessRaft11(root: string): Promise<Verdict> {
  const { cluster, monitor } = await openCluster(root, 3, {}, 2);
  elect(cluster, 1, outside(1, 2, 3));
  cluster.change(cluster.node(1), { add: [4, 5] });
  beat(cluster, 1);
  cluster.propose(cluster.node(1), "a");
  cluster.settle(outside(1, 4, 5));
  return verdictOf(monitor, {
    held: "the entry was not committed while no other voter had it",
    broke: "learners counted for the commit",
  });
}

/** RAFT-12: two of three voters change at once, and those of before hear nothing of it. */
export async function witnessRaft12(root: string): Promise<Verdict> {
  const { cluster, monitor } = await openCluster(root, 3, {}, 2);
  elect(cluster, 1, outside(1, 2, 3));
  cluster.change(cluster.node(1), { add: [4, 5] });
  beat(cluster, 1);
  const refusal = cluster.change(cluster.node(1), { promote: [4, 5], remove: [2, 3] });
  expectStep(refusal === null, "the change");
  cluster.settle(outside(1, 4, 5));
  return verdictOf(monitor, {
    held: "the change waits for a majority of the voters before it",
    broke: "three of all five committed the change, one of them a voter of before",
  });
}

/** RAFT-13: a founder loses its disk and boots again. On the simulator, with the real node. */
export function witnessRaft13(root: string): Promise<Verdict> {
  return withRealStore(root, { seed: "raft-13" }, async (control, monitor) => {
    await control.run(2_000_000);
    control.wipe("n2");
    control.boot("n2");
    await control.run(4_000_000);
    return verdictOf(monitor, {
      held: "the host waits to be replaced",
      broke: "the host came back as the member whose promises it has lost",
    });
  });
}

/** RAFT-14: the leader is lost once the joint configuration is everywhere, and before it ends the change. */
export async function witnessRaft14(root: string): Promise<Verdict> {
  const { cluster } = await openCluster(root, 3, {}, 2);
  elect(cluster, 1, outside(1, 2, 3));
  cluster.change(cluster.node(1), { add: [4, 5] });
  beat(cluster, 1);
  cluster.change(cluster.node(1), { promote: [4, 5], remove: [2, 3] });
  cluster.settle((message: Message) => message.kind === "append-reply");
  cluster.crash(cluster.node(1));
  elect(cluster, 4, outside(2, 3, 4, 5));
  beat(cluster, 4);
  const { voters, outgoing } = cluster.core(4).configuration;
  expectStep(voters.join(" ") === "1 4 5", "the change");
  if (outgoing.length === 0) return { violated: [], told: "the next leader ended the change" };
  return {
    violated: ["group-settles"],
    told: `voters ${outgoing.join(" ")} keep their say, though the change is committed`,
  };
}
