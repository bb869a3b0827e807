/**
 * What the layers of membership observe: plain data, which systems/membership makes and monitors judge. Types alone:
 * both sides import this file.
 */

/** The record types of the membership system, by observation kind. */
export type MembershipRecords = {
  readonly "membership.view": ViewRecord;
  readonly "membership.view-file": ViewFileRecord;
  /** The probe recommends this unreachable node to the overlay. */
  readonly "membership.recommended": string;
  /** SWIM: the disk refused this incarnation number. */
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
  /** A client requests a change from a node. The record is the request number. */
  readonly "membership.asked": number;
  readonly "membership.acknowledged": AcknowledgedRecord;
};

/** "membership.view": after each change of either view, and at the boot. */
export type ViewRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly active: readonly string[];
  readonly passive: readonly string[];
};

/** "membership.view-file": the views were read at boot, or a write of them began or ended. */
export type ViewFileRecord = {
  /** `unreadable` and `failed` stand for disk errors. A missing or damaged file is `loaded` without names. */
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

/** "membership.record": this node accepted or trimmed a record, possibly its own. */
export type MembershipRecord = {
  readonly host: string;
  readonly incarnation: number;
  /** On the monotonic clock of the host. */
  readonly atUs: number;
  readonly about: string;
  readonly epoch: number;
  readonly clock: number;
  /** Absent for a trimmed record. */
  readonly activeView?: readonly string[];
  readonly removed?: true;
};

/** "membership.reach": the set of nodes that this one reaches has changed, itself included, sorted. */
export type ReachRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly reachable: readonly string[];
};

/** Operations on a key that a value has seen, by actor. */
export type KvClock = { readonly [actor: string]: number };

/** "membership.kv": this value of a key is durable at this node; at a boot, what was found on the disk. */
export type KvRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly key: string;
  readonly clock: KvClock;
  /** Of key, clock and value. */
  readonly hash: number;
  /** Decodes the value, to show it. */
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
  /** SWIM: news of the peer was accepted from a message (`heard`), or the peer did not refute in time (`concluded`). */
  | {
      readonly kind: "heard" | "concluded";
      readonly condition: "alive" | "suspect" | "dead";
      /** The peer's incarnation in SWIM's sense. */
      readonly version: number;
    }
  /** SWIM: from now on others may hear of this incarnation of the node itself, which is the peer here. */
  | { readonly kind: "own"; readonly version: number }
  /** An answer to this probe, or a later one, ended the wait for the peer. */
  | { readonly kind: "answered"; readonly sequence: number };

/** "membership.kv-ready": the node has reported everything on its disk. */
export type KvReady = { readonly host: string; readonly incarnation: number };

/** "membership.kv-taken": this node has the value in memory, but not yet on disk. */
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

/** "membership.acknowledged": a client has the answer to the change that it asked a node for. */
export type AcknowledgedRecord = {
  readonly ask: number;
  readonly node: string;
  readonly key: string;
  readonly clock: KvClock;
  /** What a compare-and-set was to find. */
  readonly expected?: KvClock;
};
