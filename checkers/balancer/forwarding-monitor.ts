/**
 * Checks the data plane against the packets at its socket.
 *
 * - Each packet has exactly the effects that forwarding.ts states.
 * - Without a packet, an attempt fails only at its timeout, and a connection is dropped only when idle. Both happen on
 *   time.
 * - A balancer that was paused reads the answers that wait in its socket before it blames a backend.
 */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import { Boots, type ClockOf } from "./boots.ts";
import {
  type Attempt,
  conclude,
  connectionOf,
  type Duty,
  dutyOf,
  forget,
  isAnswerTo,
  isSameStep,
  type Plane,
  type Step,
  stepText,
  type Tracked,
} from "./forwarding.ts";
import { Installed } from "./installed.ts";
import type { AttemptRecord, BalancerRecords, ChoiceRecord, DatagramRecord, IdleRecord, Origin } from "./record.ts";
import type { BalancerViolation } from "./violation.ts";

export type ForwardingOptions = {
  readonly clockOf: ClockOf;
  readonly connectTimeoutUs: number;
  readonly responseTimeoutUs: number;
  readonly idleUs: number;
  readonly connectionsMax: number;
};

/** A balancer can tell that it was paused if it notices a timeout this late. */
const PAUSE_US_MIN = 2_000;

type Handling = {
  readonly record: DatagramRecord;
  readonly steps: Step[];
  readonly sent: DatagramRecord[];
  choice: ChoiceRecord | null;
};

type State = Plane & {
  handling: Handling | null;
  /** The true time at which the last pause ended. */
  resumedTimeUs: number;
  /** Attempts that were failed at the end of a pause, by connection, with the true time. */
  readonly blamed: Map<number, { readonly attempt: Attempt; readonly timeUs: number }>;
};

