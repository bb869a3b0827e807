/**
 * Checks that a balancer discards the statistics of a backend only if it is in no service and has no connection, and
 * then within one reconciliation interval.
 */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import { splitBackend } from "./backends.ts";
import { Boots, type ClockOf } from "./boots.ts";
import { Installed } from "./installed.ts";
import type { AttemptRecord, BalancerRecords, ChoiceRecord, ForgotRecord, Origin } from "./record.ts";
import type { BalancerViolation } from "./violation.ts";

export type HistoryOptions = { readonly clockOf: ClockOf; readonly reconcileUs: number };

/**
 * Tracks whether a backend is in use. `isUsed` caches a positive result until the tables change or an attempt of the
 * backend ends.
 */
type Known = { connections: number; unusedSinceUs: number | null; isUsed: boolean };

type State = { readonly tables: Installed; readonly backends: Map<string, Known> };

export class HistoryMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-history";
  readonly listens: Listeners<BalancerRecords & HostRecords> = {
    "balancer.step": (record) => {
      const { tables, backends } = this.#boots.of(record);
      tables.perform(record);
      for (const known of backends.values()) known.isUsed = false;
      for (const text of "backends" in record ? record.backends : []) {
        const known = backends.get(splitBackend(text)[0]);
        if (known !== undefined) known.unusedSinceUs = null;
      }
    },
    "balancer.choice": (record) => this.#onChoice(record),
    "balancer.attempt": (record) => this.#onAttempt(record),
    "balancer.forgot": (record) => this.#onForgot(record),
    "balancer.poll": (record) => this.#checkUnused(record),
    "host.resumed": (_host, moment) => this.#boots.resumed(moment),
  };
  readonly violations: readonly BalancerViolation[];
  readonly #options: HistoryOptions;
  readonly #boots: Boots<State>;

  constructor(options: HistoryOptions) {
    this.#options = options;
    this.#boots = new Boots<State>(options.clockOf, () => ({ tables: new Installed(), backends: new Map() }));
    this.violations = this.#boots.violations;
  }

  #onChoice(record: ChoiceRecord): void {
    const { backends } = this.#boots.of(record);
    const { chosen } = record;
    const { connections = 0 } = backends.get(chosen.backend) ?? {};
    backends.set(chosen.backend, { connections: connections + 1, unusedSinceUs: null, isUsed: false });
  }

  #onAttempt(record: AttemptRecord): void {
    const known = this.#boots.of(record).backends.get(record.backend);
    if (known === undefined || record.kind === "begin") return;
    known.isUsed = false;
    if (record.kind === "forget") known.connections -= 1;
  }

  #onForgot(record: ForgotRecord): void {
    const state = this.#boots.of(record);
    const use = state.backends.has(record.backend) ? useOf(state, record.backend) : "is not known";
    if (use !== null)
      this.#boots.violate(
        "balancer.forgot",
        record,
        `the statistics of ${record.backend} were discarded, but it ${use}`,
      );
    state.backends.delete(record.backend);
  }

  #checkUnused(origin: Origin): void {
    const state = this.#boots.of(origin);
    for (const [backend, known] of state.backends) {
      known.isUsed ||= useOf(state, backend) !== null;
      if (known.isUsed) continue;
      known.unusedSinceUs ??= this.#options.clockOf(origin.host);
      if (!this.#boots.isPast(origin, known.unusedSinceUs + this.#options.reconcileUs)) continue;
      const message = `the statistics of ${backend} are kept, although it has been unused for a reconciliation interval`;
      this.#boots.violate("balancer.forgot", origin, message);
    }
  }
}

function useOf({ tables, backends }: State, backend: string): string | null {
  if (backends.get(backend)!.connections > 0) return "has connections";
  const prefix = `${backend}*`;
  for (const [vip, texts] of tables.services) if (texts.some((text) => text.startsWith(prefix))) return `serves ${vip}`;
  return null;
}
