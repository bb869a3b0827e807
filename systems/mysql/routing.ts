/** Derives the application's routing configuration from the topology. */
import type { IdRange } from "./driver.ts";
import { childrenOf, type Pool, type Topology } from "./topology.ts";

/** One shard of a routing configuration: its ids, the server for writes, and the servers for reads, which may lag. */
export type Shard = IdRange & { readonly pool: string; readonly writer: string; readonly readers: readonly string[] };

/**
 * A routing configuration. Its shards are sorted, and cover every id from 0 exactly once. Applications must ignore a
 * version lower than the one that they use.
 */
export type Routing = { readonly version: number; readonly shards: readonly Shard[] };

function readersOf({ primary, replicas }: Pool): readonly string[] {
  const active = replicas.filter(({ role, state }) => role === "active" && state === "attached");
  return active.length === 0 ? [primary] : active.map(({ server }) => server);
}

export function shardsOf(topology: Topology): readonly Shard[] {
  const shards = topology.pools.flatMap((pool) => {
    if (pool.state !== "serving") return [];
    const children = childrenOf(topology, pool.name).filter(({ state }) => state === "reads");
    return (children.length === 0 ? [pool] : children).map((part) => ({
      pool: part.name,
      ...part.range,
      writer: pool.primary,
      readers: readersOf(part),
    }));
  });
  return shards.sort((a, b) => a.min - b.min);
}

export function isInRange({ min, max }: IdRange, id: number): boolean {
  return id >= min && (max === null || id <= max);
}

/** Returns the shard that holds a row id. Throws RangeError unless the id is a non-negative integer. */
export function shardFor({ shards }: Routing, id: number): Shard {
  const shard = Number.isSafeInteger(id) ? shards.find((one) => isInRange(one, id)) : undefined;
  if (shard === undefined) throw new RangeError(`No shard has the id ${id}.`);
  return shard;
}
