/**
 * The program of a manager's host. It executes the commands that the operator's console (a client) sends, and
 * periodically repairs failed primaries, broken replicas and stuck operations.
 */
import type { Host, Program } from "../../sim/host.ts";
import * as mysql from "../../systems/mysql/index.ts";
import { serveCalls } from "../../systems/mysql/model/calls.ts";
import { queue } from "../../systems/mysql/model/data.ts";
import { CUTOVER_ID, layoutOf, MANAGERS, type MysqlContext, STORE } from "./settings.ts";

export const ORDERS = [
  "promote",
  "failover",
  "reopen",
  "clone",
  "rejoin",
  "replace",
  "split",
  "cutover",
  "resume",
] as const;
export type Order = (typeof ORDERS)[number];
/** The remote interface of a manager's host. `pick` is a random number that selects the pool, replica and variant. */
export type Console = { order(order: Order, pick: number): void };

const ROUND_US = 150_000;
/** An operation that makes no progress for this long is resumed. After two failed resumptions it is abandoned. */
const STALL_TIMEOUT_US = 500_000;

type OperatorContext = {
  readonly host: Host;
  readonly context: MysqlContext;
  readonly manager: mysql.Manager;
  readonly driver: mysql.Driver;
};

function operatorContextOf(host: Host, context: MysqlContext): OperatorContext {
  const driver = mysql.modelDriver(host);
  const manager = mysql.createManager(host, {
    ...{ driver, store: mysql.modelStore(host, STORE), chunkRows: context.settings.chunkRows },
    ...{ pollUs: 15_000, catchUpUs: 600_000 },
    publish: async (routing) => host.observe("mysql.published", () => routing),
    onStep: (text) => host.log(text),
  });
  return { host, context, manager, driver };
}

/**
 * Returns the result of `work`, or logs the error and returns null if it is an expected one: a ServerError, or a
 * ManagerError other than "corrupt". Rethrows any other error.
 */
export function tolerate<T>(host: Host, work: Promise<T>): Promise<T | null> {
  return work.catch((error) => {
    const isDeclared =
      error instanceof mysql.ServerError || (error instanceof mysql.ManagerError && error.code !== "corrupt");
    if (!isDeclared) throw error;
    host.log(error.message);
    return null;
  });
}

/**
 * Swallows the error of a resumed operation that stalled or could not reach a database server, and rethrows others.
 * Such an operation is left to `repair`, which eventually abandons it; resuming it forever would prevent that.
 */
function leaveStalled(error: unknown): readonly mysql.Report[] {
  if (error instanceof mysql.ManagerError && error.code === "stalled") return [];
  if (error instanceof mysql.ServerError && error.server !== STORE) return [];
  throw error;
}

async function run({ host, manager }: OperatorContext, request: mysql.Request): Promise<mysql.Report | null> {
  host.log("request", () => request);
  const report = await tolerate(host, manager.run(request));
  if (report === null) return null;
  host.mark(`mysql.${request.kind}-done`);
  host.observe("mysql.reported", () => report);
  return report;
}

async function failOver(operator: OperatorContext, pool: string): Promise<void> {
  const report = await run(operator, { kind: "failover", pool, acceptsLoss: false });
  if (report === null && operator.context.settings.acceptsLoss)
    await run(operator, { kind: "failover", pool, acceptsLoss: true });
}

/** Returns the request for the next step of the shard split in progress, or null if there is none. */
export function splitStepOf({ pools }: mysql.Topology): mysql.Request | null {
  const child = pools.find(({ parent }) => parent !== null);
  if (child === undefined) return null;
  const kind = child.state === "copied" ? "split-reads" : child.state === "reads" ? "split-writes" : "split-cleanup";
  return { kind, pool: child.parent! };
}

function splitOf({ name, range }: mysql.Pool): mysql.Request {
  const children = [0, 1].map((half) => ({ name: `${name}${half}`, min: range.min + 7 * half }));
  return { kind: "split", pool: name, children, replicas: 1 };
}

