/**
 * Rules for multicast repair: a node announces the packets that it received, requests those that it lacks, serves those
 * that it keeps, and lets them expire. The multicast trees usually deliver a packet first, so without these rules a
 * broken repair would show only after an unlucky loss.
 */
import type { Numbers, PacketName } from "./boundary.ts";
import { boundOf } from "./deadlines.ts";
import type { NodeModel } from "./node.ts";
import { idOf } from "./values.ts";

export type RepairLimits = Numbers<
  "announceUs" | "announceTimes" | "graftUs" | "keepUs" | "keepCountMax" | "missingMax" | "windowMax"
>;

/** A multicast packet that the node has kept since `atUs`. `unaware` lists the neighbours that may lack it. */
type Kept = { readonly atUs: number; unaware: readonly string[] };

/** The packet numbers that have arrived from one boot of a sender. */
type Arrivals = { readonly numbers: Set<number>; highest: number };

const PROPERTY = "membership-announcements";

export function repairRules(node: NodeModel, limits: RepairLimits): void {
  const origins = new Map<string, Arrivals>();
  const arrivalsOf = ({ origin, boot }: PacketName): Arrivals => {
    const arrivals = origins.get(`${origin}#${boot}`) ?? { numbers: new Set(), highest: 0 };
    origins.set(`${origin}#${boot}`, arrivals);
    return arrivals;
  };
  /**
   * True if the node must accept this packet as new. Once its deduplication window is full, a node may treat any number
   * below the highest as a duplicate.
   */
  const isWanted = (name: PacketName): boolean => {
    const { numbers, highest } = arrivalsOf(name);
    const isInWindow = numbers.size < limits.windowMax || name.number > highest;
    return name.origin !== node.self && !numbers.has(name.number) && isInWindow;
  };
  const keep = offerRules(node, limits);
  const found = graftRules(node, limits, isWanted);

  node.on("multicast", ({ kind, id }) => {
    if (kind === "sent") keep(id, node.active);
  });

  node.onReceived("multicast", (message, peer) => {
    if (message.type !== "packet") return;
    const { packet } = message;
    const arrivals = arrivalsOf(packet);
    if (packet.origin === node.self || arrivals.numbers.has(packet.number)) return;
    const others = node.active.filter((other) => other !== peer && other !== packet.origin);
    const isKept = isWanted(packet);
    keep(idOf(packet), isKept ? others : null);
    found(idOf(packet), isKept);
    arrivals.numbers.add(packet.number);
    arrivals.highest = Math.max(arrivals.highest, packet.number);
  });
}

/**
 * Registers the rules for announcing and serving packets. Returns the function to call when a packet first arrives,
 * with the neighbours that may lack it, or with null if the node may drop it.
 */
function offerRules(node: NodeModel, limits: RepairLimits): (id: string, unaware: readonly string[] | null) => void {
  const obligations = node.obligations(PROPERTY);
  const announce = obligations.deadlines((id) => `announce ${id} to a neighbour`);
  const serve = obligations.deadlines((id) => `send the requested packet ${id}`);
  const kept = new Map<string, Kept | null>();

  const release = (id: string, peer: string): void => {
    const packet = kept.get(id);
    if (packet == null) return;
    packet.unaware = packet.unaware.filter((other) => other !== peer);
    if (packet.unaware.length === 0) announce.remove(id);
  };

  const onAnnounced = (id: string): void => {
    announce.remove(id);
    const keptUs = node.nowUs - Math.max(kept.get(id)?.atUs ?? node.nowUs, node.awakeUs);
    if (keptUs > boundOf(limits.keepUs))
      obligations.fail(`still offers ${id} after ${keptUs} us, but packets are kept for ${limits.keepUs} us`);
  };

  node.on("view", ({ dropped }) => {
    for (const peer of dropped) for (const id of announce.open.keys()) release(id, peer);
  });
  // Cancel the pending announcements, because their packets may have expired during the pause.
  node.on("resumed", () => announce.open.clear());

  node.onReceived("multicast", (message, peer) => {
    if (message.type === "packet") release(idOf(message.packet), peer);
    else if (message.type === "have") for (const name of message.names) release(idOf(name), peer);
    else if (message.type === "graft" && node.active.includes(peer)) {
      for (const id of message.names.map(idOf)) {
        const packet = kept.get(id);
        if (packet != null && node.nowUs - packet.atUs < limits.keepUs / 2) serve.expect(0, id);
      }
    }
  });

  node.onSent("multicast", (message, peer) => {
    if (message.type === "have") for (const name of message.names) onAnnounced(idOf(name));
    else if (message.type === "packet") {
      release(idOf(message.packet), peer);
      serve.remove(idOf(message.packet));
    }
  });

  return (id, unaware) => {
    kept.set(id, unaware && { atUs: node.nowUs, unaware });
    if (unaware !== null && unaware.length > 0 && limits.announceTimes > 0) announce.expect(limits.announceUs, id);
    if (kept.size <= limits.keepCountMax) return;
    const oldest = kept.keys().next().value!; // the map is not empty
    kept.delete(oldest);
    announce.remove(oldest);
    serve.remove(oldest);
  };
}

/**
 * Registers the rules for requesting (grafting) announced packets that the node lacks. Returns the function to call
 * when a packet first arrives.
 */
function graftRules(
  node: NodeModel,
  { graftUs, keepUs, missingMax }: RepairLimits,
  isWanted: (name: PacketName) => boolean,
): (id: string, isKept: boolean) => void {
  const obligations = node.obligations(PROPERTY);
  const ask = obligations.deadlines((id) => `ask for the announced packet ${id}`);
  const askAgain = obligations.deadlines((id) => `ask again for the announced packet ${id}`);
  /** The packets that the node may be waiting for, each with the time of its first announcement. */
  const missing = new Map<string, number>();
  const arrived = new Set<string>();

  node.onReceived("multicast", (message, peer) => {
    if (message.type !== "have") return;
    for (const name of message.names) {
      const id = idOf(name);
      if (name.origin === node.self || arrived.has(id) || missing.has(id)) continue;
      missing.set(id, node.nowUs);
      if (isWanted(name) && missing.size <= missingMax && node.active.includes(peer)) ask.expect(2 * graftUs, id);
    }
  });

  node.onSent("multicast", (message) => {
    if (message.type !== "graft") return;
    for (const id of message.names.map(idOf)) {
      askAgain.remove(id);
      // Require a retry only while the announcing neighbours still keep the packet.
      if (ask.remove(id) && node.nowUs + 4 * graftUs < missing.get(id)! + keepUs) askAgain.expect(2 * graftUs, id);
    }
  });

  // Cancels all required packet requests. Their time may have run out during a pause, and a former neighbour need not
  // be asked.
  const excuse = (): void => {
    ask.open.clear();
    askAgain.open.clear();
  };
  node.on("resumed", excuse);
  node.on("view", ({ dropped }) => dropped.length > 0 && excuse());

  return (id, isKept) => {
    arrived.add(id);
    // A packet that the node drops as too old may still count towards `missingMax`, so it stays in `missing`.
    if (isKept) missing.delete(id);
    ask.remove(id);
    askAgain.remove(id);
  };
}
