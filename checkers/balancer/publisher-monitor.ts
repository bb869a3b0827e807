/**
 * Checks each publisher, which writes its node's backends to the replicated map, against its inputs, also during
 * faults.
 *
 * - After polling the node's tasks, it writes only the difference between the node's entries in the map and the entries
 *   that the tasks request.
 * - It polls again after `pollUs`, or after a backoff that doubles with each failed poll or refused write.
 */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import { agentOf } from "./backends.ts";
import { Boots, type ClockOf } from "./boots.ts";
import type { BalancerRecords, MapWriteRecord, PollRecord } from "./record.ts";
import { entriesOf, isBackend, memoized } from "./texts.ts";
import type { BalancerViolation } from "./violation.ts";

/** The publisher's polling interval may be longer or shorter than configured by this factor. */
const SLACK = 2;

export type PublisherOptions = {
  readonly clockOf: ClockOf;
  readonly pollUs: number;
  readonly pollBackoffUsMax: number;
};

type State = {
  /**
   * The map entries (`vip backend`) that each task requests, by task. The list is empty for a task that is not serving.
   */
  readonly tasks: Map<string, readonly string[]>;
  /** The changes that the last poll requires and that have not been written yet, such as `add vip backend`. */
  readonly due: Set<string>;
  /** The end time and outcome of the last poll, including its writes. Null before the first poll. */
  round: { endUs: number; hasFailed: boolean } | null;
  /** The number of consecutive failed polling rounds before the current `round`. */
  failures: number;
};

export class PublisherMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-publisher";
  readonly listens: Listeners<BalancerRecords & HostRecords> = {
    "balancer.task": (record) =>
      this.#boots.of(record).tasks.set(record.task, record.isServing ? entriesOf(record) : []),
    "balancer.poll": (record) => this.#onPoll(record),
    "balancer.write": (record) => this.#onWrite(record),
    "balancer.written": (record) => {
      const { round } = this.#boots.of(record);
      if (round === null) return;
      round.endUs = this.#options.clockOf(record.host);
      round.hasFailed ||= record.isRefused;
    },
    "host.resumed": (_host, moment) => this.#boots.resumed(moment),
  };
  readonly violations: readonly BalancerViolation[];
  readonly #options: PublisherOptions;
  readonly #boots: Boots<State>;
  readonly #agentOf: (backend: string) => string = memoized(agentOf);

  constructor(options: PublisherOptions) {
    this.#options = options;
    const create = (): State => ({ tasks: new Map(), due: new Set(), round: null, failures: 0 });
    this.#boots = new Boots(options.clockOf, create);
    this.violations = this.#boots.violations;
  }

  #onPoll(record: PollRecord): void {
    const state = this.#boots.of(record);
    if (state.due.size > 0) state.due.clear();
    this.#checkInterval(state, record);
    state.round = { endUs: this.#options.clockOf(record.host), hasFailed: !record.isAnswered };
    if (!record.isAnswered) return;
    const missing = new Set<string>();
    for (const entries of state.tasks.values()) for (const entry of entries) missing.add(entry);
    for (const { vip, backends } of record.map)
      for (const backend of backends) {
        if (this.#agentOf(backend) !== record.host || missing.delete(`${vip} ${backend}`)) continue;
        if (isBackend(backend)) state.due.add(`remove ${vip} ${backend}`);
      }
    for (const entry of missing) state.due.add(`add ${entry}`);
  }

  #onWrite(record: MapWriteRecord): void {
    if (record.isForeign) return;
    const { due } = this.#boots.of(record);
    const { vip, added, removed } = record;
    const changes = [...added.map((text) => `add ${vip} ${text}`), ...removed.map((text) => `remove ${vip} ${text}`)];
    for (const change of changes.length === 0 ? [`write ${vip} unchanged`] : changes)
      if (!due.delete(change))
        this.#boots.violate("balancer.unrequested", record, `no task asked the publisher to ${change}`);
  }

  #checkInterval(state: State, record: PollRecord): void {
    if (state.round === null) return;
    const { clockOf, pollUs, pollBackoffUsMax } = this.#options;
    const { endUs, hasFailed } = state.round;
    state.failures = hasFailed ? state.failures + 1 : 0;
    const usualUs = hasFailed ? Math.min(pollUs * (1 << Math.min(state.failures, 30)), pollBackoffUsMax) : pollUs;
    const maxUs = usualUs * SLACK;
    const minUs = Math.ceil((hasFailed ? usualUs / 2 : pollUs) / SLACK);
    const waitedUs = clockOf(record.host) - endUs;
    if (waitedUs >= minUs && !this.#boots.isPast(record, endUs + maxUs)) return;
    const message = `after ${state.failures} failures the publisher waited ${waitedUs} us, not ${minUs} to ${maxUs} us`;
    this.#boots.violate("balancer.poll-interval", record, message);
  }
}
