/**
 * The nemesis executes a fault plan, either in a running simulation or against the real processes of a live run.
 *
 * Each fault is injected at its time or trigger, and healed after its duration. It is effective only if it had an
 * observable effect. A fault whose target matches no host is retried for a while, and one that exceeds the fault budget
 * is skipped. Conflicting faults never overlap: a host that is down cannot be killed, and a clock has only one drift.
 */
import type { Control } from "../../sim/control.ts";
import { assertInvariant } from "../../sim/invariant.ts";
import { TargetSelector } from "./target-selector.ts";
import type { BudgetOptions } from "./budget.ts";
import { BUSIEST, namesBusiest } from "./busiest.ts";
import { isAfterReads } from "./endings.ts";
import type { Incarnation } from "../../sim/kernel.ts";
import type { Hosts, Where } from "../kinds/record.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault, Plan } from "../plan.ts";
import { type FaultStage, type PointListener, type StartFault, simulatedStage } from "./stage.ts";
import { hostsOf } from "../reach.ts";
import { delayed, recorded } from "./scripted.ts";
import { advance, makeExecution, statsOf, injectionRecord, whyNotFired, whyNotInjected } from "./fault-execution.ts";
import type { FaultStats, Miss, MissCode, FaultExecution } from "./fault-execution.ts";
import type { TargetResolvers } from "./targets.ts";
import { type TriggerPoint, Triggers } from "./triggers.ts";

export type NemesisOptions = {
  /** The names of the hosts that run the system under test. */
  readonly nodes: readonly string[];
  readonly clients?: readonly string[];
  /** Resolvers for the scenario's symbolic targets. They override built-in targets of the same name. */
  readonly targets?: TargetResolvers;
  /** How long to retry a fault whose target matches no host. Default: 1 s. */
  readonly waitUsMax?: number;
} & Partial<BudgetOptions>;

export type FaultWindow = Readonly<{ kind: FaultKind; hosts?: readonly string[]; startUs: number; endUs: number }>;

/** A planned fault that was never injected, with its index in the plan and the reason. */
export type Unstruck = {
  readonly index: number;
  readonly kind: FaultKind;
  readonly code: MissCode;
  readonly reason: string;
};

export type { FaultStats };

/**
 * A handle for a fault that a script injected. `hosts` lists both the targets as written and the hosts to which they
 * resolved.
 */
export type Injected = { readonly kind: FaultKind; readonly hosts: readonly string[]; end(): void };

const RETRY_US = 5_000;
const WAIT_US_MAX = 1_000_000;
/**
 * Mixed into the run's digest, together with the fault's index, when a fault is injected. The digest thus covers
 * injections.
 */
const INJECT_NOTE = 0x5712_0000;
const HEAL_NOTE = 0x4ea1_0000;

export class Nemesis {
  readonly #stage: FaultStage;
  readonly #hosts: Hosts;
  readonly #selector: TargetSelector;
  readonly #waitUsMax: number;
  readonly #executions: FaultExecution[];
  readonly #plannedCount: number;
  readonly #triggers: Triggers = new Triggers();
  readonly #quarantined: Set<string> = new Set();
  /** For each triggered fault, a function that returns how many points have counted towards its trigger. */
  readonly #counted: Map<FaultExecution, () => number> = new Map();
  readonly #fired: Set<FaultExecution> = new Set();
  #hasStarted = false;
  #isOver = false;

