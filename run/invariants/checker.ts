/**
 * Decides when the invariants of one system are evaluated: after each event that has changed something that they read.
 * Traversing a large state after every event would make a run's time quadratic. So each event adds to a budget, and
 * evaluations are postponed while it is spent. An evaluation always sees the current states of all hosts.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Invalid } from "../../checkers/verdict.ts";
import type { Control } from "../../sim/control.ts";
import type { Incarnation } from "../../sim/kernel.ts";
import type { LifecycleChange } from "../../sim/machine.ts";
import type { CallRecord } from "../clients/call-records.ts";
import { SCENARIO_PROPERTY } from "../verdict/run-error.ts";
import { ClientCalls } from "./calls.ts";
import { valueIn } from "./copies.ts";
import type { ClusterState } from "./definition.ts";
import { HostStates } from "./host-states.ts";
import { CALLS, type Invariant, type Moment } from "./invariant.ts";

/**
 * The budget for evaluating invariants, counted in values visited while the hosts' states are copied. It starts at
 * `atStart`, and each event adds `perEvent`.
 */
const VISITS = { atStart: 30_000, perEvent: 50 };

export class InvariantChecker {
  readonly invariants: Invariant[] = [];
  readonly states: HostStates;
  /** The first violation of an invariant, or the first error in an invariant's own code. It ends all evaluation. */
  failure: Invalid | null = null;
  readonly #control: Control;
  readonly #onFailure: () => void;
  readonly #calls: ClientCalls = new ClientCalls();
  #budget: number = VISITS.atStart;
  /** The states at the latest evaluation. */
  #checked: ClusterState["states"] = {};
  #hasNewCalls = false;
  /** True if a host has gone down or was wiped since the latest evaluation. */
  #hasFault = false;

  constructor(control: Control, root: string, onFailure: () => void) {
    this.#control = control;
    this.#onFailure = onFailure;
    this.states = new HostStates(control, root);
  }

  noteCall(host: string, record: CallRecord, event: HistoryEvent): void {
    this.#calls.record(host, record, event);
    this.#hasNewCalls = true;
  }

  noteLifecycle(host: string, change: LifecycleChange): void {
    if (change === "down") this.states.end(host);
    if (change === "down" || change === "wiped") this.#hasFault = true;
  }

  /**
   * Performs any postponed evaluation, and then forgets the hosts' states. Every host that exposes a state must be
   * down.
   */
  reset(): void {
    this.#check(null);
    this.states.latest.clear();
    this.#checked = {};
  }

  afterEvent(owner: Incarnation | null): void {
    this.#budget += VISITS.perEvent;
    const isStarting = owner !== null && this.states.touch(owner);
    if (isStarting || this.#hasFault || this.#budget > this.states.copier.visits) this.#check(owner?.hostName ?? null);
  }

  /** Call this at the end of the run. It performs any postponed evaluation, and checks again for misspelt fields. */
  finish(): void {
    this.#check(null);
    if (this.failure === null) for (const invariant of this.invariants) invariant.audit(this.#moment());
  }

  /**
   * Evaluates the invariants whose inputs have changed. `host` has just executed an event, and is named in the trace.
   */
  #check(host: string | null): void {
    this.states.refresh();
    const { changed, started, mistake } = this.states;
    if (changed.size === 0 && !this.#hasNewCalls && !this.#hasFault && mistake === null) return;
    if (this.failure === null && this.invariants.length > 0) this.#evaluate(host);
    changed.clear();
    started.clear();
    this.#hasNewCalls = false;
    this.#hasFault = false;
  }

  #evaluate(host: string | null): void {
    const { changed, started, mistake, latest } = this.states;
    const { world } = this.#control;
    if (mistake !== null) {
      const evidence = { property: SCENARIO_PROPERTY, lines: [mistake], proof: [], timeUs: world.nowUs };
      this.failure = { kind: "invalid", checker: SCENARIO_PROPERTY, operations: 0, evidence };
    }
    const inputs = this.#hasNewCalls ? [...changed, CALLS] : [...changed];
    const hasOtherHosts = this.#hasFault || started.size > 0;
    let moment: Moment | undefined;
    for (const invariant of latest.size === 0 ? [] : this.invariants) {
      if (!hasOtherHosts && !inputs.some((input) => invariant.dependsOn(input))) continue;
      moment ??= this.#moment();
      this.failure ??= invariant.evaluate(moment);
      if (invariant.dependsOn(CALLS)) this.#budget -= this.#calls.all.length;
    }
    if (changed.size > 0) this.#checked = moment?.cluster.states ?? this.#current();
    if (this.failure === null) return;
    const { property, sentence, lines } = this.failure.evidence;
    world.trace("property.violated", host, { property, details: sentence ?? lines[0] });
    this.#onFailure();
  }

  /** Returns the latest states, in the order of the hosts. */
  #current(): ClusterState["states"] {
    const { latest } = this.states;
    const states: { [host: string]: unknown } = {};
    for (const { name } of this.#control.hosts) if (latest.has(name)) states[name] = valueIn(latest.get(name));
    return states;
  }

  #moment(): Moment {
    const { hosts, nowUs } = this.#control;
    const states = this.#current();
    const damaged = Object.freeze(hosts.filter(({ disk }) => disk.hasLastingHarm).map(({ name }) => name));
    const previous = { ...states, ...this.#checked };
    for (const host of this.states.started) if (damaged.includes(host)) previous[host] = states[host];
    const cluster = { states, previous, down: Object.freeze(this.states.down()), damaged };
    return { cluster, calls: this.#calls, timeUs: nowUs, hosts: () => hosts.map(({ name }) => name) };
  }
}
