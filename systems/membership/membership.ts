/**
 * The interfaces of membership's layers: what each offers to the layers above it, and to a program on the same host.
 *
 *     overlay (HyParView) <- global membership <- routes <- multicast <- kv
 *
 * Each layer has its own start function, and needs only the layers below it. `startMembership` (node.ts) starts them
 * all. Treat everything that these interfaces return as read-only: records, trees and values are shared between nodes.
 */
import type { Clock } from "../crdt/causal/clock.ts";
import type { Overlay } from "./overlay/overlay.ts";

/** A running membership node: its layers and its member list. */
export type Membership = {
  /** The name of this node. */
  readonly self: string;
  /** The overlay layer, which maintains this node's neighbours. */
  readonly overlay: Overlay;
  /** The global membership layer, which knows the neighbours of every node. */
  readonly gm: GlobalMembership;
  /** The routing layer, which computes reachability and paths. */
  readonly routes: Routes;
  /** The multicast layer, which sends messages to all nodes. */
  readonly multicast: Multicast;
  /** The replicated map. */
  readonly kv: MembershipKv;
  /** All members that this node knows, itself included, sorted by name. After `leave`, the list no longer changes. */
  members(): readonly Member[];
  /**
   * Calls the listener with the member list soon, and again after each change, each time in a separate event. Several
   * changes may be reported together. An error thrown by the listener is logged. Returns a function that ends the
   * subscription.
   */
  onMembers(listener: (members: readonly Member[]) => unknown): () => void;
  /** Replaces all tags of this node. Throws, and changes nothing, for invalid tags (RangeError) and after `leave`. */
  setTags(tags: Tags): void;
  /**
   * Leaves the cluster until the next start. Resolves to true once a remaining node has confirmed the leave. Resolves to
   * false if none did within `withinUs` (default: 5 s), or if there is no other node. This node has then still left,
   * but other nodes may list it as either left or failed. Calling it again retries.
   */
  leave(withinUs?: number): Promise<boolean>;
  /**
   * Stops this node, and resolves when its ports and folders are free, so that `startMembership` can start it again on
   * the same host. It first waits for the writes and leaves in progress. Later changes throw or reject. Call `leave`
   * first, or the other nodes list this one as failed.
   */
  stop(): Promise<void>;
  /**
   * Marks a failed member as left on all nodes, and returns true. If that member still runs or restarts, it rejoins.
   * Returns false for a member that is alive, and for a name that is not listed. If this node runs a service directory,
   * it removes the backends of the name unless that is alive. Throws, and changes nothing, for this node's own name
   * (RangeError) and after `leave`.
   */
  forget(name: string): boolean;
};

/** A member's tags: strings by name, of at most 1,024 bytes as JSON. They last until the node restarts. */
export type Tags = { readonly [name: string]: string };

/** An entry of the member list. */
export type Member = {
  /** The name of the node. */
  readonly name: string;
  /**
   * The member's status. It is "failed" if the member is unreachable from this node, and has neither left nor been
   * forgotten.
   */
  readonly status: "alive" | "failed" | "left";
  /** The member's tags. Empty until they have arrived, which can be shortly after the member is first listed. */
  readonly tags: Tags;
};

/** The version of a node's membership record. Versions are ordered by epoch, then by clock. */
export type RecordVersion = {
  /** The node that the record describes. */
  readonly node: string;
  /** A number that increases with every boot of the node, and is stored on its disk. See gm/epoch.ts. */
  readonly epoch: number;
  /** Counts the node's records within one epoch, from 1. It is 2^53 - 1 once the node has left. */
  readonly clock: number;
};

/** A node's membership record: a versioned list of its neighbours, published by the node itself. */
export type MemberRecord = RecordVersion & {
  /** The node's neighbours, sorted by UTF-16 code units. */
  readonly activeView: readonly string[];
  /** The length of the record's encoding. */
  readonly sizeBytes: number;
};

/**
 * A change of a node's membership record. `before` is null for a node that was not known, and `after` is null if the
 * record was trimmed (expired).
 */
export type RecordChange = { readonly before: MemberRecord | null; readonly after: MemberRecord | null };

/** The neighbours of every node, as far as this node knows them. */
export type GlobalMembership = {
  /** The name of this node. */
  readonly self: string;
  /** The number of nodes whose records this node holds, including itself. */
  readonly size: number;
  /** Returns the newest known record of a node, or undefined if there is none. */
  record(node: string): MemberRecord | undefined;
  /** All records known, this node's own among them, sorted by node. */
  records(): readonly MemberRecord[];
  /**
   * Registers a listener that is called synchronously after each record is accepted or trimmed (expired). The listener
   * must not settle a promise, so start asynchronous work with `host.spawn`.
   */
  onChange(listener: (change: RecordChange) => void): void;
};

/** The nodes that have become reachable from this node, and those that have become unreachable. */
export type ReachChange = { readonly added: readonly string[]; readonly removed: readonly string[] };

/** The part of a tree below a node. Immutable, and shared between messages. */
export type Branch = {
  /** The node at the top of the branch. */
  readonly node: string;
  /** The subtrees of this node's children. */
  readonly children: readonly Branch[];
  /** The length of the branch's encoding: the node, then its children. */
  readonly sizeBytes: number;
};

