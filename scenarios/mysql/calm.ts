/**
 * Tests the MySQL manager without faults. Each request that is valid for the topology must finish on its first attempt,
 * and any other must be refused without a change.
 */
import type { Client } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import * as mysql from "../../systems/mysql/index.ts";
import { CUTOVER_ID, layoutOf, type MysqlContext, STORE } from "./settings.ts";

type Candidate = readonly [request: mysql.Request, fits: boolean];

const ROLES = ["active", "standby", "backup"] as const;
const SPLIT_STEPS = { copied: "split-reads", reads: "split-writes", serving: "split-cleanup" } as const;

/**
 * Returns possible requests for one pool, each with whether systems/mysql/docs/mysql.md allows it in the current
 * topology.
 */
function candidatesOf(host: Host, topology: mysql.Topology, chosen: mysql.Pool): Candidate[] {
  const { name: pool, state, range, parent, primary, replicas } = chosen;
  const { pools, spares, isSemiSync } = topology;
  const child = pools.find((other) => other.parent === pool);
  const steps = Object.entries(SPLIT_STEPS).map(([due, kind]): Candidate => [{ kind, pool }, child?.state === due]);
  if (state !== "serving") return [...steps, [{ kind: "reopen", pool }, false]];
  const server = host.random.pick([primary, ...replicas.flatMap((one) => [one.server, one.server])]);
  const promotable = replicas.filter(({ role }) => role !== "backup").map((one) => one.server);
  const count = host.random.pick([0, 1, 1, 1]);
  const canGrow = (children: number): boolean =>
    child === undefined && parent === null && spares.length >= children * (1 + count) && (count > 0 || !isSemiSync);
  const first = range.min + host.random.pick([0, 0, 0, 1]);
  const second = range.min + host.random.pick([0, 1, 4, 8]);
  const children = [first, second].map((min, half) => ({ name: `${pool}${half}`, min }));
  const isDivided = first === range.min && second > first && second <= (range.max ?? second);
  const isLast = range.max === null && range.min < CUTOVER_ID;
  const isNeeded = isSemiSync && promotable.every((other) => other === server);
  return [
    ...steps,
    [{ kind: "split", pool, children, replicas: count }, canGrow(2) && isDivided],
    [{ kind: "cutover", pool, name: `${pool}z`, min: CUTOVER_ID, replicas: count }, canGrow(1) && isLast],
    [{ kind: "promote", pool, to: null }, child === undefined && promotable.length > 0],
    [{ kind: "promote", pool, to: server }, child === undefined && promotable.includes(server)],
    [host.random.chance(500_000) ? { kind: "failover", pool, acceptsLoss: false } : { kind: "reopen", pool }, true],
    [{ kind: "clone", pool, role: host.random.pick(ROLES) }, spares.length > 0],
    [{ kind: "rejoin", pool, server }, server !== primary],
    [{ kind: "remove", pool, server, isGone: false }, server !== primary && !isNeeded],
    [{ kind: "add-spare", server }, false],
    [{ kind: "reopen", pool: "unknown" }, false],
  ];
}

/** Returns the first server whose actual configuration differs from the topology, or undefined if all match. */
async function misconfigured(driver: mysql.Driver, topology: mysql.Topology): Promise<string | undefined> {
  for (const server of topology.retired) {
    const { isReadOnly, replication } = await driver.status(server);
    if (!isReadOnly || replication !== null) return server;
  }
  for (const { primary, replicas } of topology.pools.filter(({ state }) => state === "serving")) {
    const { isReadOnly, isSemiSync, replication } = await driver.status(primary);
    if (isReadOnly || isSemiSync !== topology.isSemiSync || replication !== null) return primary;
    for (const { server, role, state } of replicas) {
      const { source, isReceiving, acknowledges } = (await driver.status(server)).replication ?? {};
      if (state !== "attached" || source !== primary || !isReceiving || acknowledges !== (role !== "backup"))
        return server;
    }
  }
  return undefined;
}

/**
 * Returns the client that acts as the only manager in a run without faults. Each of its operations makes one request
 * that must be refused, and one that must finish.
 */
export function calmConsole(host: Host, context: MysqlContext): Client {
  const driver = mysql.modelDriver(host);
  /**
   * Every server that was ever published as a writer. These never become spares, because a client with an old routing
   * configuration may still write to them.
   */
  const writers = new Set<string>();
  const manager = mysql.createManager(host, {
    ...{ driver, store: mysql.modelStore(host, STORE), chunkRows: context.settings.chunkRows },
    publish: async (routing) => {
      for (const { writer } of routing.shards) writers.add(writer);
      host.observe("mysql.published", () => routing);
    },
  });
  const ready = host.timers.sleep(100_000).then(() => manager.init(layoutOf(context)));
  const refuse = async (request: mysql.Request): Promise<void> => {
    const error = await manager.run(request).catch((reason: unknown) => reason);
    const isRefused = error instanceof mysql.ManagerError && error.code === "refused" && error.message !== "";
    host.always(isRefused, "unfit-requests-are-refused", () => request);
  };
  const finish = async (request: mysql.Request): Promise<void> => {
    const report = await manager.run(request).catch(String);
    const isDone = typeof report !== "string" && report.notAttached.length === 0;
    host.always(isDone, "requests-finish", () => ({ request, report }));
    if (isDone) host.observe("mysql.reported", () => report);
    const server = await misconfigured(driver, await manager.topology());
    host.always(server === undefined, "servers-match-topology", () => ({ request, server }));
  };
  return {
    invoke: async () => {
      await ready;
      const { version } = await manager.routing();
      const topology = await manager.topology();
      const all = topology.pools.flatMap((pool) => candidatesOf(host, topology, pool));
      for (const server of topology.retired) if (!writers.has(server)) all.push([{ kind: "add-spare", server }, true]);
      const fitting = all.filter(([, fits]) => fits);
      // Prefer the steps of a split, or few splits would finish all four steps before a failover abandons them.
      const splitting = fitting.filter(([{ kind }]) => kind.startsWith("split"));
      const [request] = host.random.pick(splitting.length > 0 && host.random.chance(500_000) ? splitting : fitting);
      await refuse(host.random.pick(all.filter(([, fits]) => !fits))[0]);
      const steps = await manager.plan(request).catch(() => []);
      host.always((await manager.routing()).version === version, "plans-and-refusals-change-nothing", () => steps);
      await finish(request);
      return { type: "ok" };
    },
  };
}
