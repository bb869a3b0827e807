/**
 * Which connections a balancer forgets because no packet came: those that have been silent for the idle time, and no
 * others.
 *
 * A connection that is forgotten too early loses its backend under the client's hands; one that stays keeps its place
 * in the table and its backend in memory. Each search is judged against the packets that passed, on the clock of the
 * host, so a pause is not an excuse and no fault.
 */
import { addViolation, designRule } from "../design-rule.ts";
import type { Listeners, Monitor } from "../monitor.ts";
import type { BalancerRecords, IdleRecord, Origin } from "./record.ts";
import { type BalancerViolation, VIOLATIONS_MAX } from "./violation.ts";

/** By connection: when its last packet passed. */
type Ledger = { readonly incarnation: number; readonly lastUs: Map<number, number> };

export class IdleMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-idle";
  readonly listens: Listeners<BalancerRecords> = {
    "balancer.choice": (record) => this.#lastUsOf(record).set(record.connection, record.atUs),
    "balancer.packet": (record) => {
      const lastUs = this.#lastUsOf(record);
      if (lastUs.has(record.connection)) lastUs.set(record.connection, record.atUs);
    },
    "balancer.attempt": (record) => {
      if (record.kind === "forget") this.#lastUsOf(record).delete(record.connection);
    },
    "balancer.idle": (record) => this.#judge(record),
  };
  readonly violations: BalancerViolation[] = [];
  readonly #idleUs: number;
  readonly #ledgers: Map<string, Ledger> = new Map();
  /** The number of connections that were dropped as idle. */
  forgotten = 0;

  constructor({ idleUs }: { readonly idleUs: number }) {
    this.#idleUs = idleUs;
  }

  #judge(record: IdleRecord): void {
    const { host, incarnation, atUs, connections } = record;
    const found = new Set(connections);
    this.forgotten += found.size;
    for (const [connection, lastUs] of this.#lastUsOf(record)) {
      const silentUs = atUs - lastUs;
      if (silentUs >= this.#idleUs === found.has(connection)) continue;
      const what = found.has(connection) ? "was dropped as idle" : "was kept";
      const message = `connection ${connection} ${what}, ${silentUs} us after its last packet (idle time ${this.#idleUs} us)`;
      // Another design may leave an idle connection for a later search.
      const rule = !found.has(connection) && { designRule: designRule() };
      addViolation(this.violations, { property: "balancer.idle", host, incarnation, message, ...rule }, VIOLATIONS_MAX);
    }
  }

  #lastUsOf({ host, incarnation }: Origin): Map<number, number> {
    let ledger = this.#ledgers.get(host);
    if (ledger?.incarnation !== incarnation) this.#ledgers.set(host, (ledger = { incarnation, lastUs: new Map() }));
    return ledger.lastUs;
  }
}
