/**
 * Checks the timeouts of the balancer's data plane against the packets at its socket.
 *
 * - If no packet arrives, an attempt fails exactly at its timeout.
 * - A balancer that was paused reads the responses waiting in its socket before it counts a failure against a backend.
 */
import { addViolation } from "../design-rule.ts";
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import { Boots, type ClockOf } from "./boots.ts";
import type { AttemptRecord, BalancerRecords, DatagramRecord, Origin } from "./record.ts";
import { type BalancerViolation, VIOLATIONS_MAX, violationAt } from "./violation.ts";

export type ForwardingOptions = {
  readonly clockOf: ClockOf;
  readonly connectTimeoutUs: number;
  readonly responseTimeoutUs: number;
};

/** A balancer that notices a timeout at least this late is expected to conclude that it was paused. */
const PAUSE_US_MIN = 2_000;

type State = {
  isHandling: boolean;
  /** The global virtual time at which the node's last pause ended, or -1 if it has not been paused. */
  resumedTimeUs: number;
  /** The "begin" record of each connection's pending attempt, by connection number. */
  readonly open: Map<number, AttemptRecord>;
  /** The "begin" records of attempts that the balancer timed out just as its last pause ended, by connection number. */
  readonly blamed: Map<number, AttemptRecord>;
};

export class ForwardingMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-forwarding";
  readonly listens: Listeners<BalancerRecords & HostRecords> = {
    "balancer.received": (record, { timeUs }) => this.#onReceived(record, timeUs),
    "balancer.attempt": (record, { timeUs }) => this.#onAttempt(record, timeUs),
    "balancer.handled": (record) => {
      this.#boots.of(record).isHandling = false;
    },
    "balancer.poll": (record) => {
      for (const begin of this.#boots.of(record).open.values()) this.#checkDeadline(record, begin);
    },
    "host.resumed": (_host, moment) => {
      const state = this.#boots.of(moment);
      this.#boots.resumed(moment);
      state.resumedTimeUs = moment.timeUs;
      state.blamed.clear();
    },
  };
  readonly violations: readonly BalancerViolation[];
  readonly #options: ForwardingOptions;
  readonly #boots: Boots<State>;

  constructor(options: ForwardingOptions) {
    this.#options = options;
    const create = (): State => ({ isHandling: false, resumedTimeUs: -1, open: new Map(), blamed: new Map() });
    this.#boots = new Boots(options.clockOf, create);
    this.violations = this.#boots.violations;
  }

  #onReceived(record: DatagramRecord, timeUs: number): void {
    const state = this.#boots.of(record);
    const { type, boot, connection, request } = record.packet;
    state.isHandling = true;
    const blamed = state.blamed.get(Number(connection));
    if (blamed === undefined || timeUs !== state.resumedTimeUs || boot !== record.incarnation) return;
    const isAnswer =
      blamed.waitsFor === "accept" ? type === "syn-ack" : type === "answer" && request === blamed.request;
    const message = `after its own pause, the balancer counted a failure of connection ${connection} against ${record.peer.host}, whose answer was waiting in the socket`;
    if (!isAnswer) return;
    addViolation(this.#boots.violations, violationAt("balancer.own-pause", record, message), VIOLATIONS_MAX);
  }

  #onAttempt(record: AttemptRecord, timeUs: number): void {
    const { open, blamed, isHandling, resumedTimeUs } = this.#boots.of(record);
    const { connection, kind, atUs } = record;
    const begin = open.get(connection);
    if (kind === "begin") open.set(connection, begin ?? record);
    else open.delete(connection);
    if (begin === undefined || kind !== "failure" || isHandling) return;
    this.#checkDeadline(record, begin);
    const lateUs = atUs - this.#timeoutOf(begin);
    if (lateUs >= PAUSE_US_MIN && timeUs === resumedTimeUs) blamed.set(connection, begin);
    if (lateUs >= 0) return;
    const message = `neither a packet nor a timeout caused the failure of connection ${connection}`;
    this.#boots.violate("balancer.unjustified-end", record, message);
  }

  #checkDeadline(origin: Origin, begin: AttemptRecord): void {
    if (this.#boots.isPast(origin, this.#timeoutOf(begin)))
      this.#boots.violate(
        "balancer.overdue",
        origin,
        `the attempt of connection ${begin.connection} outlasted its timeout`,
      );
  }

  #timeoutOf({ waitsFor, atUs }: AttemptRecord): number {
    return atUs + (waitsFor === "accept" ? this.#options.connectTimeoutUs : this.#options.responseTimeoutUs);
  }
}
