/**
 * The faces of membership: what each layer offers to the layers above it and to a program on the same host.
 *
 *     overlay (HyParView) <- global membership <- routes <- multicast <- kv
 *
 * Each layer is started by a function of its own and can be used alone on the faces below it; `startMembership`
 * (node.ts) ties them all. Everything that a face hands out is only to be read: records, trees and values are shared
 * between nodes and never change.
 */
import type { Clock } from "../crdt/causal/clock.ts";
import type { Overlay } from "./overlay/overlay.ts";

/** The layers of one node, and its member list. */
export type Membership = {
  /** The name of this node. */
  readonly self: string;
  /** Its neighbours. */
  readonly overlay: Overlay;
  /** The neighbours of every node. */
  readonly gm: GlobalMembership;
  /** Reachability and paths. */
  readonly routes: Routes;
  /** Messages to all nodes. */
  readonly multicast: Multicast;
  /** The replicated map. */
  readonly kv: MembershipKv;
  /** All members that this node knows, itself included, sorted by name. After `leave`, the list no longer changes. */
  members(): readonly Member[];
  /**
   * Calls back with the list soon, and again whenever it has changed, each time in an event of its own. Several changes
   * may come as one. An error of the listener is logged. Returns a function that ends the subscription.
   */
  onMembers(listener: (members: readonly Member[]) => unknown): () => void;
  /** Replaces all tags of this node. Throws, and changes nothing, for invalid tags (RangeError) and after `leave`. */
  setTags(tags: Tags): void;
  /**
   * Leaves the cluster until the next boot. Resolves to true once a node that stays has confirmed it. False means that
   * none did within `withinUs` (default: 5 s), or that there is none: this node has left all the same, and the others
   * may list it as left or as failed. A further call tries again.
   */
  leave(withinUs?: number): Promise<boolean>;
  /**
   * Marks a failed member as left on all nodes, and returns true. If it still runs or restarts, it rejoins. Returns false
   * for a member that is alive, and for a name that is not listed. A directory on this node removes the backends of any
   * name that is not alive. Throws, and changes nothing, for this node's own name (RangeError) and after `leave`.
   */
  forget(name: string): boolean;
};

/** Strings by name, of at most 1,024 bytes as JSON. They last until the node restarts. */
export type Tags = { readonly [name: string]: string };

/** An entry of the member list. */
export type Member = {
  /** The name of the node. */
  readonly name: string;
  /** A member has failed if this node does not reach it, and it has neither left nor been forgotten. */
  readonly status: "alive" | "failed" | "left";
  /** Empty until they have arrived, which can be shortly after the member itself. */
  readonly tags: Tags;
};

/** How new a record of a node is: by epoch, then by clock. */
export type RecordVersion = {
  /** The node that the record describes. */
  readonly node: string;
  /** Grows at every boot of the node, by its disk; see gm/epoch.ts. */
  readonly epoch: number;
  /** Counts the changes and refreshes within one epoch, from 1. It is 2^53 - 1 once the node has left. */
  readonly clock: number;
};

/** What a node says of itself: its neighbours. */
export type MemberRecord = RecordVersion & {
  /** Sorted by code points. */
  readonly activeView: readonly string[];
  /** The length of the record's encoding. */
  readonly sizeBytes: number;
};

/** `before` is null for a node that was not known; `after` is null when a record was trimmed. */
export type RecordChange = { readonly before: MemberRecord | null; readonly after: MemberRecord | null };

/** The neighbours of every node, as far as this node knows them. */
export type GlobalMembership = {
  /** The name of this node. */
  readonly self: string;
  /** The number of records. */
  readonly size: number;
  /** The newest record of a node that this one has heard of. */
  record(node: string): MemberRecord | undefined;
  /** All records known, this node's own among them, sorted by node. */
  records(): readonly MemberRecord[];
  /** Called after each accepted or trimmed record, in the same event. */
  onChange(listener: (change: RecordChange) => void): void;
};

/** Nodes that came into reach of this one, or left it. */
export type ReachChange = { readonly added: readonly string[]; readonly removed: readonly string[] };

/** The part of a tree below a node. Immutable, and shared between messages. */
export type Branch = {
  /** The node at the top of the branch. */
  readonly node: string;
  /** The branches of its children. */
  readonly children: readonly Branch[];
  /** The length of the branch's encoding: the node, then its children. */
  readonly sizeBytes: number;
};

