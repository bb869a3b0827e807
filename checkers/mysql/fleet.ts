/**
 * Tracks the last state of each MySQL server and the stored topology, and checks that only a shard's primary accepts
 * writes. The other MySQL monitors read this state, so this monitor must receive each record first.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { MysqlRecords, PoolRecord, RangeRecord, ServerRecord, TopologyRecord } from "./record.ts";

export function contains({ min, max }: RangeRecord, id: number): boolean {
  return id >= min && (max === null || id <= max);
}

/** The sequence number at the end of a server's log. */
export function endOf({ start, log }: ServerRecord): number {
  return start + log.length;
}

function serversOf({ pools, spares, retired }: TopologyRecord): string[] {
  const members = pools.flatMap(({ primary, replicas }) => [primary, ...replicas.map(({ server }) => server)]);
  return [...members, ...spares, ...retired];
}

export class Fleet implements Monitor<MysqlRecords> {
  readonly name = "mysql.one-primary";
  readonly violations: Violation[] = [];
  readonly servers: Map<string, ServerRecord> = new Map();
  topology: TopologyRecord = { version: 0, pools: [], spares: [], retired: [], operations: [] };
  /**
   * The former primaries that a failover replaced without reaching them, until they rejoin. The value is true if the
   * failover reported a possible loss. If it is false, the server may stay writable, but must not acknowledge a write
   * that its successor lacks.
   */
  readonly cutOff: Map<string, boolean> = new Map();
  /**
   * The pools that failed over in the last stored topology version, with a loss of writes that the operator accepted.
   */
  losing: readonly PoolRecord[] = [];
  #judged = 0;

  readonly listens: Monitor<MysqlRecords>["listens"] = {
    "mysql.server": (server, { host, timeUs }) => {
      this.servers.set(host, server);
      this.#check(host, timeUs);
    },
    "host.down": (host) => {
      const server = this.servers.get(host);
      if (server !== undefined) this.servers.set(host, { ...server, isReadOnly: true });
    },
    "mysql.stored": (topology, { timeUs }) => {
      this.#adopt(topology, timeUs);
      for (const host of this.servers.keys()) this.#check(host, timeUs);
    },
    "mysql.acknowledged": ({ writes }, { host, timeUs }) => {
      const stray = writes.find(([id]) => this.ownerOf(id)?.primary !== host);
      if (stray === undefined || this.cutOff.has(host)) return;
      this.violations.push({
        message: `${host} acknowledged id ${stray[0]}, which is another server's.`,
        host,
        timeUs,
      });
    },
  };

  judged(): number {
    return this.#judged;
  }

  serving(): readonly PoolRecord[] {
    return this.topology.pools.filter(({ state }) => state === "serving");
  }

  ownerOf(id: number): PoolRecord | undefined {
    return this.topology.pools.find(({ state, range }) => state === "serving" && contains(range, id));
  }

  #adopt(topology: TopologyRecord, timeUs: number): void {
    const losing: PoolRecord[] = [];
    for (const pool of topology.pools) {
      const before = this.topology.pools.find(({ name }) => name === pool.name);
      for (const { server, state } of pool.replicas)
        if (state === "joining" || state === "copying") this.cutOff.delete(server);
      this.cutOff.delete(pool.primary);
      if (before?.state !== "serving" || before.primary === pool.primary) continue;
      const request = topology.operations.find(({ pools }) => pools.includes(pool.name))?.request;
      const isAccepted = request?.acceptsLoss === true && pool.loss?.server === before.primary;
      const isLeftOut = pool.replicas.some(({ server, state }) => server === before.primary && state === "detached");
      if (request?.kind === "failover" && isLeftOut) this.cutOff.set(before.primary, isAccepted);
      if (isAccepted && isLeftOut) losing.push(pool);
      else if (JSON.stringify(pool.loss) !== JSON.stringify(before.loss))
        this.violations.push({ message: `${pool.name} may have lost writes, which nobody accepted.`, timeUs });
    }
    const gone = this.topology.operations.flatMap(({ request }) => (request.isGone ? request.server! : []));
    const listed = [...serversOf(topology), ...gone];
    const forgotten = serversOf(this.topology).find((server) => !listed.includes(server));
    if (forgotten !== undefined)
      this.violations.push({ message: `${forgotten} has left the topology, but was not declared gone.`, timeUs });
    this.topology = topology;
    this.losing = losing;
  }

  #check(host: string, timeUs: number): void {
    if (this.servers.get(host)!.isReadOnly) return;
    this.#judged++;
    if (this.cutOff.has(host) || this.serving().some(({ primary }) => primary === host)) return;
    this.violations.push({ message: `${host} takes writes, but is not the primary of a shard.`, host, timeUs });
  }
}
