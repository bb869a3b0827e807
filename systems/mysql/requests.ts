/** Turns a request into a stored operation, and an operation into its steps. */
import type { Driver, IdRange } from "./driver.ts";
import { refuse } from "./errors.ts";
import type { Step } from "./job.ts";
import { checkName, checkNames } from "./layout.ts";
import { candidateOf, checkFailover, failoverSteps, promoteSteps } from "./promotion.ts";
import { checkRemoval, cloneSteps, rejoinSteps, removeSteps } from "./replicas.ts";
import * as split from "./split.ts";
import {
  childrenOf,
  claimSpares,
  type Group,
  groupOf,
  type Operation,
  type Pool,
  poolOf,
  type Request,
  replicaOf,
  serversOf,
  type Topology,
} from "./topology.ts";

type PoolRequest = Exclude<Request, { readonly kind: "add-spare" }>;

/** Abandons the pool's unfinished operation. The servers of an unfinished split's child pools become spares again. */
function supersede(topology: Topology, name: string): void {
  topology.operations = topology.operations.filter((operation) => {
    const { request, pools } = operation;
    if (!pools.includes(name)) return true;
    // If this pool is one child of a split, keep the operation: it must still make the other children writable.
    operation.pools =
      request.kind === "split-writes" && request.pool !== name ? pools.filter((one) => one !== name) : [];
    return operation.pools.length > 0;
  });
  const children = childrenOf(topology, name);
  topology.spares = [...topology.spares, ...children.flatMap(serversOf)];
  topology.pools = topology.pools.filter((pool) => !children.includes(pool));
}

function addChild(topology: Topology, parent: Pool, name: string, range: IdRange, replicas: number): Group {
  if (topology.isSemiSync && replicas === 0) refuse("Semi-synchronous replication needs a replica in each pool.");
  const [primary, ...others] = claimSpares(topology, 1 + replicas);
  const child: Pool = {
    ...{ name, range, state: "building", parent: parent.name, primary: primary!, loss: null },
    replicas: others.map((server) => ({ server, role: "standby", state: "copying", needsCopy: false })),
  };
  topology.pools = [...topology.pools, child];
  return groupOf(child);
}

/**
 * Validates the request against the pool, claims the spares that it needs, and returns the servers that it works on.
 */
function groupsOf(topology: Topology, request: PoolRequest, pool: Pool): readonly Group[] {
  const { name, primary, range } = pool;
  const children = childrenOf(topology, name);
  const alone = (server: string): readonly Group[] => [{ pool: name, servers: [primary, server] }];
  const following = (state: string, command: string): readonly Group[] =>
    children[0]?.state === state ? children.map(groupOf) : refuse(`${request.kind} of ${name} must follow ${command}.`);
  if (["promote", "split", "cutover"].includes(request.kind) && children.length > 0)
    refuse(`${name} is being split. Finish the split, or abandon it with reopen.`);
  if (["split", "cutover"].includes(request.kind) && pool.parent !== null)
    refuse(`${name} still has rows of other shards. Run split-cleanup of ${pool.parent} first.`);
  switch (request.kind) {
    case "promote":
      return alone(candidateOf(pool, request.to));
    case "failover":
    case "reopen":
      return alone(primary);
    case "clone": {
      const server = claimSpares(topology, 1)[0]!;
      pool.replicas = [...pool.replicas, { server, role: request.role, state: "copying", needsCopy: false }];
      return alone(server);
    }
    case "rejoin":
      return alone(replicaOf(pool, request.server).server);
    case "remove":
      checkRemoval(pool, request.server, topology.isSemiSync);
      return alone(request.server);
    case "split":
      return split
        .rangesOf(pool, request.children)
        .map((part, index) => addChild(topology, pool, request.children[index]!.name, part, request.replicas));
    case "split-reads":
      return following("copied", "split");
    case "split-writes":
      return following("reads", "split-reads");
    case "split-cleanup":
      return following("serving", "split-writes");
    case "cutover":
      if (range.max !== null || request.min <= range.min)
        refuse("A cutover needs the last shard, and an id above that shard's first.");
      return [addChild(topology, pool, request.name, { min: request.min, max: null }, request.replicas)];
  }
}

