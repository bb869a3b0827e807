/**
 * Types of the observations that systems/membership publishes and the membership monitors check. Both import this file,
 * so it contains only types.
 */

/** The record types of the membership system, by observation kind. */
export type MembershipRecords = {
  readonly "membership.view": ViewRecord;
  readonly "membership.view-file": ViewFileRecord;
  /** The name of an unreachable node that the periodic probe recommends to the overlay as a neighbour. */
  readonly "membership.recommended": string;
  /** SWIM: the node could not write this incarnation number to disk. */
  readonly "membership.incarnation-refused": number;
  readonly "membership.down": DownRecord;
  readonly "membership.detector": DetectorRecord;
  readonly "membership.record": MembershipRecord;
  readonly "membership.reach": ReachRecord;
  readonly "membership.kv": KvRecord;
  readonly "membership.kv-ready": KvReady;
  readonly "membership.kv-taken": KvTaken;
  readonly "membership.kv-unreadable": { readonly key: string; readonly error: string };
  readonly "membership.kv-known": KvKnown;
  readonly "membership.multicast": MulticastRecord;
  /** A client requests a change of the replicated map from a node. The value is the client's request number. */
  readonly "membership.asked": number;
  readonly "membership.acknowledged": AcknowledgedRecord;
};

/** "membership.view": a node's active and passive views, reported at boot and after each change of either. */
export type ViewRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly active: readonly string[];
  readonly passive: readonly string[];
};

/** "membership.view-file": the node read its saved views at boot, or began or finished writing them. */
export type ViewFileRecord = {
  /**
   * The stage of the file operation. `unreadable` and `failed` mean disk errors. A missing or damaged file is `loaded`
   * without names.
   */
  readonly step: "loaded" | "unreadable" | "saving" | "saved" | "failed";
  readonly names: readonly string[];
};

/** "membership.down": this node lost a neighbour that it did not choose to drop. */
export type DownRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly peer: string;
  readonly reason: "ping" | "disconnect" | "suspect";
  /** On this host's monotonic clock: when the first probe without a response was sent, or the disconnect arrived. */
  readonly sinceUs: number;
};

/** "membership.record": this node accepted or trimmed (expired) a membership record, possibly its own. */
export type MembershipRecord = {
  readonly host: string;
  readonly incarnation: number;
  /** The time of the event, on the host's monotonic clock. */
  readonly atUs: number;
  readonly about: string;
  readonly epoch: number;
  readonly clock: number;
  /** The neighbours that the membership record lists. Absent if the record was trimmed. */
  readonly activeView?: readonly string[];
  readonly removed?: true;
};

/**
 * "membership.reach": the set of nodes that this node can reach has changed. `reachable` is sorted, and includes the
 * node itself.
 */
export type ReachRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly reachable: readonly string[];
};

/** The vector clock of a key: for each writer (actor), the number of its operations that the value includes. */
export type KvClock = { readonly [actor: string]: number };

/** "membership.kv": this value of a key is durable at this node. At boot, it reports a value found on disk. */
export type KvRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly key: string;
  readonly clock: KvClock;
  /** A hash of the key, clock and value. */
  readonly hash: number;
  /** Decodes the value for display in a violation. */
  readonly value?: () => unknown;
};

/** "membership.detector": a conclusion of a node's failure detector. `atUs` is on the host's monotonic clock. */
export type DetectorRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly atUs: number;
  readonly peer: string;
} & DetectorFact;

export type DetectorFact =
  /**
   * SWIM: the node accepted a status of the peer from a message (`heard`), or the peer did not refute a suspicion in
   * time (`concluded`).
   */
  | {
      readonly kind: "heard" | "concluded";
      readonly condition: "alive" | "suspect" | "dead";
      /** The peer's SWIM incarnation number, which is distinct from its boot number. */
      readonly version: number;
    }
  /** SWIM: the node may announce this incarnation number of its own from now on. `peer` is the node itself. */
  | { readonly kind: "own"; readonly version: number }
  /** The node accepted the peer's response to the probe `sequence` as a sign of life. */
  | { readonly kind: "answered"; readonly sequence: number };

/** "membership.kv-ready": the node has reported everything on its disk. */
export type KvReady = { readonly host: string; readonly incarnation: number };

/** "membership.kv-taken": this node has applied a version of a key in memory, but not yet written it to disk. */
export type KvTaken = Pick<KvRecord, "host" | "incarnation" | "key" | "clock">;

/** "membership.kv-known": this node now assumes that a peer, in the given boot, has these values. */
export type KvKnown = {
  readonly host: string;
  readonly incarnation: number;
  readonly peer: string;
  readonly boot: number;
  readonly entries: readonly Pick<KvRecord, "key" | "clock">[];
};

/** "membership.multicast": a message was sent, or one copy of it was handed to the subscribers of its topic. */
export type MulticastRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly kind: "sent" | "delivered";
  readonly id: string;
  readonly topic: string;
};

/** "membership.acknowledged": a client received a node's acknowledgement of a change to the replicated map. */
export type AcknowledgedRecord = {
  readonly ask: number;
  readonly node: string;
  readonly key: string;
  readonly clock: KvClock;
  /** For a compare-and-set, the clock that the client expected the key to have. */
  readonly expected?: KvClock;
};
