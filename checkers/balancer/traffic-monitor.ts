/**
 * Checks the backend choices and connections of all balancers, with separate state for each node and boot.
 *
 * - A backend's pending count always equals its attempts in flight, and a connection keeps its backend.
 * - An attempt succeeds only through the response to its own request.
 * - The two candidates are distinct, and the better score wins. A backend without a latency sample gets only one
 *   connection until it has responded.
 * - Candidates are drawn from exactly the backends that are eligible according to the node's knowledge (candidates.ts).
 * - A backend with an open circuit breaker gets at most one probe per backoff period, unless all breakers are open.
 * - An eligible backend is chosen within a bound, and none is chosen more often than two random draws allow.
 *
 * Times are on the host's monotonic clock, so a paused or drifting host is held to its own clock.
 */
import { addViolation } from "../design-rule.ts";
import type { Difference } from "../differences.ts";
import type { Listeners, Monitor } from "../monitor.ts";
import { classDifferences, type Entry, type Knowledge, parseEntry, poolFault, scoreFault } from "./candidates.ts";
import { countMax } from "./load.ts";
import type {
  BalancerRecords,
  AttemptRecord,
  CandidateRecord,
  ChoiceRecord,
  ForgotRecord,
  Origin,
  PacketRecord,
  BalancerReachRecord,
  StepRecord,
} from "./record.ts";
import { type BalancerProperty, type BalancerViolation, VIOLATIONS_MAX, violationAt } from "./violation.ts";

export type TrafficOptions = {
  readonly decayUs: number;
  readonly failuresMax: number;
  readonly backoffUs: number;
  /** The maximum time for which an attempt can wait for its backend. */
  readonly attemptUsMax: number;
  /** Backend sets up to this size are scanned completely. */
  readonly wholeScanMax: number;
};

/**
 * The number of decay time constants after which any backend's latency cost has decayed to zero: ln 2^30, rounded up.
 */
const FADES = 21;
/**
 * A zero-cost backend counts as starved after this many choices per eligible backend have missed it. The probability
 * that this happens by chance is at most e^-20.
 */
const MISSES_FACTOR = 20;
/** A latency sample of at least this length keeps the backend's cost above zero for one decay time constant. */
const NOTABLE_US = 16;

/** The monitor's copy of the statistics that one boot of a balancer has for one backend. */
type BackendStats = {
  inFlight: number;
  failures: number;
  isTripped: boolean;
  /** The time of the backend's last failure, or of the last probe through its open circuit breaker. */
  lastUs: number;
  /** The backend's last latency sample, or null if none of its attempts has ended yet. */
  sample: { readonly tookUs: number; readonly atUs: number } | null;
};

/** Counts how often one backend of one service was chosen or missed, for the checks of starvation and load spread. */
type Share = { version: number; sinceUs: number; misses: number; count: number; expected: number };

/** A tracked connection. `request` is the number of its pending request, or null if none is pending. */
type Connection = { readonly backend: string; readonly flow: string | null; request: number | null };

type BootState = {
  readonly incarnation: number;
  readonly connections: Map<number, Connection>;
  /** Maps a flow, which identifies a client's packets, to the number of its tracked connection. */
  readonly flows: Map<string, number>;
  readonly backends: Map<string, BackendStats>;
  /** The backends with a positive weight, by virtual IP (VIP). */
  readonly services: Map<string, readonly Entry[]>;
  /** The counts of choices, by backend and then by virtual IP (VIP). */
  readonly shares: Map<string, Map<string, Share>>;
  reachable: ReadonlySet<string>;
  /** Incremented whenever the tables or the set of reachable nodes change. */
  version: number;
};

