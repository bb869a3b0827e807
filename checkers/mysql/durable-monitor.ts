/**
 * Checks that a shard's primary always has each acknowledged write, or a later write to the same row, unless a failover
 * reported that the write may be lost.
 */
import type { Monitor, Violation } from "../monitor.ts";
import { contains, endOf, type Fleet } from "./fleet.ts";
import type { MysqlRecords, PoolRecord } from "./record.ts";

type Write = { readonly value: string; readonly sequence: number };

export class DurableMonitor implements Monitor<MysqlRecords> {
  readonly name = "mysql.durable";
  readonly violations: Violation[] = [];
  /** Number of acknowledged writes that failovers lost with the operator's consent. */
  lostWrites = 0;
  readonly #fleet: Fleet;
  /** The position of each written value in the order in which servers logged the values. Values are unique. */
  readonly #order = new Map<string | null | undefined, number>();
  /** The acknowledged writes of each row id, oldest first. */
  readonly #acknowledged = new Map<number, Write[]>();
  #judged = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  readonly listens: Monitor<MysqlRecords>["listens"] = {
    "mysql.logged": ({ writes }) => {
      for (const [, value] of writes) if (value !== null) this.#order.set(value, this.#order.size + 1);
    },
    "mysql.acknowledged": ({ gtid, writes }, { host, timeUs }) => {
      if (this.#fleet.cutOff.get(host) === true) return;
      for (const [id, value] of writes) {
        const all = [...(this.#acknowledged.get(id) ?? []), { value: value!, sequence: gtid.sequence }];
        this.#acknowledged.set(
          id,
          all.sort((a, b) => this.#rank(a.value) - this.#rank(b.value)),
        );
        this.#judged++;
        this.#check(this.#fleet.ownerOf(id), timeUs);
      }
    },
    "mysql.server": (_, { host, timeUs }) =>
      this.#check(
        this.#fleet.serving().find(({ primary }) => primary === host),
        timeUs,
      ),
    "mysql.stored": (_, { timeUs }) => {
      for (const pool of this.#fleet.losing) this.#giveUp(pool, timeUs);
      for (const pool of this.#fleet.serving()) this.#check(pool, timeUs);
    },
  };

  judged(): number {
    return this.#judged;
  }

  #rank(value: string | undefined): number {
    return this.#order.get(value) ?? 0;
  }

  #giveUp({ range, loss, primary }: PoolRecord, timeUs: number): void {
    const after = loss?.after[0]?.sequence ?? 0;
    const end = endOf(this.#fleet.servers.get(primary)!);
    if (after < end) {
      const message = `A failover gave up the writes after transaction ${after}, but ${primary} has ${end}.`;
      this.violations.push({ message, host: primary, timeUs });
    }
    for (const [id, writes] of this.#acknowledged) {
      if (!contains(range, id)) continue;
      const kept = writes.filter(({ sequence }) => sequence <= after);
      this.lostWrites += writes.length - kept.length;
      this.#acknowledged.set(id, kept);
    }
  }

  #check(pool: PoolRecord | undefined, timeUs: number): void {
    if (pool === undefined) return;
    const rows = this.#fleet.servers.get(pool.primary)?.rows;
    for (const [id, writes] of this.#acknowledged) {
      const last = writes.at(-1);
      const found = rows?.get(id);
      if (last === undefined || !contains(pool.range, id) || this.#rank(found) >= this.#rank(last.value)) continue;
      const has = found === undefined ? "no such row" : `the older value ${found}`;
      const message = `${last.value} was acknowledged for id ${id}, but the primary ${pool.primary} has ${has}.`;
      this.violations.push({ message, host: pool.primary, timeUs });
      return;
    }
  }
}
