/**
 * Checks which backend a TCP proxy chooses, by the rules of systems/balancer/pool.ts. The load, the latency and the
 * circuit breaker of each backend are derived from the events at the proxy's sockets.
 */
import { addViolation, designRule } from "../design-rule.ts";
import type { HostRecords, Listeners, Monitor, Violation } from "../monitor.ts";
import { CLASS_NAMES } from "./candidates.ts";
import { countMax } from "./load.ts";
import type { ListedBackend, ProxyRecord, ProxyRecords, Side } from "./proxy-record.ts";
import { VIOLATIONS_MAX } from "./violation.ts";

type Limits = {
  readonly [name in "failuresMax" | "backoffUs" | "decayUs" | "connectTimeoutUs" | "wholeScanMax"]: number;
} & { readonly tuning: Tuning };
/** The proxy's tuning constants for choosing a backend. */
type Tuning = { readonly costUsMin: number; readonly slownessMax: number; readonly excessMax: number };
type Stats = {
  open: number;
  failures: number;
  /**
   * Consecutive failures since the backend was last absent from the backend list. The proxy may forget earlier failures
   * of an unlisted backend.
   */
  listedFailures: number;
  /** The time of the backend's last failure, or of the last probe through its open circuit breaker. */
  lastUs: number;
  costUs: number;
  sampleUs: number;
  /** The backend's credit in weighted round-robin, in turns. The backend with the most credit is next. */
  credit: number;
};
type Client = { tried: string[]; stats: Stats | null; sinceUs: number; hasReply: boolean; closed: Set<Side> };
type Boot = { list: readonly ListedBackend[]; stats: Map<string, Stats>; clients: Map<number, Client> };
type Candidate = ListedBackend & { stats: Stats; rank: number; costUs: number; score: number };
type Broken = readonly [property: string, message: string, designRule?: Error];

/** The proxy computes in fixed point, so costs that differ by less than this factor count as equal. */
const TOLERANCE = 1.05;

