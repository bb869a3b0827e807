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

export function multicastRules(node: NodeModel, limits: MulticastLimits): void {
  const rules = node.rules("membership-forwarding");
  const send = rules.duties(() => "send its message down all its trees");
  const windows = new Map<string, Window>();
  let topics: Names = [];
  let delivered: object[] = [];
  /** What is left to send of the node's latest message. */
  let own = { id: "", branches: [] as Branch[], roots: [] as string[], rootsMin: 0 };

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
    own = { id, branches: [...treeOf(node, node.self).children], roots: [], rootsMin };
    review();
  });

  node.onSent("multicast", (message: MulticastWire, peer) => {
    if (message.type !== "packet" || node.step?.layer === "multicast") return;
    let branch = own.branches.shift();
    if (branch === undefined) {
      if (!node.active.includes(peer) || own.roots.includes(peer) || own.roots.push(peer) >= limits.replication)
        rules.fail(`sent ${own.id} to ${peer}, which is one copy too many`);
      branch = treeOf(node, peer);
    }
    const sent = { id: idOf(message.packet), node: peer, children: message.children, ttl: message.ttl };
    rules.equal(sent, { id: own.id, ...branch, ttl: limits.ttl }, "sent its message down a wrong tree");
    review();
  });
}
