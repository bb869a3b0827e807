/**
 * Checks the TCP proxy end to end. Both streams of a client's exchange with a backend must arrive complete, unless a
 * fault overlapped the exchange, an end reset it, or a limit applied. ProxyMonitor checks that a client that got no
 * backend was refused for a valid reason.
 */
import type { HostRecords, Listeners } from "../monitor.ts";
import type { ExchangeRecord, ProxyRecords } from "./proxy-record.ts";

type Period = { readonly startUs: number; readonly endUs: number };
type Loss = { readonly message: string; readonly timeUs: number };
type Exchange = { readonly startUs: number; isExcused: boolean; loss: Loss | null };

/**
 * How long a fault may still break exchanges after it ends. A stopping proxy resets its connections within this time.
 */
const AFTERMATH_US = 300_000;
/**
 * The longest network round trip without faults. Added to the time for which an end stops reading, it may reach the
 * proxy's idle timeout.
 */
const ROUND_TRIP_US_MAX = 220_000;

export class ExchangeLog {
  readonly listens: Listeners<ProxyRecords & HostRecords> = {
    "proxy.exchange": (record, { host, timeUs }) => this.#take(record, host, timeUs),
    "proxy.socket": (record, { host }) => {
      if (record.type === "accept") {
        this.#accepted.set(`${host}/${record.client}`, this.#latest.get(record.from));
        // Forget the client's address, because a later connection may reuse the port.
        this.#latest.delete(record.from);
      }
      if (record.type === "connected") this.#served.add(this.#accepted.get(`${host}/${record.client}`));
    },
    // Record every crash. Healing may crash hosts to keep a minority down, and the fault plan does not list those
    // crashes.
    "host.down": (_host, { timeUs }) => void this.#crashes.push({ startUs: timeUs, endUs: timeUs }),
  };
  readonly #idleUs: number;
  readonly #byId: Map<number, Exchange> = new Map();
  /** The latest exchange from each client address, until the proxy accepts its connection. */
  readonly #latest: Map<string | undefined, Exchange> = new Map();
  /** The exchange of each accepted connection, keyed by the proxy's host and connection number. */
  readonly #accepted: Map<string, Exchange | undefined> = new Map();
  readonly #served: Set<Exchange | undefined> = new Set();
  readonly #crashes: Period[] = [];

  constructor(idleUs: number) {
    this.#idleUs = idleUs;
  }

  /** Returns one element for each exchange that had to arrive complete: its data loss, or null if it lost nothing. */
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
    // Exempt an exchange that was abandoned or retried. A retry has the same id, so later reports could belong to
    // either attempt.
    if (record.type !== "short") known.isExcused = true;
    else {
      const message = `a stream to the ${record.side} was cut short, although no fault or limit applied: ${host} got ${record.bytes} of ${record.dueBytes} bytes in exchange ${record.id}`;
      known.loss = { message, timeUs };
    }
  }
}
