/**
 * Multicast to all reachable nodes, over trees that the sender computes and the packet carries.
 *
 * As in lashup, a packet travels down the sender's tree and, for redundancy, also down the tree of a random neighbour.
 * Each node forwards the subtrees below it, so no node needs to agree with the sender about routes. Neighbours repair
 * what the trees miss. A subscriber is called once per copy, at most `replication` times, or only once with
 * `isDeduplicated`. Beyond that, a node sees a message again only if it has rebooted, or if the origin was silent for
 * `forgetUs`.
 */
import type { DatagramSocket, Host } from "../../../sim/host.ts";
import { copyOfBytes, demandLike } from "../../kit/demands.ts";
import { openLarge } from "../../kit/large-datagrams.ts";
import { Listeners } from "../listeners.ts";
import type { Branch, Multicast, MulticastMessage, Routes } from "../membership.ts";
import type { MulticastRecord } from "../../../checkers/membership/record.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { PacketCache } from "./packet-cache.ts";
import { CopyCounter } from "./copy-counter.ts";
import { idOf, type MulticastWire, multicastCodec, type Packet } from "./message.ts";
import type { MulticastOptions } from "./options.ts";
import { Repair } from "./repair.ts";

type Listener = (message: MulticastMessage) => void;

export type MulticastParts = { readonly host: Host; readonly overlay: Overlay; readonly routes: Routes };

/** Starts the multicast layer. Listeners are called from synchronous handlers, so they must not queue microtasks. */
export function startMulticast(parts: MulticastParts, options: MulticastOptions): Multicast {
  return new TreeMulticast(parts, options);
}

class TreeMulticast implements Multicast {
  readonly #host: Host;
  readonly #overlay: Overlay;
  readonly #routes: Routes;
  readonly #options: MulticastOptions;
  readonly #copyCounter: CopyCounter;
  readonly #kept: PacketCache;
  readonly #repair: Repair;
  readonly #socket: DatagramSocket<MulticastWire>;
  readonly #listeners: Map<string, Listeners<MulticastMessage>> = new Map();
  #number = 0;

  constructor({ host, overlay, routes }: MulticastParts, options: MulticastOptions) {
    this.#host = host;
    this.#overlay = overlay;
    this.#routes = routes;
    this.#options = options;
    this.#copyCounter = new CopyCounter(options);
    this.#kept = new PacketCache(options);
    this.#repair = new Repair({
      host,
      options,
      copyCounter: this.#copyCounter,
      kept: this.#kept,
      neighbours: () => overlay.activeView(),
      send: (peer, message) => this.#send(peer, message),
    });
    this.#socket = openLarge(host, {
      port: options.port,
      codec: multicastCodec,
      onMessage: (message, from) => this.#receive(message, from.host),
      sync: true,
    });
    overlay.onChange(({ kind, peer }) => {
      if (kind === "up") this.#repair.linkUp(peer);
    });
    this.#scheduleTrim();
  }

  send(topic: string, bytes: Uint8Array): string {
    demandLike("topic", topic, "");
    // Copy the payload, because the packet is kept for repairs and the caller may reuse its buffer.
    const payload = copyOfBytes("payload", bytes);
    this.#number += 1;
    const packet: Packet = {
      origin: this.#host.name,
      boot: this.#host.boot.incarnation,
      number: this.#number,
      topic,
      payload,
    };
    this.#observe("sent", packet);
    this.#copyCounter.count(packet, this.#nowUs);
    this.#keep(packet);
    const { ttl, replication } = this.#options;
    const tree = this.#routes.tree();
    if (tree !== null) this.#pass(packet, tree.children, ttl);
    for (const root of this.#replicaRoots(replication - 1)) {
      const other = this.#routes.tree(root);
      if (other !== null) this.#send(root, { type: "packet", packet, children: other.children, ttl });
    }
    return idOf(packet);
  }

  subscribe(topic: string, listener: Listener): void {
    demandLike("subscribe", { topic, listener }, { topic: "", listener: Function });
    const listeners = this.#listeners.get(topic) ?? new Listeners(this.#host);
    this.#listeners.set(topic, listeners);
    listeners.add(listener);
  }

  /** Picks up to `count` distinct random neighbours, whose trees carry the redundant copies of a packet. */
  #replicaRoots(count: number): string[] {
    const candidates = [...this.#overlay.activeView()];
    const roots: string[] = [];
    while (roots.length < count && candidates.length > 0) {
      roots.push(candidates.splice(this.#host.random.below(candidates.length), 1)[0]!);
    }
    return roots;
  }

  #receive(message: MulticastWire, from: string): void {
    if (message.type === "packet") {
      this.#pass(message.packet, message.children, message.ttl - 1);
      this.#take(message.packet);
    } else if (message.type === "have") this.#repair.receiveHave(message.names, from);
    else this.#repair.receiveGraft(message.names, from);
  }

  #pass(packet: Packet, children: readonly Branch[], ttl: number): void {
    if (children.length === 0) return;
    if (ttl <= 0) {
      this.#host.mark("multicast.ttl-over");
      return;
    }
    for (const child of children) this.#send(child.node, { type: "packet", packet, children: child.children, ttl });
  }

  #take(packet: Packet): void {
    // A neighbour's tree also contains the origin, which forwards its own packet but does not deliver it.
    if (packet.origin === this.#host.name) return;
    const before = this.#copyCounter.count(packet, this.#nowUs);
    if (before === null) {
      this.#host.mark("multicast.too-old");
      return;
    }
    if (before === 0) this.#keep(packet);
    const { isDeduplicated, replication } = this.#options;
    if (before < (isDeduplicated ? 1 : replication)) this.#deliver(packet);
  }

  #keep(packet: Packet): void {
    this.#kept.add(packet, this.#nowUs);
    this.#repair.arrived(packet);
  }

  #deliver(packet: Packet): void {
    const listeners = this.#listeners.get(packet.topic);
    if (listeners === undefined) return;
    this.#observe("delivered", packet);
    const { origin, topic, payload } = packet;
    listeners.notify({ origin, id: idOf(packet), topic, payload });
  }

  #observe(kind: "sent" | "delivered", packet: Packet): void {
    this.#host.observe(
      "membership.multicast",
      (): MulticastRecord => ({
        host: this.#host.name,
        incarnation: this.#host.boot.incarnation,
        kind,
        id: idOf(packet),
        topic: packet.topic,
      }),
    );
  }

  #scheduleTrim(): void {
    this.#host.timers.after(
      this.#options.keepUs,
      () => {
        this.#kept.trim(this.#nowUs);
        this.#copyCounter.forget(this.#nowUs);
        this.#scheduleTrim();
      },
      { sync: true },
    );
  }

  get #nowUs(): number {
    return this.#host.clock.monotonicUs();
  }

  #send(peer: string, message: MulticastWire): void {
    this.#socket.send({ host: peer, port: this.#options.port }, message);
  }
}