export class ProxyChoiceMonitor implements Monitor<ProxyRecords> {
  readonly name = "balancer-proxy-choice";
  readonly listens: Listeners<ProxyRecords & HostRecords> = {
    "proxy.listed": (list, { host }) => this.#report(host, this.#onList(this.#bootOf(host), list)),
    "proxy.socket": (record, { host }) => this.#report(host, this.#onSocket(this.#bootOf(host), record)),
    "host.down": (host) => void this.#boots.delete(host),
  };
  readonly violations: Violation[] = [];
  readonly #limits: Limits;
  readonly #boots: Map<string, Boot> = new Map();
  /**
   * Actual and maximum expected numbers of choices for each position in a list of equally weighted candidates. They are
   * summed over all proxies, because one boot makes too few choices for a statistical bound.
   */
  readonly #shares: { count: number; expected: number }[] = [];
  #judged = 0;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  judged(): number {
    return this.#judged;
  }

  #onList(boot: Boot, list: readonly ListedBackend[]): Broken | null {
    boot.list = list;
    // A proxy discards the statistics of idle, unlisted backends once it tracks more than twice as many backends as are
    // listed.
    const forgets = boot.stats.size > 2 * list.length;
    for (const [name, stats] of boot.stats) {
      if (list.some(({ backend }) => backend === name)) continue;
      stats.listedFailures = 0;
      if (forgets && stats.open === 0) boot.stats.delete(name);
    }
    for (const { backend, connections, isBreakerOpen } of list) {
      const { open, failures } = boot.stats.get(backend) ?? newStats();
      if (connections !== open)
        return ["proxy.pending", `counts ${connections} connections to ${backend}, which has ${open}`];
      if (isBreakerOpen !== failures >= this.#limits.failuresMax) {
        const state = isBreakerOpen ? "open" : "closed";
        const message = `the breaker of ${backend} is ${state} after ${failures} failures in a row`;
        return ["proxy.breaker", message, designRule()];
      }
    }
    return null;
  }

  #onSocket(boot: Boot, record: ProxyRecord): Broken | null {
    const { type, atUs } = record;
    if (type === "accept")
      boot.clients.set(record.client, { tried: [], stats: null, sinceUs: 0, hasReply: false, closed: new Set() });
    const client = boot.clients.get(record.client);
    if (client === undefined) return null;
    if (record.type === "connect") return this.#onChoice(boot, client, record.backend, atUs);
    const isOver =
      type === "reset" || ((type === "closed" || type === "close") && client.closed.add(record.side).size === 2);
    if (isOver) boot.clients.delete(record.client);
    const { stats } = client;
    if (stats === null) return null;
    const isFirstOfBackend = "side" in record && record.side === "backend" && !client.hasReply;
    if (type === "connected" || type === "connect-failed") {
      const tookUs = Math.min(atUs - client.sinceUs, this.#limits.connectTimeoutUs);
      stats.costUs = tookUs + Math.max(0, stats.costUs - tookUs) * this.#fade(atUs - stats.sampleUs);
      stats.sampleUs = atUs;
    }
    if (type === "connect-failed" || (type === "error" && isFirstOfBackend)) {
      stats.failures += 1;
      stats.listedFailures += 1;
      stats.lastUs = atUs;
    } else if ((type === "data" || type === "peer-end") && isFirstOfBackend) {
      client.hasReply = true;
      stats.failures = 0;
      stats.listedFailures = 0;
    }
    if (isOver || type === "connect-failed") {
      stats.open -= 1;
      client.stats = null;
    }
    return null;
  }

  #onChoice(boot: Boot, client: Client, backend: string, atUs: number): Broken | null {
    const all = boot.list
      .filter((each) => each.weight > 0 && !client.tried.includes(each.backend))
      .map((each) => this.#candidate(each, boot.stats.get(each.backend) ?? newStats(), atUs));
    const chosen = all.find((each) => each.backend === backend);
    // ProxyMonitor already reports the choice of a backend that is not a candidate.
    if (chosen === undefined) return null;
    const isWeighted = all.some(({ weight }) => weight !== chosen.weight);
    for (const each of isWeighted ? all : [chosen]) boot.stats.set(each.backend, each.stats);
    // Skip the checks for a large set with equal weights, because the proxy examines only a random sample of it.
    const broken =
      isWeighted || all.length <= this.#limits.wholeScanMax
        ? (this.#starved(chosen, all, atUs) ?? this.#unfit(chosen, all, atUs) ?? this.#check(chosen, all, isWeighted))
        : null;
    client.tried.push(backend);
    client.stats = chosen.stats;
    client.sinceUs = atUs;
    chosen.stats.open += 1;
    if (chosen.stats.failures >= this.#limits.failuresMax) chosen.stats.lastUs = atUs;
    return broken;
  }

  /**
   * Returns a violation if the proxy chose a worse backend while an idle backend with an open circuit breaker was
   * overdue for a probe. The bound allows for a backoff that doubles with each failure.
   */
  #starved(chosen: Candidate, all: readonly Candidate[], atUs: number): Broken | null {
    const { failuresMax, backoffUs } = this.#limits;
    for (const { backend, rank, stats } of all) {
      if (rank >= chosen.rank || stats.open > 0 || stats.failures < failuresMax) continue;
      const restedUs = atUs - stats.lastUs;
      if (restedUs <= backoffUs * (2 << Math.min(stats.failures - failuresMax, 20))) continue;
      const instead = `${chosen.backend}, which is ${CLASS_NAMES[chosen.rank]}`;
      return ["proxy.starvation", `has not probed ${backend} for ${restedUs} us, and prefers ${instead}`];
    }
    return null;
  }

  /**
   * Returns a violation if the proxy chose a backend that is unreachable or has an open circuit breaker, although a
   * healthy backend was available. The bound allows jitter to shorten the breaker's backoff by half.
   */
  #unfit(chosen: Candidate, all: readonly Candidate[], atUs: number): Broken | null {
    const { failuresMax, backoffUs } = this.#limits;
    const healthy = all.filter(({ stats, isBreakerOpen }) => stats.failures < failuresMax && !isBreakerOpen);
    const reachable = healthy.find(({ isReachable }) => isReachable);
    if (!chosen.isReachable && reachable !== undefined)
      return [
        "proxy.unreachable",
        `chose the unreachable ${chosen.backend}, although ${reachable.backend} was available`,
      ];
    const other = chosen.isReachable ? reachable : healthy[0];
    const { listedFailures, lastUs } = chosen.stats;
    if (other === undefined || listedFailures < failuresMax || atUs - lastUs >= backoffUs / 2) return null;
    const when = `${atUs - lastUs} us after its last failure or probe (backoff ${backoffUs} us)`;
    const message = `chose ${chosen.backend}, which has failed ${listedFailures} times in a row, ${when}`;
    return ["proxy.breaker-probes", `${message}, although ${other.backend} was available`];
  }

  #check(chosen: Candidate, all: readonly Candidate[], isWeighted: boolean): Broken | null {
    this.#judged += 1;
    const better = all.find(({ rank }) => rank < chosen.rank);
    if (better !== undefined) {
      const [own, other] = [chosen, better].map(({ backend, rank }) => `${backend}, which is ${CLASS_NAMES[rank]}`);
      return ["proxy.choice-pool", `chose ${own}, over ${other}`, designRule()];
    }
    const pool = all.filter(({ rank }) => rank === chosen.rank);
    if (isWeighted) return checkTurn(chosen, pool, this.#limits.tuning);
    return pool.length === 1 ? null : this.#checkTwoChoices(chosen, pool);
  }

  #checkTwoChoices(chosen: Candidate, pool: readonly Candidate[]): Broken | null {
    const others = pool.filter((each) => each !== chosen);
    if (others.every(({ score }) => score * TOLERANCE < chosen.score)) {
      const message = `chose the worst backend, ${shown(chosen)}, over ${others.map(shown).join(", ")}`;
      return ["proxy.choice-score", message, designRule()];
    }
    for (const i of pool.keys()) (this.#shares[i] ??= { count: 0, expected: 0 }).expected += 2 / pool.length;
    const position = pool.indexOf(chosen);
    const share = this.#shares[position]!;
    const limit = countMax(share.expected);
    if (++share.count <= limit) return null;
    return [
      "proxy.load-spread",
      `candidate ${position + 1} got more than the ${limit} connections of two random choices`,
      designRule(),
    ];
  }

  #candidate(listed: ListedBackend, stats: Stats, atUs: number): Candidate {
    const isBlocked = stats.failures >= this.#limits.failuresMax && atUs - stats.lastUs < this.#limits.backoffUs;
    const { costUsMin } = this.#limits.tuning;
    const costUs = Math.max(costUsMin, stats.costUs * this.#fade(atUs - stats.sampleUs));
    const rank = isBlocked ? 2 : Number(!listed.isReachable);
    return { ...listed, stats, rank, costUs, score: (costUs * (stats.open + 1)) / listed.weight };
  }

  /**
   * Returns e^(-elapsed / decay), computed by repeated squaring so that every JavaScript engine gives the same result.
   */
  #fade(elapsedUs: number): number {
    let weight = Math.max(0, 1 - elapsedUs / this.#limits.decayUs / 65_536);
    for (let i = 0; i < 16; i++) weight *= weight;
    return weight;
  }

  #report(host: string, broken: Broken | null): void {
    if (broken === null) return;
    const [property, message, rule] = broken;
    addViolation(this.violations, { property, host, message, designRule: rule }, VIOLATIONS_MAX);
  }

  #bootOf(host: string): Boot {
    if (!this.#boots.has(host)) this.#boots.set(host, { list: [], stats: new Map(), clients: new Map() });
    return this.#boots.get(host)!;
  }
}

