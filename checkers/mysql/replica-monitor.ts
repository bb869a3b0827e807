/**
 * Checks that replicas do not diverge. Each server that the topology lists as a replica in good standing must have a
 * prefix of its source's log, and the same rows whenever both have committed up to the same transaction.
 */
import type { Monitor, Violation } from "../monitor.ts";
import { endOf, type Fleet } from "./fleet.ts";
import type { MysqlRecords, ServerRecord } from "./record.ts";

/** Describes how the replica has diverged from its source. Returns null if no divergence is found. */
export function differenceOf(replica: ServerRecord, source: ServerRecord): string | null {
  const end = endOf(replica);
  if (end > endOf(source)) return `it is at transaction ${end}, and its source at ${endOf(source)}`;
  const own = replica.log.at(-1);
  const other = source.log[end - source.start - 1];
  if (own !== undefined && other !== undefined && own !== other && JSON.stringify(own) !== JSON.stringify(other))
    return `its transaction ${end} is another one`;
  if (replica.committed !== source.committed) return null;
  for (const [id, value] of source.rows) if (replica.rows.get(id) !== value) return `its row ${id} differs`;
  return replica.rows.size === source.rows.size ? null : "it has more rows";
}

export class ReplicaMonitor implements Monitor<MysqlRecords> {
  readonly name = "mysql.replicas";
  readonly violations: Violation[] = [];
  readonly #fleet: Fleet;
  #judged = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  readonly listens: Monitor<MysqlRecords>["listens"] = {
    "mysql.server": (_, { host, timeUs }) => this.#check(timeUs, host),
    "mysql.stored": (_, { timeUs }) => this.#check(timeUs, null),
  };

  judged(): number {
    return this.#judged;
  }

  #check(timeUs: number, only: string | null): void {
    const { topology, servers } = this.#fleet;
    const compare = (host: string, source: string): void => {
      const replica = servers.get(host);
      const primary = servers.get(source);
      if ((only ?? host) !== host || replica === undefined || primary === undefined) return;
      this.#judged++;
      const difference = differenceOf(replica, primary);
      if (difference !== null)
        this.violations.push({ message: `${host} has diverged from ${source}: ${difference}.`, host, timeUs });
    };
    for (const { state, parent, primary, replicas } of topology.pools) {
      if (state === "building" || state === "retired") continue;
      for (const one of replicas) if (one.state === "attached" || one.state === "joining") compare(one.server, primary);
      if (state !== "serving") compare(primary, topology.pools.find(({ name }) => name === parent)?.primary ?? "");
    }
  }
}