/**
 * Adds an operation for the request to the topology, and returns it. Throws `refused` if the request is not valid now.
 */
export function begin(topology: Topology, request: Request): Operation {
  let groups: readonly Group[] = [];
  let pools: readonly string[] = [];
  if (request.kind === "add-spare") {
    topology.retired = topology.retired.filter((server) => server !== request.server);
    topology.spares = [...topology.spares, request.server];
  } else {
    const pool = poolOf(topology, request.pool);
    const fitsRetired = request.kind === "split-cleanup" || request.kind === "remove";
    if (pool.state !== "serving" && !(pool.state === "retired" && fitsRetired))
      refuse(`${pool.name} does not take writes: its state is "${pool.state}".`);
    if (request.kind === "failover" || request.kind === "reopen") supersede(topology, pool.name);
    const busy = (names: readonly string[]): void => {
      const other = topology.operations.find((operation) => operation.pools.some((one) => names.includes(one)));
      if (other !== undefined)
        refuse(`${other.request.kind} of ${other.pools[0]} is unfinished. Resume it, or abandon it with reopen.`);
    };
    busy([pool.name]);
    groups = groupsOf(topology, request, pool);
    pools = [...new Set([pool.name, ...groups.map((group) => group.pool)])];
    busy(pools);
  }
  checkNames(topology);
  const operation = { epoch: ++topology.epoch, request, pools, groups, step: 0, choice: null };
  topology.operations = [...topology.operations, operation];
  return operation;
}

/** Makes those checks of a request that need to query servers. It changes nothing. */
export async function checkServers(driver: Driver, topology: Topology, request: Request): Promise<void> {
  if (request.kind === "failover")
    await checkFailover(driver, poolOf(topology, request.pool), topology.isSemiSync, request.acceptsLoss);
  if (request.kind === "cutover") await split.checkUnused(driver, poolOf(topology, request.pool), request.min, refuse);
  if (request.kind === "promote" || request.kind === "reopen")
    await driver.status(poolOf(topology, request.pool).primary);
  if (request.kind === "add-spare" && !topology.retired.includes(request.server))
    await checkEmpty(driver, request.server);
}

/** Refuses a new spare that has rows, because a spare is erased when it is used. */
export async function checkEmpty(driver: Driver, server: string): Promise<void> {
  checkName(server);
  const count = await driver.countRows(server, { min: 0, max: null });
  if (count > 0) refuse(`${server} has ${count} rows. A new spare must be empty.`);
}

/** Returns an operation's steps. They depend only on the stored operation, so every manager derives the same list. */
export function stepsOf({ request, groups }: Operation): readonly Step[] {
  const [primary = "", server = ""] = groups[0]?.servers ?? [];
  switch (request.kind) {
    case "promote":
    case "reopen":
      return promoteSteps(request.pool, primary, server);
    case "failover":
      return failoverSteps(request.pool, primary, request.acceptsLoss);
    case "clone":
      return cloneSteps(request.pool, server);
    case "rejoin":
      return rejoinSteps(request.pool, server);
    case "remove":
      return removeSteps(request.pool, server, request.isGone);
    case "add-spare":
      return [{ text: `list ${request.server} as a spare`, run: async () => {} }];
    case "split":
      return split.splitSteps(request.pool, groups);
    case "split-reads":
      return split.splitReadsSteps(request.pool, groups);
    case "split-writes":
      return split.splitWritesSteps(request.pool, groups);
    case "split-cleanup":
      return split.splitCleanupSteps(request.pool, groups);
    case "cutover":
      return split.cutoverSteps(request.pool, request.min, groups[0]!);
  }
}
