/** Checks before a change, for mistakes that the manager would notice too late or never. */
import { StartError } from "../../runtime/real/errors.ts";
import type { Access } from "../../systems/mysql/node/access.ts";
import { candidateOf } from "../../systems/mysql/promotion.ts";
import { type Request, serversOf, type Topology } from "../../systems/mysql/topology.ts";

/**
 * Replicas that cannot log in acknowledge nothing, so that every commit waits. One server that accepts the account is
 * enough: a replica without it must not prevent a failover.
 */
export async function checkReplicationLogin(access: Access, servers: readonly string[]): Promise<void> {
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
export function loginServersOf({ pools }: Topology, request: Request): readonly string[] {
  if (request.kind === "add-spare") return [request.server];
  const pool = pools.find(({ name }) => name === request.pool);
  if (pool === undefined || request.kind === "remove") return [];
  if (request.kind === "promote") return [candidateOf(pool, request.to)];
  return request.kind === "failover" ? pool.replicas.map(({ server }) => server) : serversOf(pool);
}