/**
 * Checks one turn of weighted round-robin, and updates the credits. The backend with the most credit must be chosen. If
 * that backend is slow or busy, the backend with the best score takes the turn instead.
 */
function checkTurn(chosen: Candidate, pool: readonly Candidate[], tuning: Tuning): Broken | null {
  const weights = pool.reduce((sum, { weight }) => sum + weight, 0);
  const open = pool.reduce((sum, { stats }) => sum + stats.open, 0);
  for (const { stats, weight } of pool) stats.credit += weight / weights;
  const due = pool.reduce((a, b) => (b.stats.credit > a.stats.credit ? b : a));
  due.stats.credit -= 1;
  const isBusy = due.stats.open >= (open * due.weight) / weights + tuning.excessMax;
  const best = pool.filter((one) => pool.every(({ score }) => one.score <= score * TOLERANCE));
  const mayKeep = !isBusy && best.some(({ costUs }) => due.costUs <= tuning.slownessMax * costUs * TOLERANCE);
  const mayLose = isBusy || due.costUs * TOLERANCE > tuning.slownessMax * chosen.costUs;
  if ((chosen === due && mayKeep) || (best.includes(chosen) && mayLose)) return null;
  const chose = `chose ${shown(chosen)}, although`;
  return mayKeep
    ? ["proxy.share", `${chose} the weights give this turn to ${shown(due)}`, designRule()]
    : ["proxy.choice-score", `${chose} a slow or busy backend yields to ${shown(best[0]!)}`, designRule()];
}

function shown({ backend, weight, costUs, stats }: Candidate): string {
  return `${backend} (weight ${weight}, latency ${Math.round(costUs)} us, ${stats.open} open)`;
}

function newStats(): Stats {
  return { open: 0, failures: 0, listedFailures: 0, lastUs: 0, costUs: 0, sampleUs: 0, credit: 0 };
}