async function execute(operator: OperatorContext, order: Order, pick: number): Promise<unknown> {
  const topology = await operator.manager.topology();
  const serving = topology.pools.filter(({ state }) => state === "serving");
  const chosen = serving[pick % serving.length]!;
  const { name: pool, replicas } = chosen;
  const server = replicas[(pick >> 2) % replicas.length]?.server ?? chosen.primary;
  if (order === "resume") return operator.manager.resume(pick % 2 === 0 ? pool : undefined);
  if (order === "failover") return failOver(operator, pool);
  if (order === "reopen") return run(operator, { kind: order, pool });
  if (order === "promote") return run(operator, { kind: order, pool, to: pick % 3 === 0 ? null : server });
  if (order === "rejoin") return run(operator, { kind: order, pool, server });
  if (order === "clone")
    return run(operator, { kind: order, pool, role: (["active", "standby", "backup"] as const)[pick % 3]! });
  if (order === "split") return run(operator, splitStepOf(topology) ?? splitOf(serving[0]!));
  if (order === "replace") {
    const removal = await run(operator, { kind: "remove", pool, server, isGone: false });
    // No client has ever sent a write to a backup replica, so a removed backup can become a spare at once.
    const isBackup = replicas.some((one) => one.server === server && one.role === "backup");
    return removal !== null && isBackup ? run(operator, { kind: "add-spare", server }) : null;
  }
  // Sometimes request a cutover at a row id that is already in use, which the manager must refuse.
  const last = serving.find(({ range }) => range.max === null)!;
  const used = { min: last.range.min + 1, max: null };
  const isMistaken =
    pick % 4 === 0 &&
    !operator.context.settings.acceptsLoss &&
    (await operator.driver.countRows(last.primary, used)) > 1;
  return run(operator, {
    kind: order,
    pool: last.name,
    name: "z",
    min: isMistaken ? used.min : CUTOVER_ID,
    replicas: 1,
  });
}

type Stuck = { readonly progress: string; readonly sinceUs: number; readonly failures: number };

async function repair(
  operator: OperatorContext,
  stuck: Map<string, Stuck>,
  { name: pool, primary, replicas }: mysql.Pool,
  operation?: mysql.Operation,
): Promise<unknown> {
  const { host, driver, manager } = operator;
  const nowUs = host.clock.monotonicUs();
  const known = stuck.get(pool);
  if (operation === undefined) stuck.delete(pool);
  else {
    const progress = `${operation.epoch}.${operation.step}`;
    if (known?.progress !== progress)
      return stuck.set(pool, { progress, sinceUs: nowUs, failures: known?.failures ?? 0 });
    if (nowUs - known.sinceUs < STALL_TIMEOUT_US) return;
  }
  const [status, ...others] = await Promise.all(
    [primary, ...replicas.map(({ server }) => server)].map((server) => tolerate(host, driver.status(server))),
  );
  if (operation !== undefined) {
    const failures = known!.failures + 1;
    stuck.set(pool, { ...known!, failures: failures % 3 });
    if (failures < 3 && (status !== null || operation.request.kind === "failover")) {
      await manager.resume(pool);
      return host.mark("mysql.resumed");
    }
  }
  if (status === null) return failOver(operator, pool);
  if (status!.isReadOnly || operation !== undefined) return run(operator, { kind: "reopen", pool });
  const broken = replicas.find(
    ({ state }, i) => others[i] !== null && (state !== "attached" || !others[i]!.replication?.isReceiving),
  );
  return broken === undefined ? null : run(operator, { kind: "rejoin", pool, server: broken.server });
}

export function operatorOf(context: MysqlContext): Program {
  return async (host) => {
    const ordered = operatorContextOf(host, context);
    const operator = operatorContextOf(host, context);
    const runSerially = queue();
    const orders: Console = {
      order: (order, pick) =>
        host.spawn("order", async () => void (await runSerially(() => tolerate(host, execute(ordered, order, pick))))),
    };
    serveCalls(host, orders);
    const stuck = new Map<string, Stuck>();
    let isResumed = host.boot.incarnation === 1;
    const round = async (): Promise<unknown> => {
      const topology = await tolerate(host, operator.manager.topology());
      if (topology === null) return host.name === MANAGERS[0] ? operator.manager.init(layoutOf(context)) : null;
      // After a restart, resume the unfinished operations, as a human operator would.
      if (!isResumed) isResumed = (await tolerate(host, operator.manager.resume().catch(leaveStalled))) !== null;
      for (const pool of topology.pools.filter(({ state }) => state === "serving"))
        await tolerate(
          host,
          repair(
            operator,
            stuck,
            pool,
            topology.operations.find(({ pools }) => pools.includes(pool.name)),
          ),
        );
      if (topology.operations.some(({ request }) => request.kind === "add-spare")) await operator.manager.resume();
      return null;
    };
    for (;;) {
      await host.timers.sleep(ROUND_US * (1 + 2 * MANAGERS.indexOf(host.name)));
      await tolerate(host, round());
    }
  };
}
