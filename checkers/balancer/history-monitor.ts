/**
 * Checks what a balancer remembers of its backends.
 *
 * - The cost in a choice is the peak-EWMA of the attempts that ended, within the error of fixed-point arithmetic.
 * - A backend's statistics are discarded only if it is in no service and has no connection, and then within one
 *   reconciliation interval.
 */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import { splitBackend } from "./backends.ts";
import { Boots, type ClockOf } from "./boots.ts";
import { Installed } from "./installed.ts";
import type { AttemptRecord, BalancerRecords, ChoiceRecord, ForgotRecord, Origin } from "./record.ts";
import type { BalancerViolation } from "./violation.ts";

export type HistoryOptions = { readonly clockOf: ClockOf; readonly decayUs: number; readonly reconcileUs: number };

/** The true cost, in 1/256 us, and how far the balancer's may be from it. */
type Cost = { readonly valueQ8: number; readonly errorQ8: number; readonly stampUs: number };

/** `isUsed`: it was in use at the last check, and neither a step nor the end of a connection has followed. */
type Known = { cost: Cost; connections: number; unusedSinceUs: number | null; isUsed: boolean };

type State = { readonly tables: Installed; readonly backends: Map<string, Known> };

const NO_COST: Cost = { valueQ8: 0, errorQ8: 0, stampUs: 0 };
const SAMPLE_US_MAX = 67_108_863;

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
    const { chosen, other, atUs } = record;
    for (const { backend, costQ8 } of other === null ? [chosen] : [chosen, other]) {
      const { valueQ8, errorQ8 } = averaged(backends.get(backend)?.cost ?? NO_COST, 0, atUs, this.#options.decayUs);
      if (Math.abs(costQ8 - valueQ8) <= errorQ8) continue;
      const inUs = (q8: number): string => `${(q8 / 256).toFixed(2)} us`;
      const message = `the choice for ${record.vip} gave ${backend} an average latency of ${inUs(costQ8)}, but its attempts give ${inUs(valueQ8)}`;
      this.#boots.violate("balancer.cost", record, message);
    }
    const { cost = NO_COST, connections = 0 } = backends.get(chosen.backend) ?? {};
    backends.set(chosen.backend, { cost, connections: connections + 1, unusedSinceUs: null, isUsed: false });
  }

  #onAttempt(record: AttemptRecord): void {
    const known = this.#boots.of(record).backends.get(record.backend);
    if (known === undefined || record.kind === "begin") return;
    const sampleQ8 = 256 * Math.min(record.tookUs, SAMPLE_US_MAX);
    known.isUsed = false;
    if (record.kind === "forget") known.connections -= 1;
    else known.cost = averaged(known.cost, sampleQ8, record.atUs, this.#options.decayUs);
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

/** The balancer's weight has a relative error below 2^-11 and an absolute one below 2^-21, and products are rounded. */
function averaged(cost: Cost, sampleQ8: number, nowUs: number, decayUs: number): Cost {
  const weight = 1 / exp((nowUs - cost.stampUs) / decayUs);
  const valueQ8 = Math.max(sampleQ8, cost.valueQ8 * weight + sampleQ8 * (1 - weight));
  const weightError = weight / 2_048 + 1 / 2_097_152;
  return { valueQ8, errorQ8: cost.errorQ8 * weight + (cost.valueQ8 + cost.errorQ8) * weightError + 4, stampUs: nowUs };
}

/** e^x for x from 0, by operations that all engines round alike; infinite from 64 on. */
function exp(x: number): number {
  if (x >= 64) return Number.POSITIVE_INFINITY;
  const small = x / 4_096;
  let power = 1 + small * (1 + (small / 2) * (1 + (small / 3) * (1 + small / 4)));
  for (let i = 0; i < 12; i += 1) power *= power;
  return power;
}