export class TrafficMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-traffic";
  readonly listens: Listeners<BalancerRecords> = {
    "balancer.choice": (record) => this.onChoice(record),
    "balancer.attempt": (record) => this.onAttempt(record),
    "balancer.forgot": (record) => this.onForgot(record),
    "balancer.packet": (record) => this.onPacket(record),
    "balancer.reach": (record) => this.onReach(record),
    "balancer.step": (record) => this.onStep(record),
  };
  readonly violations: BalancerViolation[] = [];
  readonly #options: TrafficOptions;
  readonly #boots: Map<string, BootState> = new Map();
  choices = 0;
  probes = 0;
  /** The number of times that a circuit breaker opened. */
  trips = 0;

  constructor(options: TrafficOptions) {
    this.#options = options;
  }

  /** Records which agents the balancer considers reachable. Its choices are checked against this knowledge. */
  onReach(record: BalancerReachRecord): void {
    const boot = this.#bootOf(record);
    const { size } = boot.reachable;
    const isSame = size === record.reachable.length && record.reachable.every((node) => boot.reachable.has(node));
    if (isSame) return;
    boot.reachable = new Set(record.reachable);
    boot.version += 1;
  }

  onStep(record: StepRecord): void {
    const boot = this.#bootOf(record);
    const { services } = boot;
    boot.version += 1;
    if (record.kind === "add-service" || record.kind === "change-service")
      services.set(
        record.vip,
        record.backends.map(parseEntry).filter(({ weight }) => weight > 0),
      );
    else if (record.kind === "remove-service") services.delete(record.vip);
  }

  onForgot(record: ForgotRecord): void {
    const { backends } = this.#bootOf(record);
    const known = backends.get(record.backend);
    if (known !== undefined && known.inFlight > 0)
      this.#violate(
        "balancer.pending",
        record,
        `${record.backend} was dropped with ${known.inFlight} attempts in flight`,
      );
    backends.delete(record.backend);
  }

  onPacket(record: PacketRecord): void {
    const connection = this.#bootOf(record).connections.get(record.connection);
    if (connection === undefined || connection.backend === record.backend) return;
    const message = `connection ${record.connection} belongs to ${connection.backend}, but one of its packets went to ${record.backend}`;
    this.#violate("balancer.connection-moved", record, message);
  }

  onAttempt(record: AttemptRecord): void {
    const boot = this.#bootOf(record);
    const known = knownOf(boot, record.backend);
    const connection = boot.connections.get(record.connection) ?? {
      backend: record.backend,
      flow: null,
      request: null,
    };
    boot.connections.set(record.connection, connection);
    if (connection.backend !== record.backend)
      this.#violate(
        "balancer.connection-moved",
        record,
        `an attempt of connection ${record.connection} was counted for ${record.backend}, but the connection belongs to ${connection.backend}`,
      );
    this.#checkAnswer(connection, record);
    if (record.kind === "begin") {
      if (connection.request === null) known.inFlight += 1;
      connection.request = record.request;
    } else {
      if (connection.request !== null) known.inFlight -= 1;
      connection.request = null;
      if (record.kind === "forget") forget(boot, record.connection);
    }
    if (record.kind !== "begin" && record.kind !== "forget") learn(known, record);
    if (record.kind === "failure" && known.failures === this.#options.failuresMax) this.trips += 1;
    const isEarly = record.isTripped && !known.isTripped && known.failures < this.#options.failuresMax;
    if (isEarly) {
      const message = `${record.backend} was taken out of service after ${known.failures} failures in a row; the limit is ${this.#options.failuresMax}`;
      this.#violate("balancer.breaker-cause", record, message);
    }
    known.isTripped = record.isTripped === true;
    restart(boot, record.backend, record.atUs);
    if (record.pending === known.inFlight) return;
    const message = `pending of ${record.backend} is ${record.pending} after ${record.kind} of connection ${record.connection}, with ${known.inFlight} attempts in flight`;
    this.#violate("balancer.pending", record, message);
  }

  /** Checks that the balancer does not choose a backend again for a client flow that already has a connection. */
  #checkFlow(boot: BootState, record: ChoiceRecord): void {
    const tracked = boot.flows.get(record.flow);
    if (tracked === undefined) return;
    const message = `${record.flow} already has connection ${tracked}, but also got connection ${record.connection}`;
    this.#violate("balancer.connection-moved", record, message);
  }

  #checkAnswer({ request }: Connection, record: AttemptRecord): void {
    if (record.kind !== "success" || request === record.request) return;
    const message = `the response to request ${record.request} ended the attempt of connection ${record.connection} that waits for request ${request}`;
    this.#violate("balancer.answer-of-another", record, message);
  }

  onChoice(record: ChoiceRecord): void {
    const boot = this.#bootOf(record);
    const { chosen, other } = record;
    this.choices += 1;
    if (other?.backend === chosen.backend)
      this.#violate("balancer.choice-distinct", record, `both candidates of ${record.vip} are ${chosen.backend}`);
    for (const candidate of other === null ? [chosen] : [chosen, other]) this.#checkCandidate(boot, record, candidate);
    if (other !== null) this.#checkPair(boot, record, other);
    this.#checkPool(boot, record);
    this.#checkProbe(boot, record);
    this.#checkShares(boot, record);
    this.#checkFlow(boot, record);
    boot.connections.set(record.connection, { backend: chosen.backend, flow: record.flow, request: null });
    boot.flows.set(record.flow, record.connection);
  }

  /** Checks a candidate's pending count against its attempts in flight, and its score against its cost. */
  #checkCandidate(boot: BootState, record: ChoiceRecord, candidate: CandidateRecord): void {
    const known = knownOf(boot, candidate.backend);
    if (candidate.pending !== known.inFlight) {
      const message = `the choice for ${record.vip} counted ${candidate.pending} pending at ${candidate.backend}, with ${known.inFlight} attempts in flight`;
      this.#violate("balancer.pending", record, message);
    }
    const scored = scoreFault(candidate);
    if (scored !== null) this.#violate("balancer.choice-score", record, scored);
  }

  #checkPair(boot: BootState, record: ChoiceRecord, other: CandidateRecord): void {
    const { chosen } = record;
    if (chosen.score * other.weight > other.score * chosen.weight) {
      const message = `${chosen.backend} with score ${chosen.score} was chosen for ${record.vip} over ${other.backend} with ${other.score}`;
      this.#violate("balancer.choice-score", record, message);
    }
    const newcomer = knownOf(boot, chosen.backend);
    const { sample } = knownOf(boot, other.backend);
    const isOtherKnown =
      sample !== null && sample.tookUs >= NOTABLE_US && record.atUs - sample.atUs <= this.#options.decayUs;
    // A backend that has never responded gets one attempt at a time. Extreme weights could outweigh its penalty score,
    // but no scenario generates them.
    if (newcomer.sample === null && newcomer.inFlight > 0 && isOtherKnown) {
      const message = `${chosen.backend} has never responded and has ${newcomer.inFlight} attempts in flight, but was chosen for ${record.vip} over ${other.backend}, which is known`;
      this.#violate("balancer.choice-newcomer", record, message);
    }
  }

  /**
   * Checks that the backend was drawn from the right set: draining, removed and unreachable backends are excluded, and
   * circuit breakers agree with the observed failures.
   */
  #checkPool(boot: BootState, record: ChoiceRecord): void {
    const { failuresMax, backoffUs, wholeScanMax } = this.#options;
    const knowledge: Knowledge = {
      service: boot.services.get(record.vip) ?? [],
      reachable: boot.reachable,
      admits: (backend) => {
        const { failures, lastUs } = knownOf(boot, backend);
        return failures < failuresMax || record.atUs - lastUs >= backoffUs;
      },
      wholeScanMax,
    };
    const fault = poolFault(record, knowledge);
    if (fault === null) return;
    const differences = classDifferences(record, knowledge);
    const breakers = differences.slice(0, 1).map(({ about }) => {
      const { failures, lastUs } = knownOf(boot, about);
      const last = failures === 0 ? "" : `, and its last failure or probe was ${record.atUs - lastUs} us ago`;
      return `; ${about} has failed ${failures} times in a row${last} (${failuresMax} failures block it for ${backoffUs} us)`;
    });
    const violation = violationAt("balancer.choice-pool", record, fault + breakers.join(""), differences);
    // Choosing a draining or removed backend is wrong in any design, so it fails the run instead of only warning.
    const isServing = knowledge.service.some(({ backend }) => backend === record.chosen.backend);
    addViolation(this.violations, isServing ? violation : { ...violation, designRule: undefined }, VIOLATIONS_MAX);
  }

  #checkProbe(boot: BootState, record: ChoiceRecord): void {
    const { failuresMax, backoffUs, wholeScanMax } = this.#options;
    const known = knownOf(boot, record.chosen.backend);
    if (known.failures < failuresMax) return;
    this.probes += 1;
    const sinceUs = record.atUs - known.lastUs;
    const admitted = this.#eligible(boot, record.vip).filter((backend) => {
      const { failures, lastUs } = knownOf(boot, backend);
      return failures < failuresMax || record.atUs - lastUs >= backoffUs;
    });
    if (sinceUs < backoffUs && admitted.length > 0 && record.candidates <= wholeScanMax) {
      const message = `${record.chosen.backend} has failed ${known.failures} times and was chosen ${sinceUs} us after its last failure or probe, although ${admitted[0]} was available (backoff ${backoffUs} us)`;
      this.#violate("balancer.breaker-probes", record, message);
    }
    known.lastUs = record.atUs;
  }

  /** Returns the service's backends that have a positive weight and that this node considers reachable. */
  #eligible({ services, reachable }: BootState, vip: string): readonly string[] {
    const inReach = (services.get(vip) ?? []).filter(({ agent }) => reachable.size === 0 || reachable.has(agent));
    return inReach.map(({ backend }) => backend);
  }

  #checkShares(boot: BootState, record: ChoiceRecord): void {
    const { decayUs, backoffUs, attemptUsMax } = this.#options;
    const eligible = this.#eligible(boot, record.vip);
    const windowUs = FADES * decayUs + backoffUs + attemptUsMax;
    for (const backend of eligible) {
      const share = shareOf(boot, record.vip, backend, record.atUs);
      share.expected += record.pool <= 1 ? 1 : Math.min(1, 2 / record.pool);
      if (backend === record.chosen.backend || knownOf(boot, backend).inFlight > 0) continue;
      if (record.atUs - share.sinceUs < windowUs) continue;
      share.misses += 1;
      if (share.misses !== MISSES_FACTOR * eligible.length) continue;
      const message = `${backend} of ${record.vip} was not chosen in ${share.misses} choices over ${record.atUs - share.sinceUs} us`;
      this.#violate("balancer.starvation", record, message);
    }
    restart(boot, record.chosen.backend, record.atUs);
    // Do not count an unreachable backend that was chosen only because no backend is reachable.
    const share = eligible.includes(record.chosen.backend)
      ? shareOf(boot, record.vip, record.chosen.backend, record.atUs)
      : null;
    if (share === null) return;
    share.count += 1;
    if (share.count <= countMax(share.expected)) return;
    const message = `${record.chosen.backend} got ${share.count} of the choices for ${record.vip}; two random choices give it at most ${Math.floor(share.expected)} on average, and the limit is ${countMax(share.expected)}`;
    this.#violate("balancer.load-spread", record, message);
  }

  #violate(property: BalancerProperty, origin: Origin, message: string, differences?: readonly Difference[]): void {
    // Limit violations per property, so that a frequent violation cannot hide a later one of another property.
    const same = this.violations.reduce((count, violation) => count + (violation.property === property ? 1 : 0), 0);
    if (same < VIOLATIONS_MAX) this.violations.push(violationAt(property, origin, message, differences));
  }

  #bootOf(origin: Origin): BootState {
    const present = this.#boots.get(origin.host);
    if (present !== undefined && present.incarnation === origin.incarnation) return present;
    const boot: BootState = {
      incarnation: origin.incarnation,
      connections: new Map(),
      flows: new Map(),
      backends: new Map(),
      services: new Map(),
      shares: new Map(),
      reachable: new Set(),
      version: 0,
    };
    this.#boots.set(origin.host, boot);
    return boot;
  }
}

