/** The TCP proxy's statistics about its backends, and its choice of a backend for each connection. */
import type { Address, Host } from "../../sim/host.ts";
import { addressText } from "../kit/single-port.ts";
import { admits, type Breaker, isTripped, onChosen, onFailure, onSuccess, CLOSED } from "./breaker.ts";
import { type CandidateClass, type Candidates, choose } from "./choice.ts";
import { costQ8At, type Ewma, observeLatency, scoreOf } from "./ewma.ts";
import { BALANCER_DEFAULTS } from "./options.ts";
import type { ProxyOptions } from "./proxy-options.ts";

/** A server to which the proxy can forward connections. */
export type ProxyBackend = Address & {
  /** The backend's relative share of the connections, up to 65,535. With 0 it gets no new connections. Default: 1. */
  readonly weight?: number;
  /** If false, the backend is chosen only when no reachable backend is left. Default: true. */
  readonly isReachable?: boolean;
};

/** The open connections of a backend, and whether its circuit breaker keeps new ones away. */
export type BackendStatus = { readonly connections: number; readonly isBreakerOpen: boolean };

/** One use of a backend, from the attempt to connect until `release`. */
export type Lease = {
  readonly backend: Address;
  connected(): void;
  /** Call when the connection attempt failed, or the backend reset the connection before sending anything. */
  failed(): void;
  /**
   * Call when the backend first sends something, which resets its circuit breaker. Connecting alone does not, because a
   * kernel also accepts connections for a hung process.
   */
  answered(): void;
  release(): void;
};

/** The statistics of one backend. `credit` is its balance of turns in weighted round-robin. */
type BackendStats = { ewma: Ewma; breaker: Breaker; connections: number; credit: number; isTracked: boolean };

/** A backend with a positive weight, which may therefore be chosen. */
type Candidate = Address & { readonly weight: number; readonly isReachable: boolean; readonly stats: BackendStats };

/**
 * The minimum latency cost, in 256ths of a microsecond. Connect times below 5 ms count as equal, or their noise would
 * outweigh weights and load.
 */
const COST_Q8_MIN = 5_000 * 256;
/**
 * In weighted round-robin, a backend loses its turn if it is more than this many times slower than the best backend.
 */
const SLOWNESS_MAX = 2;
/** In weighted round-robin, a backend loses its turn if it has this many connections above its share. */
const EXCESS_MAX = 2;

export function weightOf({ weight }: ProxyBackend): number {
  return Number(weight ?? 1);
}

export class Pool {
  readonly #host: Host;
  readonly #options: ProxyOptions;
  readonly #statsByBackend: Map<string, BackendStats> = new Map();
  /** The backends that were last passed to `setBackends`. `#candidates` is derived from this array. */
  #listed: readonly ProxyBackend[] = [];
  #candidates: readonly Candidate[] = [];

  constructor(host: Host, options: ProxyOptions) {
    this.#host = host;
    this.#options = options;
  }

