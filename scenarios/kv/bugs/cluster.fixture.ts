/** A scripted Raft cluster for witnesses, checked by the unpatched monitor. */
import { RaftMonitor, type RaftProperty } from "../../../checkers/raft/monitor.ts";
import type { TestCluster, TestNode } from "../../../systems/raft/cluster.fixture.ts";
import type { Message, NodeId } from "../../../systems/raft/message.ts";
import type { RaftOptions } from "../../../systems/raft/options.ts";
import { take } from "../../../systems/raft/verbs.fixture.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

export { beat, elect, outside, save, take } from "../../../systems/raft/verbs.fixture.ts";

export type WatchedCluster = { readonly cluster: TestCluster; readonly monitor: RaftMonitor };

/**
 * The plain protocol of the paper: PreVote and CheckQuorum only narrow the windows of these bugs. `spares` are nodes that
 * may become members.
 */
export async function openCluster(
  root: string,
  size: number,
  options: Partial<RaftOptions> = {},
  spares = 0,
): Promise<WatchedCluster> {
  type Fixture = typeof import("../../../systems/raft/cluster.fixture.ts");
  const fixture = await load<Fixture>(root, "systems/raft/cluster.fixture.ts");
  const monitor = new RaftMonitor({ voters: size });
  const cluster = new fixture.TestCluster({
    size,
    spares,
    seed: 1,
    options: { hasPreVote: false, hasCheckQuorum: false, ...options },
    observe: (record) => monitor.observe(record),
  });
  return { cluster, monitor };
}

/** The verdict of a monitor; `told` has to fit both outcomes, the evidence is added. */
export function verdictOf(monitor: RaftMonitor, told: { readonly held: string; readonly broke: string }): Verdict {
  const properties: readonly RaftProperty[] = monitor.violations.map(({ property }) => property);
  if (properties.length === 0) return { violated: [], told: told.held };
  return { violated: properties, told: `${told.broke} (${monitor.violations[0]!.message})` };
}

/** The only message of a kind on its way between two nodes. */
export function takeOne(cluster: TestCluster, kind: Message["kind"], from: NodeId, to: NodeId): Message {
  const taken = take(cluster, kind, from, to);
  expectStep(taken.length === 1, `one ${kind} from node ${from} to node ${to}`);
  return taken[0]!;
}

/** Whatever is on its way is lost. */
export function loseAll(cluster: TestCluster): void {
  cluster.network = [];
}

/** Crashed and booted again, with what was durable. */
export function restart(cluster: TestCluster, node: TestNode): void {
  cluster.crash(node);
  cluster.boot(node);
}
