/** What the manager stores. Each read decodes a new copy, which a change edits in place. */
import type { IdRange } from "./driver.ts";
import { refuse } from "./errors.ts";
import type { Position } from "./position.ts";

/** Active replicas serve reads. Backups neither acknowledge commits nor get promoted. */
export type Role = "active" | "standby" | "backup";

/**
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
  /** It has missed two changes of the primary, so the ids of its own transactions may have been used again. */
  needsCopy: boolean;
};

/** A failover may have lost the acknowledged writes that follow `after` in the log of the primary `server`. */
export type Loss = { readonly server: string; readonly after: Position; readonly reasons: readonly string[] };

/** A child of a split goes through the first four states. Its parent is then `retired`. */
export type PoolState = "building" | "copied" | "reads" | "serving" | "retired";

export type Pool = {
  readonly name: string;
  range: IdRange;
  state: PoolState;
  /** The pool that it is split from, until the cleanup. */
  parent: string | null;
  primary: string;
  replicas: readonly Replica[];
  /** Of the last failover that may have lost writes. */
  loss: Loss | null;
};

export type Child = { readonly name: string; readonly min: number };

export type Request =
  /** A planned promotion. With `to: null`, the manager chooses the replica. */
  | { readonly kind: "promote"; readonly pool: string; readonly to: string | null }
  | { readonly kind: "failover"; readonly pool: string; readonly acceptsLoss: boolean }
  /** Keeps the primary, opens it for writes and attaches its replicas. */
  | { readonly kind: "reopen"; readonly pool: string }
  | { readonly kind: "clone"; readonly pool: string; readonly role: Role }
  | { readonly kind: "rejoin"; readonly pool: string; readonly server: string }
  /** `isGone` asserts that the server will never run again, so that it need not answer. */
  | { readonly kind: "remove"; readonly pool: string; readonly server: string; readonly isGone: boolean }
  | { readonly kind: "add-spare"; readonly server: string }
  /** Each child gets a primary and `replicas` standbys. */
  | { readonly kind: "split"; readonly pool: string; readonly children: readonly Child[]; readonly replicas: number }
  | { readonly kind: "split-reads" | "split-writes" | "split-cleanup"; readonly pool: string }
  /** Ends the last shard before `min`, and starts the empty shard `name` there. */
  | ({ readonly kind: "cutover"; readonly pool: string; readonly replicas: number } & Child);

/** The servers that an operation works on, as they were when it began. The first is the pool's primary. */
export type Group = { readonly pool: string; readonly servers: readonly string[] };

/** Who becomes the primary, once it has reached `position`. */
export type Choice = {
  readonly server: string;
  readonly position: Position;
  /** The old primary has answered, and is read-only. */
  readonly isClosed: boolean;
  /** The replicas that are known not to be ahead of `position`. */
  readonly behind: readonly string[];
  /** Why acknowledged writes may be lost. */
  readonly doubts: readonly string[];
};

export type Operation = {
  /** Of the manager that runs it. Resuming takes a new one. */
  epoch: number;
  readonly request: Request;
  /** No other operation runs on these pools. */
  pools: readonly string[];
  readonly groups: readonly Group[];
  /** The number of completed steps. */
  step: number;
  choice: Choice | null;
};

export type Topology = {
  readonly isSemiSync: boolean;
  /** The last one that was given to an operation. */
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

/** A pool that is being built may be dissolved, and nothing may acknowledge for its primary afterwards. */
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
