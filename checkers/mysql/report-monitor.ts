/** What a manager tells its operator at the end of a promotion or a failover is what it has stored. */
import type { Monitor, Violation } from "../monitor.ts";
import type { MysqlRecords, TopologyRecord } from "./record.ts";

export class ReportMonitor implements Monitor<MysqlRecords> {
  readonly name = "mysql.reports";
  readonly violations: Violation[] = [];
  /** The request, the primary and the loss of each operation that has chosen a primary, as JSON. */
  readonly #outcomes = new Set<string>();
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
      this.#last = topology;
    },
    "mysql.reported": ({ request, primary, loss }, { host, timeUs }) => {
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
