/**
 * The proxy from end to end: if no fault touched an exchange, neither end reset it and no limit applied, both of its
 * streams arrive whole. ProxyMonitor checks that a client who got no backend was refused for a reason.
 */
import type { HostRecords, Listeners } from "../monitor.ts";
import type { ExchangeRecord, ProxyRecords } from "./proxy-record.ts";

type Period = { readonly startUs: number; readonly endUs: number };
type Loss = { readonly message: string; readonly timeUs: number };
type Exchange = { readonly startUs: number; isExcused: boolean; loss: Loss | null };

/** A proxy that was told to stop resets its connections within this time. */
const AFTERMATH_US = 300_000;
/** Without faults, the slowest round trip of the network. It adds to a stall, so the idle limit may apply. */
const ROUND_TRIP_US_MAX = 220_000;

export class ExchangeLog {
  readonly listens: Listeners<ProxyRecords & HostRecords> = {
    "proxy.exchange": (record, { host, timeUs }) => this.#take(record, host, timeUs),
    "proxy.socket": (record, { host }) => {
      if (record.type === "accept") {
        this.#accepted.set(`${host}/${record.client}`, this.#latest.get(record.from));
        // A later connection may have the same port.
        this.#latest.delete(record.from);
      }
      if (record.type === "connected") this.#served.add(this.#accepted.get(`${host}/${record.client}`));
    },
    // No plan has the crashes with which healing keeps a minority down.
    "host.down": (_host, { timeUs }) => void this.#crashes.push({ startUs: timeUs, endUs: timeUs }),
  };
  readonly #idleUs: number;
  readonly #byId: Map<number, Exchange> = new Map();
  /** By the client's address, and by the proxy's number for the connection. */
  readonly #latest: Map<string | undefined, Exchange> = new Map();
  readonly #accepted: Map<string, Exchange | undefined> = new Map();
  readonly #served: Set<Exchange | undefined> = new Set();
  readonly #crashes: Period[] = [];

  constructor(idleUs: number) {
    this.#idleUs = idleUs;
  }

  /** For each exchange that had to arrive whole: what it lost, or null. */
  losses(faults: readonly Period[]): (Loss | null)[] {
    const periods = [...faults, ...this.#crashes];
    const isTouched = ({ startUs, loss }: Exchange): boolean =>
      periods.some((it) => it.startUs <= (loss?.timeUs ?? startUs) && startUs <= it.endUs + AFTERMATH_US);
    const served = [...this.#byId.values()].filter((each) => this.#served.has(each));
    return served.filter((each) => !each.isExcused && !isTouched(each)).map(({ loss }) => loss);
  }

  #take(record: ExchangeRecord, host: string, timeUs: number): void {
    const known = this.#byId.get(record.id);
    if (record.type === "begin" && known === undefined) {
      const isExcused = record.stallUs + ROUND_TRIP_US_MAX >= this.#idleUs;
      const exchange = { startUs: timeUs, isExcused, loss: null };
      this.#byId.set(record.id, exchange);
      this.#latest.set(record.from, exchange);
    }
    if (known === undefined || known.loss !== null) return;
    // A retry has the same id, so later reports could belong to either attempt.
    if (record.type !== "short") known.isExcused = true;
    else {
      const message = `a stream to the ${record.side} was cut short, although no fault or limit applied: ${host} got ${record.bytes} of ${record.dueBytes} bytes in exchange ${record.id}`;
      known.loss = { message, timeUs };
    }
  }
}
