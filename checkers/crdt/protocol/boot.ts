/**
 * The context that all checks of the replication protocol share for one boot of a replica, and the reporting of
 * violations.
 */
import type { Counts } from "./counts.ts";
import type { Status } from "./step.ts";

/**
 * The properties that the protocol monitor checks. Stored failures may also name the removed properties crdt-inputs,
 * crdt-progress, crdt-status and crdt-traffic.
 */
export type Property =
  /**
   * A replica acknowledges only what is durable, and trims history only after all peers have reported the same set of
   * boots.
   */
  | "crdt-releases"
  /**
   * A replica trims history, or makes updates after a restart, only on the evidence of its peers' reports, and its own
   * reports are accurate.
   */
  | "crdt-stability"
  /** A replica refuses no valid update, and accepts no update from a message that it must ignore. */
  | "crdt-admission"
  /** An operation-based replica never contains an update without that update's causal dependencies. */
  | "crdt-causality"
  /** Replicas with the same updates send the same digest of their state. */
  | "crdt-digests"
  /** The payload that a replica sends to a peer in one round is limited by `roundBytesMax`. */
  | "crdt-budget"
  /** A replica acts within a bound of rounds when it learns that it or a peer lacks an update. */
  | "crdt-stalled";

export type ProtocolOptions = {
  readonly nodes: readonly string[];
  readonly mode: "deltas" | "operations" | "keyed";
  readonly roundUs: number;
  readonly roundBytesMax: number;
  /** The longest deliberate wait of a replica, in rounds, before it retries, relays or abandons a transfer. */
  readonly waitRoundsMax: number;
  readonly trimming: { readonly catchUpPeers: number } | null;
  /** True if a restarted replica takes over the rights of its earlier boots. */
  readonly inherits?: boolean;
};

/** The monitor's state that is shared across all replicas and boots of a run. */
export type Shared = {
  /** For each message, the status of its sender when it was sent. */
  readonly origins: WeakMap<object, Status>;
  /** For each update id, the update's logical time and the updates that its replica contained before making it. */
  readonly updates: Map<string, { readonly time: number; readonly past: Counts }>;
  /** For each set of updates, the first state digest that any replica sent while holding that set, and the sender. */
  readonly digests: Map<string, { readonly actor: string; readonly digest: string }>;
  add(property: Property, host: string, message: string): void;
};

export class Boot {
  readonly host: string;
  readonly incarnation: number;
  readonly actor: string;
  readonly peers: readonly string[];
  readonly options: ProtocolOptions;
  readonly shared: Shared;
  /** For each peer, the newest boot from which a message has arrived. */
  readonly peerBoots: Map<string, number> = new Map();

  constructor(host: string, incarnation: number, options: ProtocolOptions, shared: Shared) {
    this.host = host;
    this.incarnation = incarnation;
    this.actor = `${host}#${incarnation}`;
    this.peers = options.nodes.filter((node) => node !== host);
    this.options = options;
    this.shared = shared;
  }

  /** Reports a violation. `what` is the predicate of a sentence whose subject is this replica's host. */
  violate(property: Property, what: string): void {
    this.shared.add(property, this.host, `${this.host} ${what}.`);
  }

  bootOf(peer: string): number {
    return this.peerBoots.get(peer) ?? 0;
  }

  actorOf(peer: string): string {
    return `${peer}#${this.bootOf(peer)}`;
  }
}
