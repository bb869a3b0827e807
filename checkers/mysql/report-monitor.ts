/**
 * Checks that each request that a manager reports as done has taken effect, and that the reported primary and loss
 * match the stored topology.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { MysqlRecords, RequestRecord, TopologyRecord } from "./record.ts";

/** The state of the child pools after each step of a shard split. */
const CHILD_STATES: ReadonlyMap<string, string> = new Map([
  ["split", "copied"],
  ["split-reads", "reads"],
  ["split-writes", "serving"],
]);

/** Whether the topology shows the request's effect. */
function isDone(request: RequestRecord, { pools, spares, retired }: TopologyRecord): boolean {
  const { kind, server = "" } = request;
  const pool = pools.find(({ name }) => name === request.pool);
  const attached = pool?.replicas.filter(({ state }) => state === "attached") ?? [];
  if (kind === "clone") return attached.some(({ role }) => role === request.role);
  if (kind === "rejoin") return attached.some((one) => one.server === server);
  if (kind === "remove") return request.isGone === true || retired.includes(server);
  if (kind === "add-spare") return spares.includes(server) && !retired.includes(server);
  if (kind === "cutover") return pools.some(({ state, range }) => state === "serving" && range.min === request.min);
  if (kind === "split-cleanup") return pool === undefined && pools.every(({ parent }) => parent !== request.pool);
  const childState = CHILD_STATES.get(kind);
  return childState === undefined || pools.some(({ parent, state }) => parent === request.pool && state === childState);
}

export class ReportMonitor implements Monitor<MysqlRecords> {
  readonly name = "mysql.reports";
  readonly violations: Violation[] = [];
  /** For each operation that chose a primary: the JSON of its request kind, pool, primary and possible loss. */
  readonly #outcomes = new Set<string>();
  /** The JSON of each request whose effect appeared in the stored topology during its operation or at its end. */
  readonly #done = new Set<string>();
  #last: TopologyRecord | null = null;

  readonly listens: Monitor<MysqlRecords>["listens"] = {
    "mysql.stored": (topology) => {
      for (const { request, choice } of this.#last?.operations ?? []) {
        if (isDone(request, topology)) this.#done.add(JSON.stringify(request));
        const pool = topology.pools.find(({ name }) => name === request.pool);
        if (pool === undefined || choice === null) continue;
        this.#outcomes.add(
          JSON.stringify([request.kind, pool.name, pool.primary, choice.doubts.length > 0 ? pool.loss : null]),
        );
      }
      this.#last = topology;
    },
    "mysql.reported": ({ request, primary, loss }, { host, timeUs }) => {
      if (!["promote", "failover", "reopen"].includes(request.kind)) {
        const text = JSON.stringify(request);
        if (!this.#done.has(text))
          this.violations.push({ message: `${text} was reported as done, but has had no effect.`, host, timeUs });
        return;
      }
      const isStored = this.#outcomes.has(JSON.stringify([request.kind, request.pool, primary, loss]));
      if (isStored && (request.to ?? primary) === primary) return;
      const message = `${request.kind} of ${request.pool} reported ${primary} and the loss ${JSON.stringify(loss)}.`;
      this.violations.push({ message, host, timeUs });
    },
  };

  judged(): number {
    return this.#outcomes.size;
  }
}
