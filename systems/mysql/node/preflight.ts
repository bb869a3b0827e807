/** Preflight checks before a change, for configuration mistakes that the manager would notice too late or never. */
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
      // Contact all known servers first, so that the driver can detect a new spare that is one of them under another
      // name.
      await Promise.allSettled(allServersOf(topology).map((server) => driver.status(server)));
      await checkDatabase(access, topology.pools.flatMap(serversOf));
    }
    const steps = isPlanned ? await manager.plan(request) : [];
    if (request.kind === "clone" || request.kind === "split" || request.kind === "cutover")
      // Ignore an unreachable primary here, because the copy checks its own source again.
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
      // Skip the extra plan for a failover: planning may wait for the dead primary, and `manager.run` plans anyway.
      await check(request, request.kind !== "failover");
      return manager.run(request);
    },
    resume: async (pool) => {
      const { pools, operations } = await manager.topology();
      const busy = pools.filter(({ name }) => operations.some((operation) => operation.pools.includes(name)));
      // Try the replicas first, because the primary may be dead.
      await checkReplicationLogin(access, busy.flatMap(serversOf).reverse());
      return manager.resume(pool);
    },
  };
}

/** Checks a layout against the real servers before it is stored, when a mistake is still easy to correct. */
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

/** Throws unless one of `servers` has the configured database. A misspelt name would make every server look empty. */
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
 * Throws if the replication account is denied and no server accepts it. Replicas that cannot log in acknowledge
 * nothing, so every commit would hang. One accepting server is enough: a replica without the account must not prevent a
 * failover.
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