  statusOf(backend: Address): BackendStatus {
    const { connections, breaker } = this.#statsOf(backend);
    return { connections, isBreakerOpen: isTripped(breaker, this.#options) };
  }

  /**
   * Chooses a backend that has a positive weight and is not in `tried`, and counts a connection to it. Returns null if
   * there is none.
   */
  lease(tried: readonly Address[]): Lease | null {
    this.#forgetAllBut(this.#listed);
    const isUntried = ({ host, port }: Address): boolean =>
      !tried.some((one) => one.host === host && one.port === port);
    const candidates = tried.length === 0 ? this.#candidates : this.#candidates.filter(isUntried);
    const nowUs = this.#host.clock.monotonicUs();
    if (candidates.some(({ weight }) => weight !== candidates[0]!.weight))
      return this.#begin(this.#nextByWeight(candidates, nowUs), nowUs);
    const view: Candidates = {
      count: candidates.length,
      classOf: (index) => this.#classOf(candidates[index]!, nowUs),
      scoreOf: (index) => this.#scoreOf(candidates[index]!, nowUs),
      weightOf: (index) => candidates[index]!.weight,
    };
    const choice = choose(view, (bound) => this.#host.random.below(bound), BALANCER_DEFAULTS);
    return choice === null ? null : this.#begin(candidates[choice.index]!, nowUs);
  }

  /** Replaces the backends from which `lease` chooses. A backend that stays in the list keeps its statistics. */
  setBackends(backends: readonly ProxyBackend[]): void {
    this.#listed = backends;
    // An address that is listed twice has one set of statistics.
    const stats = new Map(backends.map((backend) => [addressText(backend), this.#statsOf(backend)]));
    this.#candidates = backends
      .filter((backend) => weightOf(backend) > 0)
      .map((backend) => {
        const { host, port, isReachable } = backend;
        const own = stats.get(addressText(backend))!;
        return { host, port, weight: weightOf(backend), isReachable: isReachable !== false, stats: own };
      });
  }

  /**
   * Chooses a backend of the best class by smooth weighted round-robin. Taking the better of two random candidates
   * cannot follow unequal weights: a heavy backend is drawn too rarely, and a light one never wins while both are idle.
   */
  #nextByWeight(candidates: readonly Candidate[], nowUs: number): Candidate {
    for (const each of candidates) this.#track(each);
    const bestClass = candidates.reduce((least, each) => Math.min(least, this.#classOf(each, nowUs)), 2);
    const all = candidates.filter((each) => this.#classOf(each, nowUs) === bestClass);
    const weights = all.reduce((sum, { weight }) => sum + weight, 0);
    const open = all.reduce((sum, { stats }) => sum + stats.connections, 0);
    for (const { stats, weight } of all) stats.credit += weight / weights;
    const next = all.reduce((a, b) => (b.stats.credit > a.stats.credit ? b : a));
    next.stats.credit -= 1;
    const cost = this.#costOf(next.stats, nowUs);
    const isBusy = next.stats.connections >= (open * next.weight) / weights + EXCESS_MAX;
    // Fast path: the best backend's cost is at least `COST_Q8_MIN`, so at this cost `next` cannot be more than
    // `SLOWNESS_MAX` times slower, and there is no need to find the best backend.
    if (!isBusy && cost <= SLOWNESS_MAX * COST_Q8_MIN) return next;
    const loads = all.map((each) => this.#scoreOf(each, nowUs) / each.weight);
    const best = all[loads.reduce((least, load, i) => (load < loads[least]! ? i : least), 0)]!;
    return isBusy || cost > SLOWNESS_MAX * this.#costOf(best.stats, nowUs) ? best : next;
  }

  #classOf({ stats, isReachable }: Candidate, nowUs: number): CandidateClass {
    if (!admits(stats.breaker, nowUs, this.#options)) return 2;
    return isReachable ? 0 : 1;
  }

  #scoreOf({ stats }: Candidate, nowUs: number): number {
    return scoreOf(this.#costOf(stats, nowUs), stats.connections);
  }

  #costOf({ ewma }: BackendStats, nowUs: number): number {
    // A latency cost only falls as it decays, so skip the computation if it is already at the minimum.
    if (ewma.costQ8 <= COST_Q8_MIN) return COST_Q8_MIN;
    return Math.max(COST_Q8_MIN, costQ8At(ewma, nowUs, this.#options.decayUs));
  }

  #begin(chosen: Candidate, sinceUs: number): Lease {
    const { host, port, stats } = chosen;
    this.#track(chosen);
    const { clock } = this.#host;
    const backend = { host, port };
    stats.connections += 1;
    stats.breaker = onChosen(stats.breaker, sinceUs, this.#options);
    let isConnecting = true;
    const measure = (): void => {
      if (!isConnecting) return;
      isConnecting = false;
      const nowUs = clock.monotonicUs();
      // Cap the sample at the connect timeout. Any time beyond that was a pause of this process.
      const valueUs = Math.min(nowUs - sinceUs, this.#options.connectTimeoutUs);
      stats.ewma = observeLatency(stats.ewma, { valueUs, nowUs }, this.#options.decayUs);
    };
    return {
      backend,
      connected: measure,
      failed: () => {
        measure();
        stats.breaker = onFailure(stats.breaker, clock.monotonicUs());
      },
      answered: () => {
        stats.breaker = onSuccess();
      },
      release: () => {
        stats.connections -= 1;
      },
    };
  }

  /** Stores a backend's statistics by its address, so that they survive a change of the list of backends. */
  #track(candidate: Candidate): void {
    if (!candidate.stats.isTracked) this.#statsByBackend.set(addressText(candidate), candidate.stats);
    candidate.stats.isTracked = true;
  }

  #statsOf(backend: Address): BackendStats {
    const known = this.#statsByBackend.get(addressText(backend));
    return known ?? { ewma: { costQ8: 0, stampUs: 0 }, breaker: CLOSED, connections: 0, credit: 0, isTracked: false };
  }

  #forgetAllBut(backends: readonly Address[]): void {
    if (this.#statsByBackend.size <= 2 * backends.length) return;
    const kept = new Set(backends.map(addressText));
    for (const [key, { connections }] of this.#statsByBackend)
      if (connections === 0 && !kept.has(key)) this.#statsByBackend.delete(key);
  }
}

/** Exported for the monitor of backend choices, so that it stays correct when these constants change. */
export { EXCESS_MAX, SLOWNESS_MAX };
export const COST_US_MIN: number = COST_Q8_MIN / 256;