export class ForwardingMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-forwarding";
  readonly listens: Listeners<BalancerRecords & HostRecords> = {
    "balancer.step": (record) => this.#boots.of(record).tables.perform(record),
    "balancer.received": (record, { timeUs }) => this.#onReceived(record, timeUs),
    "balancer.choice": (record) => {
      const { handling } = this.#boots.of(record);
      if (handling !== null) handling.choice = record;
    },
    "balancer.attempt": (record, { timeUs }) => {
      const { handling } = this.#boots.of(record);
      if (handling === null) this.#onTimeout(record, timeUs);
      else handling.steps.push(record);
    },
    "balancer.sent": (record) => {
      const { handling } = this.#boots.of(record);
      if (handling !== null) handling.sent.push(record);
      else this.#boots.violate("balancer.forwarding", record, `no packet caused ${JSON.stringify(record.packet)}`);
    },
    "balancer.handled": (record) => this.#onHandled(record),
    "balancer.idle": (record) => this.#onSweep(record),
    "balancer.poll": (record) => {
      for (const tracked of this.#boots.of(record).byId.values()) this.#checkDeadlines(record, tracked);
    },
    "host.resumed": (_host, moment) => {
      this.#boots.resumed(moment);
      this.#boots.of(moment).resumedTimeUs = moment.timeUs;
    },
  };
  readonly violations: readonly BalancerViolation[];
  readonly #options: ForwardingOptions;
  readonly #boots: Boots<State>;

  constructor(options: ForwardingOptions) {
    this.#options = options;
    this.#boots = new Boots<State>(options.clockOf, () => ({
      tables: new Installed(),
      byFlow: new Map(),
      byId: new Map(),
      handling: null,
      resumedTimeUs: -1,
      blamed: new Map(),
    }));
    this.violations = this.#boots.violations;
  }

  #onReceived(record: DatagramRecord, timeUs: number): void {
    const state = this.#boots.of(record);
    state.handling = { record, steps: [], sent: [], choice: null };
    const tracked = connectionOf(state, record);
    if (tracked === null) return;
    this.#checkDeadlines(record, tracked);
    const blamed = state.blamed.get(tracked.id);
    if (blamed?.timeUs !== timeUs || !isAnswerTo(blamed.attempt, record.packet)) return;
    const message = `after its own pause, the balancer counted a failure of connection ${tracked.id} against ${record.peer.host}, whose answer was waiting in the socket`;
    this.#boots.violate("balancer.own-pause", record, message);
  }

  #onHandled(origin: Origin): void {
    const state = this.#boots.of(origin);
    if (state.handling === null) return;
    const { record, choice, steps, sent } = state.handling;
    state.handling = null;
    const { clockOf, connectionsMax } = this.#options;
    const duty = dutyOf(state, { record, choice, nowUs: clockOf(origin.host), connectionsMax });
    if (duty.vip === choice?.vip && areSameSteps(duty.steps, steps) && isSent(duty.sent, sent)) return;
    const done = describe(
      choice?.vip,
      steps,
      sent.map(({ peer, packet }) => ({ to: peer, packet })),
    );
    const due = describe(duty.vip, duty.steps, duty.sent === undefined ? [] : [duty.sent]);
    const message = `${JSON.stringify(record.packet)} from ${record.peer.host} led to ${done}, but requires ${due}`;
    this.#boots.violate("balancer.forwarding", origin, message);
  }

  #onTimeout(record: AttemptRecord, timeUs: number): void {
    const state = this.#boots.of(record);
    const tracked = state.byId.get(record.connection);
    const nowUs = this.#options.clockOf(record.host);
    if (tracked !== undefined) {
      this.#checkDeadlines(record, tracked);
      const { attempt, lastUs } = tracked;
      const isIdle = nowUs >= lastUs + this.#options.idleUs;
      const lateUs = attempt === null ? -1 : nowUs - this.#timeoutOf(attempt);
      if (record.kind === "failure" && lateUs >= PAUSE_US_MIN && timeUs === state.resumedTimeUs)
        state.blamed.set(tracked.id, { attempt: attempt!, timeUs });
      if (record.kind === "forget" && isIdle && isSameStep(forget(state, tracked), record)) return;
      const isDue = record.kind === "failure" ? lateUs >= 0 : record.kind === "abandoned" && isIdle;
      if (isDue && areSameSteps(conclude(tracked, record.kind, nowUs), [record])) return;
    }
    this.#boots.violate(
      "balancer.unjustified-end",
      record,
      `neither a packet nor a timeout caused the ${stepText(record)}`,
    );
  }

  /** The scan for idle connections follows that for timeouts, which must have left none. */
  #onSweep(record: IdleRecord): void {
    for (const { id, attempt } of this.#boots.of(record).byId.values())
      if (attempt !== null && record.atUs >= this.#timeoutOf(attempt))
        this.#boots.violate("balancer.overdue", record, `a scan missed the timeout of connection ${id}`);
  }

  #checkDeadlines(origin: Origin, { id, attempt, lastUs }: Tracked): void {
    if (attempt !== null && this.#boots.isPast(origin, this.#timeoutOf(attempt)))
      this.#boots.violate("balancer.overdue", origin, `the attempt of connection ${id} outlasted its timeout`);
    if (this.#boots.isPast(origin, lastUs + this.#options.idleUs))
      this.#boots.violate("balancer.overdue", origin, `connection ${id} outlasted its idle timeout`);
  }

  #timeoutOf({ waitsFor, sinceUs }: Attempt): number {
    return sinceUs + (waitsFor === "accept" ? this.#options.connectTimeoutUs : this.#options.responseTimeoutUs);
  }
}

function areSameSteps(due: readonly Step[], done: readonly Step[]): boolean {
  return due.length === done.length && due.every((step, i) => isSameStep(step, done[i]!));
}

function isSent(due: Duty["sent"], sent: readonly DatagramRecord[]): boolean {
  if (due === undefined || sent.length !== 1) return due === undefined && sent.length === 0;
  const { peer, packet } = sent[0]!;
  if (peer.host !== due.to.host || peer.port !== (due.to.port ?? peer.port)) return false;
  for (const field in due.packet) if (packet[field] !== due.packet[field]) return false;
  return true;
}

function describe(vip: string | undefined, steps: readonly Step[], sent: readonly NonNullable<Duty["sent"]>[]): string {
  const packets = sent.map(({ to, packet }) => `${JSON.stringify(packet)} to ${to.host}`);
  return (
    [...(vip === undefined ? [] : [`a choice for ${vip}`]), ...steps.map(stepText), ...packets].join(" and ") ||
    "nothing"
  );
}