function forget(boot: BootState, id: number): void {
  const flow = boot.connections.get(id)?.flow ?? null;
  boot.connections.delete(id);
  if (flow !== null && boot.flows.get(flow) === id) boot.flows.delete(flow);
}

function learn(known: BackendStats, record: AttemptRecord): void {
  known.sample = { tookUs: record.tookUs, atUs: record.atUs };
  if (record.kind === "failure") {
    known.failures += 1;
    known.lastUs = record.atUs;
  } else if (record.kind === "success" && record.waitsFor === "reply") known.failures = 0;
}

function knownOf(boot: BootState, backend: string): BackendStats {
  let known = boot.backends.get(backend);
  if (known === undefined) {
    known = { inFlight: 0, failures: 0, isTripped: false, lastUs: 0, sample: null };
    boot.backends.set(backend, known);
  }
  return known;
}

/** Restarts the starvation check of a backend at `atUs`. Called when the backend is chosen or has an attempt. */
function restart(boot: BootState, backend: string, atUs: number): void {
  for (const share of boot.shares.get(backend)?.values() ?? []) {
    share.sinceUs = atUs;
    share.misses = 0;
  }
}

function shareOf(boot: BootState, vip: string, backend: string, atUs: number): Share {
  let ofBackend = boot.shares.get(backend);
  if (ofBackend === undefined) boot.shares.set(backend, (ofBackend = new Map()));
  let share = ofBackend.get(vip);
  if (share === undefined) {
    share = { version: boot.version, sinceUs: atUs, misses: 0, count: 0, expected: 0 };
    ofBackend.set(vip, share);
  }
  // Restart the starvation check after a change of tables or reachability: the backend may have been ineligible
  // meanwhile.
  if (share.version !== boot.version) Object.assign(share, { version: boot.version, sinceUs: atUs, misses: 0 });
  return share;
}
