/** What a manager reports at the end of a promotion, a failover or a step of a split is what it has stored. */
import type { Monitor, Violation } from "../monitor.ts";
import type { MysqlRecords, TopologyRecord } from "./record.ts";

/** The state in which each step of a split leaves the children. */
const CHILD_STATES: ReadonlyMap<string, string> = new Map([
  ["split", "copied"],
  ["split-reads", "reads"],
  ["split-writes", "serving"],
]);

export class ReportMonitor implements Monitor<MysqlRecords> {
  readonly name = "mysql.reports";
  readonly violations: Violation[] = [];
  /** The request, the primary and the loss of each operation that has chosen a primary, as JSON. */
  readonly #outcomes = new Set<string>();
  /** Each parent with each state that its children have had. */
  readonly #childStates = new Set<string>();
  #last: TopologyRecord | null = null;

  readonly listens: Monitor<MysqlRecords>["listens"] = {
    "mysql.stored": (topology) => {
      for (const { request, choice } of this.#last?.operations ?? []) {
        const pool = topology.pools.find(({ name }) => name === request.pool);
        if (pool === undefined || choice === null) continue;
        this.#outcomes.add(
          JSON.stringify([request.kind, pool.name, pool.primary, choice.doubts.length > 0 ? pool.loss : null]),
        );
      }
      for (const { parent, state } of topology.pools) if (parent !== null) this.#childStates.add(`${parent} ${state}`);
      this.#last = topology;
    },
    "mysql.reported": ({ request, primary, loss }, { host, timeUs }) => {
      const state = CHILD_STATES.get(request.kind);
      if (state !== undefined && !this.#childStates.has(`${request.pool} ${state}`)) {
        const message = `${request.kind} of ${request.pool} was reported, but no child has had the state "${state}".`;
        this.violations.push({ message, host, timeUs });
      }
      if (!["promote", "failover", "reopen"].includes(request.kind)) return;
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
