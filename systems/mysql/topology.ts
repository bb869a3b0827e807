/** The topology that the manager stores. Each read decodes a new copy, which a change then edits in place. */
import type { IdRange } from "./driver.ts";
import { refuse } from "./errors.ts";
import type { Position } from "./position.ts";

/** A replica's role. Only active replicas serve reads. Backups neither acknowledge commits nor get promoted. */
export type Role = "active" | "standby" | "backup";

/**
 * What the manager knows about a replica:
 * - `attached`: has caught up with the primary, and its relay log has not been discarded by the manager since.
 * - `joining`: has a prefix of the primary's history, and may acknowledge commits.
 * - `unknown`: may have diverged, and may acknowledge commits.
 * - `detached`: may have diverged, and does not replicate.
 * - `copying`: has incomplete data, and does not replicate.
 */
export type ReplicaState = "attached" | "joining" | "unknown" | "detached" | "copying";

export type Replica = {
  readonly server: string;
  readonly role: Role;
  state: ReplicaState;
  /**
   * True if the replica must be copied again before it rejoins. It has missed two changes of the primary, so its
   * transaction ids may have been reused, and comparing them would not reveal a divergence.
   */
  needsCopy: boolean;
};

/** A failover may have lost the acknowledged writes that follow `after` in the log of the primary `server`. */
export type Loss = { readonly server: string; readonly after: Position; readonly reasons: readonly string[] };

/** A pool's state. A child of a split passes through the first four in order; its parent then becomes `retired`. */
export type PoolState = "building" | "copied" | "reads" | "serving" | "retired";

export type Pool = {
  readonly name: string;
  range: IdRange;
  state: PoolState;
  /** The name of the pool that this pool is being split from. Null otherwise, and after the split's cleanup. */
  parent: string | null;
  primary: string;
  replicas: readonly Replica[];
  /** The writes that may have been lost in the last lossy failover, or null if there was none. */
  loss: Loss | null;
};

export type Child = { readonly name: string; readonly min: number };

export type Request =
  /** A planned promotion. With `to: null`, the manager chooses the replica. */
  | { readonly kind: "promote"; readonly pool: string; readonly to: string | null }
  | { readonly kind: "failover"; readonly pool: string; readonly acceptsLoss: boolean }
  /** Keeps the current primary, makes it writable and attaches its replicas. It abandons any unfinished operation. */
  | { readonly kind: "reopen"; readonly pool: string }
  | { readonly kind: "clone"; readonly pool: string; readonly role: Role }
  | { readonly kind: "rejoin"; readonly pool: string; readonly server: string }
  /** Removes a replica. `isGone` asserts that the server will never run again, so the manager does not contact it. */
  | { readonly kind: "remove"; readonly pool: string; readonly server: string; readonly isGone: boolean }
  | { readonly kind: "add-spare"; readonly server: string }
  /** Starts a shard split by copying the pool to its children. Each child gets a primary and `replicas` standbys. */
  | { readonly kind: "split"; readonly pool: string; readonly children: readonly Child[]; readonly replicas: number }
  | { readonly kind: "split-reads" | "split-writes" | "split-cleanup"; readonly pool: string }
  /** Caps the last shard just below the id `min`, and starts a new, empty shard `name` at that id. */
  | ({ readonly kind: "cutover"; readonly pool: string; readonly replicas: number } & Child);

/** The servers that an operation works on, as they were when it began. The first is the pool's primary. */
export type Group = { readonly pool: string; readonly servers: readonly string[] };

/** An operation's stored decision: `server` becomes the primary once it has reached `position`. */
export type Choice = {
  readonly server: string;
  readonly position: Position;
  /** True if the old primary was reachable, and has been made read-only. */
  readonly isClosed: boolean;
  /** The replicas that are known not to be ahead of `position`. */
  readonly behind: readonly string[];
  /** The reasons why acknowledged writes may be lost. Empty if the change of primary is lossless. */
  readonly doubts: readonly string[];
};

export type Operation = {
  /** The fencing epoch of the manager that runs this operation. Resuming the operation assigns a new epoch. */
  epoch: number;
  readonly request: Request;
  /** The pools that this operation has locked. No other operation may run on them. */
  pools: readonly string[];
  readonly groups: readonly Group[];
  /** The number of completed steps. */
  step: number;
  choice: Choice | null;
};

export type Topology = {
  readonly isSemiSync: boolean;
  /** The highest fencing epoch that has been assigned to an operation. */
  epoch: number;
  pools: readonly Pool[];
  spares: readonly string[];
  /** Servers that have left their pools. An application with an old routing configuration may still use them. */
  retired: readonly string[];
  operations: readonly Operation[];
};

export function poolOf(topology: Topology, name: string): Pool {
  return topology.pools.find((pool) => pool.name === name) ?? refuse(`There is no pool ${name}.`);
}

export function replicaOf(pool: Pool, server: string): Replica {
  return pool.replicas.find((one) => one.server === server) ?? refuse(`${server} is not a replica of ${pool.name}.`);
}

export function childrenOf(topology: Topology, name: string): readonly Pool[] {
  return topology.pools.filter(({ parent }) => parent === name);
}

export function serversOf(pool: Pool): readonly string[] {
  return [pool.primary, ...pool.replicas.map(({ server }) => server)];
}

export function groupOf(pool: Pool): Group {
  return { pool: pool.name, servers: serversOf(pool) };
}

/** Whether the replica is known to have a prefix of the primary's history. */
export function isFollower({ state }: Replica): boolean {
  return state === "attached" || state === "joining";
}

/**
 * True if the replica must acknowledge commits. That is false unless the pool is serving: an unfinished child pool may
 * be dissolved, and no replica may acknowledge for its primary afterwards.
 */
export function mustAcknowledge(pool: Pool, server: string): boolean {
  return pool.state === "serving" && replicaOf(pool, server).role !== "backup";
}

export function claimSpares(topology: Topology, count: number): readonly string[] {
  const { spares } = topology;
  if (spares.length < count) refuse(`This needs ${count} spare servers, and there are ${spares.length}.`);
  topology.spares = spares.slice(count);
  return spares.slice(0, count);
}

export function allServersOf({ pools, spares }: Topology): string[] {
  return [...pools.flatMap(serversOf), ...spares];
}
