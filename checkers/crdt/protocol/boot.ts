/** What all obligations know about one boot of a replica, and how they report. */
import type { Counts } from "./counts.ts";
import type { Status } from "./step.ts";

/** Stored failures of deleted rules have the names crdt-inputs, crdt-progress, crdt-status and crdt-traffic. */
export type Property =
  /** Acknowledgements are true, and a trim waits until all peers name the same boots. */
  | "crdt-releases"
  /** Trims, and updates after a restart, rest on reports that are true. */
  | "crdt-stability"
  /** A replica refuses no valid update, and takes none that it must not. */
  | "crdt-admission"
  /** In operations mode, a replica contains no update without its causes. */
  | "crdt-causality"
  /** Replicas with the same updates have the same digest. */
  | "crdt-digests"
  /** A round's payload is limited by `roundBytesMax`. */
  | "crdt-budget"
  /** A replica acts within a bound of rounds when it learns that it or a peer lacks an update. */
  | "crdt-stalled";

export type ProtocolOptions = {
  readonly nodes: readonly string[];
  readonly mode: "deltas" | "operations" | "keyed";
  readonly roundUs: number;
  readonly roundBytesMax: number;
  /** The most rounds that the system waits on purpose, before it retries, relays or gives up a transfer. */
  readonly waitRoundsMax: number;
  readonly trimming: { readonly catchUpPeers: number } | null;
};

/** What is known of all replicas. */
export type Shared = {
  /** For each message, the status of its sender when it was sent. */
  readonly origins: WeakMap<object, Status>;
  /** By the name of an update, its logical time and what its replica contained before it. */
  readonly updates: Map<string, { readonly time: number; readonly past: Counts }>;
  /** For each set of updates, the first digest that a replica has sent of it. */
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
  readonly heard: Map<string, number> = new Map();

  constructor(host: string, incarnation: number, options: ProtocolOptions, shared: Shared) {
    this.host = host;
    this.incarnation = incarnation;
    this.actor = `${host}#${incarnation}`;
    this.peers = options.nodes.filter((node) => node !== host);
    this.options = options;
    this.shared = shared;
  }

  /** `what` continues a sentence about the replica. */
  violate(property: Property, what: string): void {
    this.shared.add(property, this.host, `${this.host} ${what}.`);
  }

  bootOf(peer: string): number {
    return this.heard.get(peer) ?? 0;
  }

  actorOf(peer: string): string {
    return `${peer}#${this.bootOf(peer)}`;
  }
}