/** Reachability and paths, computed from the records that this node has now. Roots default to this node. */
export type Routes = {
  /** The name of this node. */
  readonly self: string;
  /** Whether there is a path from this node to `node`. True for this node itself. */
  reachable(node: string): boolean;
  /** Returns the nodes that are reachable from this node, including itself, sorted. */
  reachableNodes(): readonly string[];
  /** Returns the nodes that have a record but are not reachable from this node, sorted. */
  unreachableNodes(): readonly string[];
  /** Returns a shortest path from `root` to `node`, including both, or null if there is none. */
  pathTo(node: string, root?: string): readonly string[] | null;
  /** Returns the number of hops from `root` to `node`, or null if there is no path. */
  distance(node: string, root?: string): number | null;
  /** Returns the children of `node` in the shortest-path tree from `root`, sorted. */
  children(node: string, root?: string): readonly string[];
  /** Returns the shortest-path tree from `root`, or null if `root` is unknown. */
  tree(root?: string): Branch | null;
  /**
   * Registers a listener for changes of the set of reachable nodes. Calls are rate-limited, so several changes may be
   * reported together. The listener must not settle a promise, so start asynchronous work with `host.spawn`.
   */
  onReach(listener: (change: ReachChange) => void): void;
  /**
   * The reachable nodes as of the last `onReach` notification, sorted. A listener that keeps its own set must start
   * from this one: `reachableNodes` can include a change that is reverted before any notification reports it.
   */
  advertisedNodes(): readonly string[];
};

export type MulticastMessage = {
  /** The name of the node that sent the message. */
  readonly origin: string;
  /** The message's unique id, made of its origin, the origin's boot number and a sequence number. */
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
   * Registers a listener for a topic. It is called for each copy of a message that arrives: at most `replication`
   * times, or once with the option `isDeduplicated`. The listener must not settle a promise, so start asynchronous
   * work with `host.spawn`.
   */
  subscribe(topic: string, listener: (message: MulticastMessage) => void): void;
};

/**
 * The version of a key that a read saw, for compare-and-set: the version vector of its value. Empty for a key that does
 * not exist. Send `context.entries` to a client as JSON, and restore it with `Clock.of(entries)` of `seedbed/crdt`.
 */
export type KvContext = Clock;

/**
 * One change to a field of a key's value. Fields are identified by kind and name: a set "a" and a register "a" are
 * different fields.
 */
export type KvUpdate =
  | { readonly kind: "add" | "remove"; readonly field: string; readonly members: readonly string[] }
  | { readonly kind: "assign"; readonly field: string; readonly value: string }
  /** Sets or clears a flag. If an enable and a disable are concurrent, the enable wins. */
  | { readonly kind: "enable" | "disable"; readonly field: string }
  | { readonly kind: "increment"; readonly field: string; readonly amount: number }
  /** Removes a whole field. Concurrent updates that this node has not seen survive. */
  | { readonly kind: "drop"; readonly field: string; readonly of: KvFieldKind };

export type KvFieldKind = "set" | "register" | "flag" | "counter";

/** The value of a key as plain data, with the fields of each kind sorted by name. */
export type KvValue = {
  /** Sets in which an add wins over a concurrent remove. */
  readonly sets: ReadonlyMap<string, readonly string[]>;
  /** The values of each register, sorted. A register has more than one value after concurrent writes. */
  readonly registers: ReadonlyMap<string, readonly string[]>;
  /** Flags for which an enable wins over a concurrent disable. */
  readonly flags: ReadonlyMap<string, boolean>;
  /** The sum of each counter's increments, which is exact up to 2^53. */
  readonly counters: ReadonlyMap<string, number>;
};

export type KvReading = { readonly key: string; readonly value: KvValue; readonly context: KvContext };

export type KvResult =
  | ({ readonly kind: "ok" } & KvReading)
  /**
   * The operation was refused, and changed nothing. "concurrency-violation" means that the key no longer has the
   * context that the caller passed.
   */
  | { readonly kind: "error"; readonly error: "concurrency-violation" | "overflow" | "too-large" };

export type KvNotice =
  /** The first notification of a subscription, with all keys that match its prefix. */
  | { readonly kind: "present"; readonly entries: readonly KvReading[] }
  /** The keys that changed since the previous notification, each with its current value. */
  | { readonly kind: "changed"; readonly entries: readonly KvReading[] };

/**
 * An eventually consistent map, of which every node has a durable copy.
 *
 * @example
 * ```ts
 * import type { MembershipKv } from "seedbed/membership";
 *
 * // Sets the colour unless this node has one. Nodes that do so concurrently keep all their values.
 * export async function setDefault(kv: MembershipKv, colour: string): Promise<boolean> {
 *   const { value, context } = kv.read("theme");
 *   if (value.registers.has("colour")) return false;
 *   const result = await kv.requestOp("theme", context, [
 *     { kind: "assign", field: "colour", value: colour },
 *   ]);
 *   return result.kind === "ok";
 * }
 * ```
 */
export type MembershipKv = {
  /** All keys with this prefix, sorted. */
  keys(prefix?: string): readonly string[];
  /** Returns a key's current value and context. Both are empty for a key that does not exist. */
  read(key: string): KvReading;
  /**
   * Changes the fields of one key in one transaction. With a context, the change applies only if the key is unchanged
   * on this node since that read; an empty context requires that the key does not exist. Resolves once the change is
   * durable at this node, and replicates it asynchronously.
   *
   * @throws {CrdtError} If an argument has a wrong type, such as a member that is not a string or an amount that is not
   * an integer. Nothing changes.
   * @throws {Error} If the membership was stopped.
   */
  requestOp(key: string, context: KvContext | null, updates: readonly KvUpdate[]): Promise<KvResult>;
  /**
   * Calls the listener with all keys that start with `prefix`, in a separate event, and later with their changes.
   * Returns a function that ends the subscription.
   */
  subscribe(prefix: string, listener: (notice: KvNotice) => void): () => void;
};
