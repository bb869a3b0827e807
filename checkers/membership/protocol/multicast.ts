/** A packet follows the sender's trees, is forwarded as its tree says, and is delivered as often as allowed. */
import type { Branch, MulticastWire, Names, Numbers, PacketName } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import { type RepairLimits, repairRules } from "./repair.ts";
import { treeOf } from "./routes.ts";
import { idOf } from "./values.ts";

export type MulticastLimits = RepairLimits &
  Numbers<"ttl" | "replication" | "windowMax"> & { readonly isDeduplicated: boolean };

/** The copies of each packet of one boot of an origin. Numbers up to `low` are too old. */
type Window = { readonly copies: Map<number, number>; low: number };

const WRONG_TREE = "sent its message down a wrong tree";

export function multicastRules(node: NodeModel, limits: MulticastLimits): void {
  const rules = node.rules("membership-forwarding");
  const windows = new Map<string, Window>();
  let topics: Names = [];
  let delivered: object[] = [];

  const windowOf = ({ origin, boot }: PacketName): Window => {
    const key = `${origin}#${boot}`;
    if (!windows.has(key)) windows.set(key, { copies: new Map(), low: 0 });
    return windows.get(key)!; // just set
  };
  const arrived = repairRules(node, limits, (name) => {
    const { low, copies } = windowOf(name);
    return name.origin !== node.self && name.number > low && !copies.has(name.number);
  });

  /** Returns the number of earlier copies, which is infinite for a packet that must be dropped. */
  const count = (name: PacketName): number => {
    const window = windowOf(name);
    if (name.origin === node.self || name.number <= window.low) return Number.POSITIVE_INFINITY;
    const before = window.copies.get(name.number) ?? 0;
    window.copies.set(name.number, before + 1);
    for (const oldest of window.copies.keys()) {
      if (window.copies.size <= limits.windowMax) break;
      window.copies.delete(oldest);
      window.low = Math.max(window.low, oldest);
    }
    return before;
  };

  node.on("started", (started) => {
    topics = started.topics;
  });
  node.on("delivered", (message) => delivered.push(message));

  node.onReceived("multicast", (message) => {
    if (message.type !== "packet") return undefined;
    const { packet, ttl } = message;
    const { origin, topic } = packet;
    const id = idOf(packet);
    const before = count(packet);
    if (before === 0) arrived(id);
    const isDue = topics.includes(topic) && before < (limits.isDeduplicated ? 1 : limits.replication);
    delivered = [];
    return (step) => {
      const next = ttl > 1 ? message.children : [];
      rules.replies(
        step,
        next.map(({ node: to, children }) => ({ to, message: { type: "packet", packet, children, ttl: ttl - 1 } })),
      );
      rules.equal(delivered, isDue ? [{ id, origin, topic }] : [], `made wrong deliveries of copy ${before + 1}`);
    };
  });

  ownMessageRules(node, limits, arrived);
}

function ownMessageRules(node: NodeModel, limits: MulticastLimits, arrived: (id: string) => void): void {
  const rules = node.rules("membership-forwarding");
  const send = rules.duties(() => "send its message down all its trees");
  /** What is left to send of the node's latest message. */
  let own = { id: "", branches: [] as Branch[], roots: [] as string[], rootsMin: 0, sent: [] as Branch[] };

  const review = (): void => {
    if (own.branches.length > 0 || own.roots.length < own.rootsMin) send.owe(0);
    else send.settle();
  };

  node.on("multicast", ({ kind, id }) => {
    if (kind !== "sent") return;
    if (send.settle()) rules.fail(`did not send ${own.id} down all its trees`);
    arrived(id);
    // A neighbour without a record may have no tree.
    const hasTrees = node.active.every((peer) => node.records.has(peer));
    const rootsMin = hasTrees ? Math.min(limits.replication - 1, node.active.length) : 0;
    own = { id, branches: [...treeOf(node, node.self).children], roots: [], rootsMin, sent: [] };
    review();
  });

  node.onSent("multicast", (message: MulticastWire, peer) => {
    if (message.type !== "packet" || node.step?.layer === "multicast") return;
    const given = { node: peer, children: message.children };
    // The tree of a neighbour leads back to this node, and its own tree does not.
    const at = node.hasSlack ? own.branches.findIndex((each) => each.node === peer && !has(given, node.self)) : 0;
    let [branch] = at < 0 ? [] : own.branches.splice(at, 1);
    if (branch !== undefined && node.hasSlack) {
      // Only the whole tree shows under which of its possible parents a node hangs.
      branch = given;
      own.sent.push(given);
      const tree = { node: node.self, children: own.sent };
      if (own.branches.length === 0) rules.same(tree, treeOf(node, node.self, tree), WRONG_TREE);
    } else if (branch === undefined) {
      if (!node.active.includes(peer) || own.roots.includes(peer) || own.roots.push(peer) >= limits.replication)
        rules.fail(`sent ${own.id} to ${peer}, which is one copy too many`);
      branch = treeOf(node, peer, given);
    }
    const sent = { id: idOf(message.packet), node: peer, children: message.children, ttl: message.ttl };
    rules.same(sent, { id: own.id, ...branch, ttl: limits.ttl }, WRONG_TREE);
    review();
  });
}

function has({ node, children }: Branch, name: string): boolean {
  return node === name || children.some((child) => has(child, name));
}
