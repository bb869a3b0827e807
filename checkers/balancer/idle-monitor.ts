/**
 * Checks that a balancer drops exactly those connections that have had no packet for the idle time.
 *
 * A connection that is dropped too early loses its backend while the client still uses it. A connection that is never
 * dropped leaks a table entry and keeps its backend in memory. Each scan for idle connections is checked against the
 * forwarded packets on the host's own clock, so a pause neither excuses nor causes a violation.
 */
import { addViolation, designRule } from "../design-rule.ts";
import type { Listeners, Monitor } from "../monitor.ts";
import type { BalancerRecords, IdleRecord, Origin } from "./record.ts";
import { type BalancerViolation, VIOLATIONS_MAX } from "./violation.ts";

/**
 * The idle period of a connection. `lastUs` is the time of its last packet. `leftUs` is the time of the first later
 * scan that kept the connection although it was idle.
 */
type Silence = { readonly lastUs: number; leftUs?: number };
type BootState = { readonly incarnation: number; readonly silences: Map<number, Silence> };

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
    "balancer.idle": (record) => this.#checkScan(record),
  };
  readonly violations: BalancerViolation[] = [];
  readonly #idleUs: number;
  readonly #boots: Map<string, BootState> = new Map();
  /** The number of connections that were dropped as idle. */
  forgotten = 0;

  constructor({ idleUs }: { readonly idleUs: number }) {
    this.#idleUs = idleUs;
  }

  #checkScan(record: IdleRecord): void {
    const { host, incarnation, atUs, connections } = record;
    const found = new Set(connections);
    this.forgotten += found.size;
    for (const [connection, silence] of this.#silencesOf(record)) {
      const silentUs = atUs - silence.lastUs;
      if (silentUs >= this.#idleUs === found.has(connection)) continue;
      const what = found.has(connection) ? "was dropped as idle" : "was kept";
      const message = `connection ${connection} ${what}, ${silentUs} us after its last packet (idle time ${this.#idleUs} us)`;
      // Keeping an idle connection until a later scan breaks only a design rule. Keeping it for more than half the idle
      // time beyond that is a leak, which eventually fills the table.
      silence.leftUs ??= atUs;
      const isLeaked = 2 * (atUs - silence.leftUs) > this.#idleUs;
      const rule = !found.has(connection) && !isLeaked && { designRule: designRule() };
      addViolation(this.violations, { property: "balancer.idle", host, incarnation, message, ...rule }, VIOLATIONS_MAX);
    }
  }

  #silencesOf({ host, incarnation }: Origin): Map<number, Silence> {
    let boot = this.#boots.get(host);
    if (boot?.incarnation !== incarnation) this.#boots.set(host, (boot = { incarnation, silences: new Map() }));
    return boot.silences;
  }
}
