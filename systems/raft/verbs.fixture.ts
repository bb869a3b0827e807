/** What scripts do with a cluster of cores: the verbs of the golden scripts, and of the directed cases. */
import type { TestCluster, TestNode } from "./cluster.fixture.ts";
import type { Message, NodeId } from "./message.ts";

type IsBlocked = (message: Message) => boolean;

/** True for messages that leave this group or come from outside: for `settle`, which drops them. */
export function outside(...ids: readonly NodeId[]): IsBlocked {
  return ({ from, to }) => !ids.includes(from) || !ids.includes(to);
}

/**
 * The node stands for election, again if it has to, until it leads. Messages that `isBlocked` are lost. Throws when it
 * never leads.
 */
export function elect(cluster: TestCluster, id: NodeId, isBlocked: IsBlocked): void {
  for (let attempt = 0; attempt < 3 && cluster.core(id).role !== "leader"; attempt += 1) {
    cluster.timeOut(id);
    cluster.settle(isBlocked);
  }
  if (cluster.core(id).role !== "leader") throw new Error(`The script went astray: node ${id} was not elected.`);
}

/** Some of the leader's heartbeats, with all that they set off. */
export function beat(cluster: TestCluster, id: NodeId, isBlocked?: IsBlocked): void {
  for (let round = 0; round < 8; round += 1) {
    cluster.timeOut(id);
    cluster.settle(isBlocked);
  }
}

/** Everything that the node wants persisted becomes durable. */
export function save(cluster: TestCluster, node: TestNode): void {
  while (cluster.startSave(node)) cluster.finishSave(node);
}

/** The messages of a kind on their way between two nodes, taken off the network: to be delivered by hand, or lost. */
export function take<K extends Message["kind"]>(
  cluster: TestCluster,
  kind: K,
  from: NodeId,
  to: NodeId,
): Extract<Message, { kind: K }>[] {
  const fits = (message: Message): boolean => message.kind === kind && message.from === from && message.to === to;
  const taken = cluster.network.filter(fits);
  cluster.network = cluster.network.filter((message) => !fits(message));
  return taken as Extract<Message, { kind: K }>[];
}