  constructor(control: Control | FaultStage, plan: Plan, options: NemesisOptions) {
    this.#hosts = { nodes: options.nodes, clients: options.clients ?? [] };
    this.#stage = "world" in control ? simulatedStage(control, this.#hosts) : control;
    this.#waitUsMax = options.waitUsMax ?? WAIT_US_MAX;
    this.#selector = new TargetSelector(this.#stage, this.#hosts, options.targets ?? {}, {
      lastingHarmMax: options.lastingHarmMax ?? 0,
      selfQuarantined: options.selfQuarantined ?? [],
      downMax: options.downMax ?? options.nodes.length,
      spared: options.spared,
    });
    this.#executions = plan.faults.map(makeExecution);
    this.#plannedCount = plan.faults.length;
  }

  /**
   * Schedules every fault of the plan. A fault whose time has passed is injected immediately. `onPoint` is called at
   * each trigger point before the triggers are, and may `add` a fault for that point. `delayUs` is added to all times
   * of the plan.
   */
  start(onPoint?: PointListener, delayUs = 0): void {
    const stage = this.#stage;
    this.#hasStarted = true;
    for (const execution of this.#executions.filter(({ fault }) => fault.step === undefined && !isAfterReads(fault))) {
      if (delayUs !== 0) execution.fault = delayed(execution.fault, delayUs);
      this.#schedule(execution);
    }
    const countsTraffic = this.#executions.some(({ fault }) => namesBusiest(fault));
    if (this.#triggers.isEmpty && onPoint === undefined && !countsTraffic) return;
    stage.onPoint((on, name, incarnation, sender) => {
      if (this.#isOver) return;
      if (
        countsTraffic &&
        on === "message" &&
        incarnation !== null &&
        this.#selector.traffic.received(incarnation.hostName)
      )
        this.#triggers.offer("state", BUSIEST, incarnation, stage.nowUs());
      if (!this.#triggers.isFiring) onPoint?.(on, name, incarnation, sender);
      this.#triggers.offer(on, name, incarnation, stage.nowUs(), sender);
      if (on === "message") this.#triggers.offerNamed(name, stage.nameAtPoint?.(), incarnation, stage.nowUs(), sender);
    });
  }

  /**
   * Notifies the triggers that a client's write was acknowledged, so that a fault which waits for a write can start.
   */
  acknowledged(client: Incarnation | null): void {
    if (!this.#isOver) this.#triggers.offer("clients", "write", client, this.#stage.nowUs());
  }

  /** Injects the faults of cold start number `count`, which follow the final reads. Hosts that are down are skipped. */
  injectAfterReads(count: number): void {
    for (const execution of this.#executions) {
      const { struck: _, ...fault } = execution.fault;
      if (!isAfterReads(fault) || fault.when?.count !== count) continue;
      // Drop `struck`, the time and hosts that an earlier run recorded for this fault. Any change to an earlier event
      // makes them wrong, so the hosts are selected again.
      execution.fault = fault;
      const where = this.#selector.at(execution, null);
      if (where === null) this.#miss(execution, { code: "no-target", reason: "its hosts were down" });
      else this.#execute(execution, where, null);
    }
  }

  /** Ends each active fault for which `isEnded` is true. After `healAll`, only faults of cold starts are active. */
  healAfterReads(isEnded: (fault: Fault) => boolean): void {
    for (const execution of this.#executions)
      if (execution.state === "active" && isEnded(execution.fault)) this.#heal(execution);
  }

  /** Boots a host that `healAll` has kept down. */
  release(host: string): void {
    this.#stage.release?.(host);
    this.#stage.revive(host);
  }

  /** True once `healAll` has been called. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Appends a fault to the plan after the start, and returns its index. */
  add(fault: Fault): number {
    const execution = makeExecution(fault, this.#executions.length);
    this.#executions.push(execution);
    this.#schedule(execution);
    return execution.index;
  }

  /**
   * Injects a script's fault now. If the plan already records a fault for the same script step, the new fault replaces
   * that entry. Throws RangeError if the fault cannot be injected.
   */
  inject(fault: Fault, start?: StartFault): Injected {
    const known = this.#executions.find((each) => each.fault.step === fault.step);
    const index = known?.index ?? this.#executions.length;
    const execution = { ...makeExecution(known?.fault.isDummy ? { ...fault, isDummy: true } : fault, index), start };
    this.#executions[index] = execution;
    this.#attempt(execution, null, this.#stage.nowUs());
    const why =
      execution.state === "refused" ? execution.miss!.reason : "its target is absent, down, or has it already";
    if (execution.struck === null) throw new RangeError(`${fault.kind} cannot be injected: ${why}`);
    return {
      kind: fault.kind,
      hosts: [...(hostsOf(fault) ?? []), ...execution.struck.hosts],
      end: () => this.#heal(execution),
    };
  }

  /**
   * Ends all faults, resumes paused hosts and boots stopped ones. Permanent damage and quarantine remain. The hosts in
   * `keepDown` are killed and stay down.
   */
  healAll(options: { readonly keepDown?: readonly string[] } = {}): void {
    this.#isOver = true;
    for (const name of options.keepDown ?? []) this.#stage.keepDown(name);
    for (const execution of this.#executions) {
      if (execution.state === "active") this.#heal(execution);
      else if (execution.state === "waiting" && !isAfterReads(execution.fault))
        this.#miss(execution, this.#whyWaiting(execution));
    }
    assertInvariant(!this.#executions.some(({ state }) => state === "active"), "no fault is active after healing");
    for (const name of [...this.#hosts.nodes, ...this.#hosts.clients]) this.#stage.revive(name);
  }

  /** Returns the plan with where and when each fault was injected. With the same seed, it reproduces the run. */
  resolved(): Plan {
    return { format: 1, faults: this.#executions.map((execution) => recorded(execution, this.#stage.nowUs())) };
  }

  /** Counts the injected and the effective faults of each kind, in plan order. */
  stats(): FaultStats {
    return statsOf(this.#executions);
  }

  /**
   * Returns the time window in which each injected fault was active, or with `isEffective`, each fault that had an
   * effect. The window of a fault that is still active ends now.
   */
  windows(wish: { isEffective?: boolean; hasActions?: boolean; marksIdle?: boolean } = {}): readonly FaultWindow[] {
    const { isEffective, hasActions, marksIdle } = wish;
    return this.#executions.flatMap(({ fault, struck, state, endUs, active }) => {
      if (struck === null || (isEffective && active.effects === 0)) return [];
      const { hosts = [], timeUs: startUs } = struck;
      const window = { kind: fault.kind, hosts, startUs, endUs: state === "active" ? this.#stage.nowUs() : endUs };
      if (active.children) Object.assign(window, { children: active.children });
      if (marksIdle && active.effects === 0) Object.assign(window, { isIdle: true });
      return fault.kind !== "action" ? [window] : hasActions ? [{ ...window, name: fault.name }] : [];
    });
  }

  /** Returns the nodes with permanent damage, including quarantined ones. */
  harmedNodes(): readonly string[] {
    return this.#selector.budget.damaged;
  }

  /** Returns the faults that have not been injected, including those still waiting, with the reasons. */
  notInjected(): readonly Unstruck[] {
    return this.#executions.flatMap((execution) => {
      const { index, fault, struck } = execution;
      if (struck !== null) return [];
      const { code, reason } = execution.miss ?? this.#whyWaiting(execution);
      return [{ index, kind: fault.kind, code, reason }];
    });
  }

  #whyWaiting(execution: FaultExecution): Miss {
    const { when } = execution.fault;
    if (isAfterReads(execution.fault)) return { code: "after-end", reason: "the run ended before its final reads" };
    if (when === undefined || this.#fired.has(execution))
      return whyNotInjected(execution, this.#stage.nowUs(), this.#hasStarted);
    return whyNotFired(execution, when, this.#triggers.reached(when.on), this.#counted.get(execution)?.() ?? 0);
  }

  // ---- Injection ----

  #schedule(execution: FaultExecution): void {
    const stage = this.#stage;
    const { atUs, when, struck } = execution.fault;
    if (when === undefined) {
      stage.schedule(Math.max(atUs ?? 0, stage.nowUs()), () => this.#attempt(execution, null, null));
      return;
    }
    const matches = (host: string): boolean => this.#selector.watched(when.target).includes(host);
    const counted = this.#triggers.add(when, struck?.at ?? null, matches, (at, sender) => {
      execution.sender = sender;
      execution.connection = stage.connectionAtPoint?.();
      this.#fired.add(execution);
      if (when.delayUs === undefined) this.#attempt(execution, at, null);
      else stage.schedule(stage.nowUs() + when.delayUs, () => this.#attempt(execution, at, null));
    });
    this.#counted.set(execution, counted);
  }

  #attempt(execution: FaultExecution, at: TriggerPoint | null, deadlineUs: number | null): void {
    if (this.#isOver || execution.state !== "waiting") return;
    const stage = this.#stage;
    const where = this.#selector.at(execution, at?.host ?? null);
    if (where !== null) {
      this.#execute(execution, where, at);
      return;
    }
    const untilUs = deadlineUs ?? stage.nowUs() + this.#waitUsMax;
    if (stage.nowUs() + RETRY_US > untilUs) {
      const able =
        execution.fault.kind === "action" ? ` that has an action "${execution.fault.name}" and is in no other` : "";
      const reason = `its target matched no host${able} for ${this.#waitUsMax / 1000} ms`;
      this.#miss(execution, { code: "no-target", reason });
      return;
    }
    stage.schedule(stage.nowUs() + RETRY_US, () => this.#attempt(execution, at, untilUs));
  }

  #execute(execution: FaultExecution, found: Where, at: TriggerPoint | null): void {
    const stage = this.#stage;
    const { fault } = execution;
    const hosts = this.#selector.cover(fault, found.hosts);
    if (hosts.length === 0 && found.hosts.length > 0) {
      this.#refuse(execution, found.hosts);
      return;
    }
    const where = { ...found, hosts, connection: execution.connection };
    const isDummy = fault.isDummy === true;
    if (!isDummy && this.#selector.budget.needsQuarantine(fault)) for (const host of hosts) this.#quarantine(host);
    this.#selector.occupy(execution, hosts);
    advance(execution, "active");
    // For a fault added during the run, occurrences of its point were not counted from the start, so the ordinal in
    // `at` is not recorded. The fault's trigger identifies the point instead.
    execution.struck = injectionRecord(stage.nowUs(), where, execution.index < this.#plannedCount ? at : null);
    stage.note(INJECT_NOTE ^ execution.index);
    stage.trace("nemesis.strike", null, { fault: execution.index, kind: fault.kind, hosts, links: where.links });
    execution.heal = isDummy ? () => {} : stage.strike(fault, where, execution.active, execution.start);
    stage.schedule(stage.nowUs() + fault.forUs, () => {
      if (execution.state === "active") this.#heal(execution);
    });
  }

  #heal(execution: FaultExecution): void {
    const stage = this.#stage;
    advance(execution, "healed");
    execution.endUs = stage.nowUs();
    this.#selector.release(execution);
    stage.note(HEAL_NOTE ^ execution.index);
    stage.trace("nemesis.heal", null, {
      fault: execution.index,
      kind: execution.fault.kind,
      effects: execution.active.effects,
    });
    execution.heal();
  }

  #miss(execution: FaultExecution, miss: Miss): void {
    advance(execution, "missed");
    execution.miss = miss;
    const { index, fault } = execution;
    this.#stage.trace("nemesis.miss", null, { fault: index, kind: fault.kind, reason: miss.reason });
  }

  #refuse(execution: FaultExecution, hosts: readonly string[]): void {
    const isDamageLimit = hosts.every((host) => !this.#selector.budget.allows(execution.fault, host));
    const what = isDamageLimit ? "damaged" : "down";
    advance(execution, "refused");
    const reason = hosts.every((host) => this.#selector.budget.spares(execution.fault, host))
      ? `the scenario spares its target (${hosts.join(", ")})`
      : `the limit on nodes that are ${what} was reached (target: ${hosts.join(", ")})`;
    execution.miss = { code: "over-budget", reason };
    const { index, fault } = execution;
    this.#stage.trace("nemesis.refuse", null, { fault: index, kind: fault.kind, reason });
  }

  /**
   * Drops all messages from the host for the rest of the run, so that it never votes or acknowledges again. These drops
   * do not count as the effects of any fault.
   */
  #quarantine(host: string): void {
    if (this.#quarantined.has(host)) return;
    this.#quarantined.add(host);
    this.#stage.quarantine(host);
    this.#stage.trace("nemesis.quarantine", host);
  }
}
