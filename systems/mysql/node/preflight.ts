/** Checks before a change, for mistakes that the manager would notice too late or never. */
import { StartError } from "../../../runtime/real/errors.ts";
import { type Driver, ServerError } from "../driver.ts";
import { refuse } from "../errors.ts";
import { checkRequest } from "../format.ts";
import { type Layout, serversOfLayout, topologyOf } from "../layout.ts";
import type { Manager } from "../manager.ts";
import { formatPosition } from "../position.ts";
import { candidateOf } from "../promotion.ts";
import { checkEmpty } from "../requests.ts";
import { allServersOf, poolOf, type Request, serversOf, type Topology } from "../topology.ts";
import type { Access } from "./access.ts";

const EVERY_ID = { min: 0, max: null };

export function withPreflight(manager: Manager, driver: Driver, access: Access): Manager {
  const check = async (request: Request, isPlanned: boolean): Promise<readonly string[]> => {
    checkRequest(request);
    const topology = await manager.topology();
    if (request.kind === "add-spare") {
      // The driver recognizes a second name of a server only if it has asked the server by the first.
      await Promise.allSettled(allServersOf(topology).map((server) => driver.status(server)));
      await checkDatabase(access, topology.pools.flatMap(serversOf));
    }
    const steps = isPlanned ? await manager.plan(request) : [];
    if (request.kind === "clone" || request.kind === "split" || request.kind === "cutover")
      // The copy checks its own source, so a primary that does not answer need not prevent it.
      await access.checkOnlyDatabase(poolOf(topology, request.pool).primary).catch((error) => {
        if (!(error instanceof ServerError && error.code === "unreachable")) throw error;
      });
    await checkReplicationLogin(access, loginServersOf(topology, request));
    return steps;
  };
  return {
    ...manager,
    init: async (layout) => {
      await checkLayout(driver, access, layout);
      return manager.init(layout);
    },
    plan: (request) => check(request, true),
    run: async (request) => {
      // Planning a failover may wait for the dead primary, and run() plans again.
      await check(request, request.kind !== "failover");
      return manager.run(request);
    },
    resume: async (pool) => {
      const { pools, operations } = await manager.topology();
      const busy = pools.filter(({ name }) => operations.some((operation) => operation.pools.includes(name)));
      // Replicas come first, because the primary may be dead.
      await checkReplicationLogin(access, busy.flatMap(serversOf).reverse());
      return manager.resume(pool);
    },
  };
}

/** A mistake in the layout is easier to correct before it is stored. */
export async function checkLayout(driver: Driver, access: Access, layout: Layout): Promise<void> {
  const { pools, spares } = topologyOf(layout);
  for (const server of serversOfLayout(layout)) await driver.status(server);
  for (const server of serversOfLayout(layout)) await checkReplicationLogin(access, [server]);
  for (const { primary } of pools) await checkDatabase(access, [primary]);
  for (const server of spares) await checkEmpty(driver, server);
  for (const pool of pools) {
    const counts = new Map<string, number>();
    for (const server of serversOf(pool)) {
      const positionOf = async (): Promise<string> => formatPosition((await driver.status(server)).applied);
      const before = await positionOf();
      const count = await driver.countRows(server, EVERY_ID);
      const after = await positionOf();
      if (before !== after) continue;
      if ((counts.get(after) ?? count) !== count)
        refuse(
          `${server} has ${count} rows, and another server of ${pool.name} has ${counts.get(after)}. List it as a spare once it is empty, and use clone.`,
        );
      counts.set(after, count);
    }
  }
}

/** With a misspelt database, every server would look empty. One of `servers` must have it. */
async function checkDatabase(access: Access, servers: readonly string[]): Promise<void> {
  const lacking: string[] = [];
  let failure: unknown;
  for (const server of servers)
    try {
      if (await access.hasDatabase(server)) return;
      lacking.push(server);
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      failure = error;
    }
  if (lacking.length === 0) throw failure;
  refuse(`${lacking[0]} lacks the configured database, or the manager has no privilege on it. Check "database".`);
}

/**
 * Replicas that cannot log in acknowledge nothing, so that every commit waits. One server that accepts the account is
 * enough: a replica without it must not prevent a failover.
 */
async function checkReplicationLogin(access: Access, servers: readonly string[]): Promise<void> {
  const denying: string[] = [];
  for (const server of servers) {
    const answer = await access.replicationLogin(server);
    if (answer === "accepted") return;
    if (answer === "denied") denying.push(server);
  }
  if (denying.length > 0)
    throw new StartError(
      "port",
      `${denying.join(", ")}: access denied for the replication account. Check replicationUser and SEEDBED_MYSQL_REPLICATION_PASSWORD.`,
    );
}

/** The servers on which to try the replication account. */
function loginServersOf({ pools }: Topology, request: Request): readonly string[] {
  if (request.kind === "add-spare") return [request.server];
  const pool = pools.find(({ name }) => name === request.pool);
  if (pool === undefined || request.kind === "remove") return [];
  if (request.kind === "promote") return [candidateOf(pool, request.to)];
  return request.kind === "failover" ? pool.replicas.map(({ server }) => server) : serversOf(pool);
}