/** Reachability and paths, computed from the records that this node has now. Roots default to this node. */
export type Routes = {
  /** The name of this node. */
  readonly self: string;
  /** Whether there is a path to the node. True for this node itself. */
  reachable(node: string): boolean;
  /** The nodes that this one reaches, itself included, sorted. */
  reachableNodes(): readonly string[];
  /** The nodes with a record that this one does not reach, sorted. */
  unreachableNodes(): readonly string[];
  /** From the root to the node, both included; null when there is none. */
  pathTo(node: string, root?: string): readonly string[] | null;
  /** Hops from the root; null when the node is out of reach. */
  distance(node: string, root?: string): number | null;
  /** The children of a node in the tree of the root, sorted. */
  children(node: string, root?: string): readonly string[];
  /** The whole tree of a root; null for a root without a record. */
  tree(root?: string): Branch | null;
  /** Called when the set of reachable nodes changed, throttled: several changes may come as one. */
  onReach(listener: (change: ReachChange) => void): void;
  /**
   * The reachable nodes as of the last `onReach` notification, sorted. A listener that keeps its own set must start
   * from this one: `reachableNodes` can include a change that is reverted before any notification reports it.
   */
  advertisedNodes(): readonly string[];
};

export type MulticastMessage = {
  /** The node that sent it. */
  readonly origin: string;
  /** Unique forever: origin, its boot, and a number. */
  readonly id: string;
  /** The topic that was passed to `send`. */
  readonly topic: string;
  /** The bytes that were passed to `send`. */
  readonly payload: Uint8Array;
};

/** Sends messages to all reachable nodes, by topic. */
export type Multicast = {
  /**
   * Sends to every reachable node that has a subscriber of the topic; the origin's own subscribers are not called.
   * The payload is copied. Returns the id. The map uses the topic "kv".
   */
  send(topic: string, payload: Uint8Array): string;
  /**
   * Called for each copy that is handed over: at most `replication` of them, or one with the option `isDeduplicated`.
   */
  subscribe(topic: string, listener: (message: MulticastMessage) => void): void;
};

/**
 * What was seen of a key, for compare-and-set: the version vector of its value. Empty for a key that does not exist.
 * Send `context.entries` to a client as JSON, and restore it with `Clock.of(entries)` of `seedbed/crdt`.
 */
export type KvContext = Clock;

/** Fields of a value are identified by kind and name: a set "a" and a register "a" are different fields. */
export type KvUpdate =
  | { readonly kind: "add" | "remove"; readonly field: string; readonly members: readonly string[] }
  | { readonly kind: "assign"; readonly field: string; readonly value: string }
  /** Concurrent enable and disable: enabled. */
  | { readonly kind: "enable" | "disable"; readonly field: string }
  | { readonly kind: "increment"; readonly field: string; readonly amount: number }
  /** Removes a whole field, as far as this node has seen it. */
  | { readonly kind: "drop"; readonly field: string; readonly of: KvFieldKind };

export type KvFieldKind = "set" | "register" | "flag" | "counter";

/** A value as plain data; fields in the order of their names. */
export type KvValue = {
  /** Sets in which an add wins over a concurrent remove. */
  readonly sets: ReadonlyMap<string, readonly string[]>;
  /** More than one value when writes were concurrent, sorted. */
  readonly registers: ReadonlyMap<string, readonly string[]>;
  /** Flags for which an enable wins over a concurrent disable. */
  readonly flags: ReadonlyMap<string, boolean>;
  /** The sum of each counter's increments, which is exact up to 2^53. */
  readonly counters: ReadonlyMap<string, number>;
};

export type KvReading = { readonly key: string; readonly value: KvValue; readonly context: KvContext };

export type KvResult =
  | ({ readonly kind: "ok" } & KvReading)
  /** Nothing was changed. "concurrency-violation": the key has another context than the caller's. */
  | { readonly kind: "error"; readonly error: "concurrency-violation" | "overflow" | "too-large" };

export type KvNotice =
  /** The first call of a subscription: all matching keys. */
  | { readonly kind: "present"; readonly entries: readonly KvReading[] }
  /** Keys that changed since the call before, each with its present value. */
  | { readonly kind: "changed"; readonly entries: readonly KvReading[] };

/** An eventually consistent map, of which every node has a durable copy. */
export type MembershipKv = {
  /** All keys with this prefix, sorted. */
  keys(prefix?: string): readonly string[];
  /** The present value; an empty one with an empty context for a key that does not exist. */
  read(key: string): KvReading;
  /**
   * Changes the fields of one key as one transaction. With a context it happens only if the key is still as it was read
   * (an empty context: only if it does not exist). Resolves once the change is durable at this node; the other nodes
   * follow. Rejects with CrdtError, and changes nothing, for an argument of a wrong type, such as a member that is no
   * string or an amount that is no integer.
   */
  requestOp(key: string, context: KvContext | null, updates: readonly KvUpdate[]): Promise<KvResult>;
  /**
   * Calls back with the matching keys at once (in an event of its own), then with changes. Returns what ends the
   * subscription.
   */
  subscribe(prefix: string, listener: (notice: KvNotice) => void): () => void;
};
