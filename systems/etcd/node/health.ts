/** The health checks of a member, with etcd's names and parameters. */
import type { RunningMember } from "../open/member.ts";

type Check = (member: RunningMember) => Problem | Promise<Problem>;
type Problem = string | null;

/** Timeout of a health check, as in etcd. */
const HEALTH_MS_MAX = 1_000;

/**
 * Checks that the local store responds. It needs no quorum, so that a liveness probe does not restart surviving
 * members.
 */
const serializable_read: Check = ({ gateway }) => inTime(gateway.handle("maintenance/status", {}));
const linearizable_read: Check = ({ node, server }) =>
  node.leader === 0 ? "no leader" : inTime(server.replica.confirm());
const data_corruption: Check = ({ server }) => (server.store.alarms.has("CORRUPT") ? "alarm CORRUPT" : null);

const PROBES: { readonly [probe: string]: { readonly [name: string]: Check } } = {
  livez: { serializable_read },
  readyz: { data_corruption, serializable_read, linearizable_read },
};

/**
 * Implements `/health`. True if no alarm is active except those in `exclude`, and a quorum confirms a read. With
 * `serializable=true`, a local read is enough.
 */
export async function isHealthy(member: RunningMember, query: URLSearchParams): Promise<boolean> {
  if (member.server.store.alarms.raised.some(({ alarm }) => !query.getAll("exclude").includes(alarm))) return false;
  return (await (query.get("serializable") === "true" ? serializable_read : linearizable_read)(member)) === null;
}

/**
 * Serves `/livez`, `/readyz`, or one of their checks, such as `/readyz/data_corruption`. Returns null for any other
 * path.
 */
export async function probe(
  member: RunningMember,
  path: string,
  query: URLSearchParams,
): Promise<{ status: number; body: string } | null> {
  const [, kind = "", only] = /^\/(livez|readyz)(?:\/(\w+))?$/.exec(path) ?? [];
  const checks = Object.entries(PROBES[kind] ?? {}).filter(([name]) => only === undefined || name === only);
  if (checks.length === 0) return null;
  let lines = "";
  let isOk = true;
  for (const [name, check] of checks) {
    if (query.getAll("exclude").includes(name)) continue;
    const problem = await check(member);
    lines += problem === null ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`;
    isOk &&= problem === null;
  }
  return isOk ? { status: 200, body: `${query.has("verbose") ? lines : ""}ok\n` } : { status: 503, body: lines };
}

function inTime(work: Promise<unknown>): Promise<Problem> {
  return new Promise((resolve) => {
    setTimeout(resolve, HEALTH_MS_MAX, "timed out").unref();
    work.then(
      () => resolve(null),
      (error: unknown) => resolve(error instanceof Error ? error.message : String(error)),
    );
  });
}
