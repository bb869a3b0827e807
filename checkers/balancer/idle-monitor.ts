/**
 * Which connections a balancer forgets because no packet came: those that have been silent for the idle time, and no
 * others.
 *
 * A connection that is forgotten too early loses its backend under the client's hands; one that stays keeps its place
 * in the table and its backend in memory. Each search is judged against the packets that passed, on the clock of the
 * host, so a pause is not an excuse and no fault.
 */
import { type AddedObligations, addViolation, designRule } from "../design-rule.ts";
import type { Listeners, Monitor } from "../monitor.ts";
import type { BalancerRecords, IdleRecord, Origin } from "./record.ts";
import { type BalancerViolation, VIOLATIONS_MAX } from "./violation.ts";

/** When the last packet of a connection passed, and the first search since then that left it although it was idle. */
type Silence = { readonly lastUs: number; leftUs?: number };
type Ledger = { readonly incarnation: number; readonly silences: Map<number, Silence> };

export class IdleMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-idle";
  readonly listens: Listeners<BalancerRecords> = {
    "balancer.choice": (record) => this.#silencesOf(record).set(record.connection, { lastUs: record.atUs }),
    "balancer.packet": (record) => {
      const silences = this.#silencesOf(record);
      if (silences.has(record.connection)) silences.set(record.connection, { lastUs: record.atUs });
    },
    "balancer.attempt": (record) => {
      if (record.kind === "forget") this.#silencesOf(record).delete(record.connection);
    },
    "balancer.idle": (record) => this.#judge(record),
  };
  readonly violations: BalancerViolation[] = [];
  readonly #idleUs: number;
  readonly #findsLeaks: boolean;
  readonly #ledgers: Map<string, Ledger> = new Map();
  /** The number of connections that were dropped as idle. */
  forgotten = 0;

  constructor({ idleUs, hasAddedObligations = false }: AddedObligations & { readonly idleUs: number }) {
    this.#idleUs = idleUs;
    this.#findsLeaks = hasAddedObligations;
  }

  #judge(record: IdleRecord): void {
    const { host, incarnation, atUs, connections } = record;
    const found = new Set(connections);
    this.forgotten += found.size;
    for (const [connection, silence] of this.#silencesOf(record)) {
      const silentUs = atUs - silence.lastUs;
      if (silentUs >= this.#idleUs === found.has(connection)) continue;
      const what = found.has(connection) ? "was dropped as idle" : "was kept";
      const message = `connection ${connection} ${what}, ${silentUs} us after its last packet (idle time ${this.#idleUs} us)`;
      // Another design may leave an idle connection for a later search. One that stays fills the table in the end.
      silence.leftUs ??= atUs;
      const isLeaked = this.#findsLeaks && 2 * (atUs - silence.leftUs) > this.#idleUs;
      const rule = !found.has(connection) && !isLeaked && { designRule: designRule() };
      addViolation(this.violations, { property: "balancer.idle", host, incarnation, message, ...rule }, VIOLATIONS_MAX);
    }
  }

  #silencesOf({ host, incarnation }: Origin): Map<number, Silence> {
    let ledger = this.#ledgers.get(host);
    if (ledger?.incarnation !== incarnation) this.#ledgers.set(host, (ledger = { incarnation, silences: new Map() }));
    return ledger.silences;
  }
}
