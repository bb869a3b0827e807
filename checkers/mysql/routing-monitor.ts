/**
 * Checks that every published routing configuration covers each row id exactly once, routes writes to the shard's
 * primary, and routes reads only to servers with complete data.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { MysqlRecords, RoutingRecord, TopologyRecord } from "./record.ts";

function flawOf({ shards }: RoutingRecord, { pools }: TopologyRecord): string | null {
  let next: number | null = 0;
  for (const { min, max, writer, readers } of shards) {
    if (min !== next || (max !== null && max < min)) return `has a gap or an overlap at id ${min}`;
    next = max === null ? null : max + 1;
    const covering = pools.filter(
      ({ range }) => range.min <= min && (range.max === null || (max !== null && max <= range.max)),
    );
    if (!covering.some(({ state, primary }) => state === "serving" && primary === writer))
      return `sends writes from id ${min} to ${writer}, which is not their primary`;
    const isSplit = pools.some(({ state, range }) => state === "reads" && range.min === min);
    const fit = covering
      .filter(({ state }) => state === (isSplit ? "reads" : "serving"))
      .flatMap(({ primary, replicas }) => [
        primary,
        ...replicas.filter(({ role, state }) => role === "active" && state === "attached").map(({ server }) => server),
      ]);
    if (readers.length === 0 || readers.some((reader) => !fit.includes(reader)))
      return `sends reads from id ${min} to [${readers.join(", ")}]`;
  }
  return next === null ? null : `has no shard for the ids from ${next}`;
}

export class RoutingMonitor implements Monitor<MysqlRecords> {
  readonly name = "mysql.routing";
  readonly violations: Violation[] = [];
  /** The published configuration with the highest version. */
  newest: RoutingRecord | null = null;
  readonly #versions = new Map<number, TopologyRecord>();
  #judged = 0;

  readonly listens: Monitor<MysqlRecords>["listens"] = {
    "mysql.stored": (topology) => void this.#versions.set(topology.version, topology),
    "mysql.published": (routing, { host, timeUs }) => {
      this.#judged++;
      if (routing.version > (this.newest?.version ?? 0)) this.newest = routing;
      const topology = this.#versions.get(routing.version);
      const flaw = topology === undefined ? "was never stored" : flawOf(routing, topology);
      if (flaw !== null) this.violations.push({ message: `configuration ${routing.version} ${flaw}.`, host, timeUs });
    },
  };

  judged(): number {
    return this.#judged;
  }
}
