/**
 * Decides when the invariants of one system are evaluated: after each event that has changed something that they read.
 * Traversing a large state after every event would make a run's time quadratic. So each event adds to two budgets. The
 * first pays for whole copies of the states, which the trace shows. While it is spent, the second pays for partial
 * copies (copies.ts), in which only the fields that invariants read cost anything. While both are spent, the check is
 * left out, unless a call has completed. An evaluation always sees the current states of all hosts.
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
 * Each budget for evaluating invariants, counted in values visited while the hosts' states are copied. It starts at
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
  readonly #budgets: { whole: number; partial: number } = { whole: VISITS.atStart, partial: VISITS.atStart };
  /** How often a check was due, and how often the budgets did not allow it. */
  readonly checks: { due: number; leftOut: number } = { due: 0, leftOut: 0 };
  /** The states at the latest evaluation. */
  #checked: ClusterState["states"] = {};
  /** The states at the latest evaluation on whole copies. */
  #checkedWhole: ClusterState["states"] = {};
  #hasNewCalls = false;
  #hasCompletedCall = false;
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
    this.#hasCompletedCall ||= event.type !== "invoke";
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
    this.#checkedWhole = {};
  }

  afterEvent(owner: Incarnation | null): void {
    const budgets = this.#budgets;
    budgets.whole += VISITS.perEvent;
    budgets.partial += VISITS.perEvent;
    const isStarting = owner !== null && this.states.touch(owner);
    const host = owner?.hostName ?? null;
    const isDue = this.invariants.length > 0 && (this.states.isStale || (this.#hasNewCalls && this.#readsCalls));
    if (isDue) this.checks.due++;
    if (isStarting || this.#hasFault || budgets.whole > 0) budgets.whole -= this.#check(host);
    else if (!isDue) this.#hasCompletedCall = false;
    else if (budgets.partial > 0) budgets.partial -= this.#check(host, true);
    else if (this.#hasCompletedCall) this.#check(host, true);
    else this.checks.leftOut++;
  }

  get #readsCalls(): boolean {
    return this.invariants.some((invariant) => invariant.dependsOn(CALLS));
  }

  /** Returns the name of the largest input that the invariants read: a field of a state, or `calls`. */
  largestInput(): string {
    const { name, size } = this.states.largestRead();
    return this.#readsCalls && this.#calls.all.length > size ? "calls" : name;
  }

  /** Call this at the end of the run. It performs any postponed evaluation, and checks again for misspelt fields. */
  finish(): void {
    this.#check(null);
    if (this.failure === null) for (const invariant of this.invariants) invariant.audit(this.#moment());
  }

  /**
   * Evaluates the invariants whose inputs have changed, and returns the cost in visits. `host` has just executed an
   * event, and is named in the trace.
   */
  #check(host: string | null, isPartial = false): number {
    const { copier, changed, started } = this.states;
    const visits = copier.visits;
    this.states.refresh(isPartial);
    const hasNews = changed.size > 0 || this.#hasNewCalls || this.#hasFault || this.states.mistake !== null;
    if (hasNews && this.failure === null && this.invariants.length > 0) this.#evaluate(host);
    if (!isPartial) this.#checkedWhole = this.#checked;
    changed.clear();
    started.clear();
    this.#hasNewCalls = false;
    this.#hasCompletedCall = false;
    this.#hasFault = false;
    return copier.visits - visits;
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
      // Repeat the evaluation until it reads no skipped field. If that field is already copied, the invariant has read
      // it in `previous`, and gets the latest whole states instead.
      let previous = this.#checked;
      while (this.failure === null && invariant.skippedReads.length > 0) {
        if (this.states.include(invariant.skippedReads)) this.states.refresh(true);
        else if (previous !== this.#checkedWhole) previous = this.#checkedWhole;
        else break;
        this.failure = invariant.evaluate(this.#moment(previous));
        moment = undefined;
      }
      if (invariant.dependsOn(CALLS)) this.states.copier.visits += this.#calls.all.length;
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

  #moment(checked: ClusterState["states"] = this.#checked): Moment {
    const { hosts, nowUs } = this.#control;
    const states = this.#current();
    const damaged = Object.freeze(hosts.filter(({ disk }) => disk.hasLastingHarm).map(({ name }) => name));
    const previous = { ...states, ...checked };
    for (const host of this.states.started) if (damaged.includes(host)) previous[host] = states[host];
    const cluster = { states, previous, down: Object.freeze(this.states.down()), damaged };
    const { copier } = this.states;
    return { cluster, copier, calls: this.#calls, timeUs: nowUs, hosts: () => hosts.map(({ name }) => name) };
  }
}
