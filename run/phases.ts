/**
 * The phases of one run: set-up; chaos, in which the plan strikes; healing; silence; liveness, in which every process
 * must complete operations within a bound; what must come true; catch-up, if the run is below its floor; final reads;
 * the judge.
 */
import { compare } from "../checkers/differences.ts";
import type { HistoryEvent } from "../checkers/history.ts";
import type { Verdict } from "../checkers/verdict.ts";
import { Aiming, type PairHits } from "../nemesis/aiming.ts";
import { Nemesis } from "../nemesis/index.ts";
import { isSpared } from "../nemesis/reach.ts";
import type { Undecided } from "../runtime/undecided.ts";
import type { Eventually, Limits, PlannedOperation, Scenario, ScenarioContext, Watch } from "./scenario.ts";
import { validVerdict, violatedVerdict } from "./checks.ts";
import { callScenario } from "./definition/checked-scenario.ts";
import { remainingOperations, shortfallsOf } from "./clients/catch-up.ts";
import { simulatedClients } from "./clients/client-stage.ts";
import { type Bound, completeAll, FINAL_US_MAX, hasFinalOperations } from "./clients/completion.ts";
import { halfOpenNotes, unansweredNotes } from "./verdict/connections.ts";
import { awaitCrashLoops, type CrashLoopRules, judgeCrashLoops } from "./stuck/crash-loops.ts";
import { EndlessLoops, LOOP_STEPS_MAX } from "./stuck/endless-loops.ts";
import { ScenarioError } from "./definition/scenario-error.ts";
import type { DescribeWrite } from "../sim/kernel.ts";
import type { Topic } from "../sim/channel.ts";
import { Control } from "../sim/control.ts";
import { STEADY_DISK } from "../sim/disk/options.ts";
import { RESTART_US_MAX } from "../sim/crashes.ts";
import type { Engine } from "../sim/engine.ts";
import { scale } from "../sim/hash.ts";
import type { Host, Program } from "../sim/host.ts";
import { PURPOSE } from "../sim/kernel.ts";
import { enforceProductionLimits } from "./production-limits.ts";
import type { LinkProperties } from "../sim/net/properties.ts";
import { Random } from "../sim/random.ts";
import type { Strategy } from "../sim/world.ts";
import { watchUndecided } from "./verdict/undecided.ts";
import { exercisedIn } from "./verdict/exercised.ts";
import { judge } from "./verdict/judge.ts";
import { Overtime, type Wait } from "./overtime/overtime.ts";
import { callSites } from "./place.ts";
import {
  chaosEndUs,
  clientHostsOf,
  contextOf,
  faultOptions,
  groupsOf,
  type WholeInput,
  WORKLOAD_START_US,
} from "./resolve.ts";
import type { RunOutcome, RunResult, NodeState } from "./result.ts";
import type { RunOptions } from "./run-options.ts";
import type { Settings } from "./settings.ts";
import { followStates, type StateVisit } from "./states.ts";
import type { Stuck } from "./stuck/stuck.ts";
import { type RunError, runErrorOf } from "./verdict/run-error.ts";
import { untestedIn } from "./verdict/untested.ts";
import { finishUpgrade, hasOldVersion, installNewVersion, wasUpgraded } from "./upgrade/upgrade.ts";
import type { RunValidation, ValidateRun } from "./specification/validation.ts";
import { Workload } from "./clients/workload.ts";

export type { RunOptions };

type Options = RunOptions & {
  readonly describeWrite?: DescribeWrite | undefined;
  /** See `EndlessLoops`. */
  readonly usualLoops?: readonly string[];
};

export const LIMITS: Limits = {
  eventsMax: 4_000_000,
  livenessUsMax: 15_000_000,
  checkerStepsMax: 5_000_000,
  finalUsMax: FINAL_US_MAX,
  loopStepsMax: LOOP_STEPS_MAX,
};

/** How often `eventually` is asked after healing. */
const EVENTUALLY_US = 50_000;
/** How often the catch-up phase compares the completed operations with the floor. */
const CATCH_UP_STEP_US = 20_000;
/** Two change points over the events of a usual run (Burckhardt et al., ASPLOS 2010: most bugs need few). */
const PCT_DEPTH = 3;
const PCT_EVENTS = 15_000;
const SUPERVISOR_DELAY_US = 100_000;
/** Between healing and the deadline a guest gets at least so many boots, so that the back-off cannot make it late. */
const BOOTS_BY_DEADLINE = 10;
/** While a guest is in a crash loop, a client retries only this often. Thousands of refused calls would take minutes. */
const RETRIES_BY_DEADLINE = 100;

/** Exponential around the setting, with one packet in a thousand in a tail as FoundationDB's simulator has it. */
export function linkOf({ latencyUs, isSteady }: Settings): Partial<LinkProperties> {
  if (isSteady) return { latency: { shape: "constant", minUs: latencyUs, meanUs: latencyUs } };
  const minUs = Math.ceil(latencyUs / 4);
  const tail = { tailPerMillion: 1_000, tailUsMax: Math.max(100_000, latencyUs * 4) };
  return { latency: { shape: "exponential", minUs, meanUs: Math.max(latencyUs, minUs), ...tail } };
}

function strategyOf({ ties, isFifo }: Settings): Strategy {
  if (isFifo) return "fifo";
  return ties === "pct" ? { pct: { depth: PCT_DEPTH, eventsExpected: PCT_EVENTS } } : "random";
}

function observerError(kind: string, error: unknown): ScenarioError {
  return new ScenarioError(`watch(), which observes ${JSON.stringify(kind)}`, null, error);
}

/** One run, once: made, then `run` is called. */
export class Run {
  readonly #scenario: Scenario;
  readonly #input: WholeInput;
  readonly #context: ScenarioContext;
  readonly #limits: Limits;
  readonly #control: Control;
  readonly #workload: Workload;
  readonly #watch: Watch;
  /** Those that `watch` listens to. */
  readonly #topics: readonly Topic[];
  readonly #nemesis: Nemesis;
  readonly #aiming: Aiming | null = null;
  readonly #states: readonly StateVisit[] | null;
  readonly #validation: RunValidation | null;
  readonly #isSpecificationAlone: boolean;
  readonly #mustStrike: boolean;
  readonly #soleProperty: string | null;
  readonly #soughtProperty: string | null;
  readonly #untilUs: number;
  #isStopped = false;
  readonly #bounds: { name: string; reason: string }[] = [];
  #hasFailed = false;
  /** A deadline has ended the run. */
  #isOverdue = false;
  readonly #undecided: () => Undecided | undefined;
  readonly loops: EndlessLoops;
  /** Null until the faults have ended. */
  #faultsEndUs: number | null = null;
  /** The run has waited for stuck programs until its end. */
  #hasAwaitedStuck = false;
  /** When the silence after healing ended. */
  #healedUs = 0;
  /** What the chaos phase left of the workload; empty for a scenario without a catch-up phase. */
  #remaining: readonly PlannedOperation[] = [];
  #hasReadFinally = false;
  #liveness: Verdict | null = null;
  readonly #eventually: Map<string, Verdict> = new Map();
  readonly #hasMonitors: boolean;
  /** Null until a deadline has passed. */
  #overtime: Overtime | null = null;

  /** `validate` is null for a run that no specification judges. */
  constructor(
    scenario: Scenario,
    input: WholeInput,
    options: Options,
    engine: Engine,
    validate: ValidateRun | null,
    aim?: PairHits,
  ) {
    this.#scenario = scenario;
    this.#input = input;
    this.#context = contextOf(input.settings as Settings, scenario);
    const limits = { ...LIMITS, ...scenario.limits };
    this.#limits = { ...limits, eventsMax: Math.min(limits.eventsMax, options.eventsMax ?? limits.eventsMax) };
    this.#mustStrike = options.mustStrike ?? false;
    this.#soleProperty = options.soleProperty ?? null;
    this.#soughtProperty = options.soughtProperty ?? null;
    this.#untilUs = options.untilUs ?? Number.POSITIVE_INFINITY;
    this.#control = callScenario("network() or disk()", () => new Control(this.#controlOptions(options, engine)));
    this.#control.world.onObserverError = observerError;
    const isAimed = aim !== undefined && this.#context.settings.hasFaults;
    this.#control.world.hasObservationPoints =
      isAimed || input.plan.faults.some(({ when }) => when?.on === "observation");
    this.#control.world.hasCommandPoints = input.plan.faults.some(({ when }) => when?.on === "command");
    this.#undecided = watchUndecided(this.#control, () => this.#stopEarly());
    if (scenario.hasProductionLimits === true) enforceProductionLimits(this.#control);
    const stage = { ...simulatedClients(this.#control), retryUsMin: this.#retryUsMin.bind(this) };
    this.#workload = new Workload(stage, this.#context.clients);
    if (this.#context.settings["findsStuck"] === true)
      this.#control.world.loopStepsMax = limits.loopStepsMax ?? LOOP_STEPS_MAX;
    this.#control.world.followsLinux = this.#context.settings["followsLinux"] === true;
    this.loops = new EndlessLoops(this.#control, options.usualLoops ?? []);
    this.#addHosts();
    this.#isSpecificationAlone = options.isSpecificationAlone ?? false;
    const isCheckSought = scenario.checks.some(({ name }) => name === options.soughtProperty);
    this.#hasMonitors = (options.hasMonitors ?? true) && !this.#isSpecificationAlone && !isCheckSought;
    const goesOn = options.goesOnAfterMonitors === true;
    const ownTopics = this.#control.world.observedTopics();
    this.#watch =
      scenario.watch?.(this.#control, this.#context, {
        hasMonitors: this.#hasMonitors,
        onViolation: goesOn ? () => {} : () => this.#stopEarly(),
      }) ?? {};
    this.#topics = this.#control.world.observedTopics().filter((topic) => !ownTopics.includes(topic));
    this.#states =
      options.hasStates === true ? followStates(this.#control, this.#context.nodes, this.#watch.states ?? {}) : null;
    const { specification } = scenario;
    this.#validation =
      validate !== null && specification !== undefined
        ? validate(specification, this.#control, this.#context, goesOn ? () => {} : () => this.#stopEarly())
        : null;
    this.#nemesis = new Nemesis(this.#control, input.plan, {
      targets: this.#watch.targets ?? {},
      nodes: this.#context.nodes,
      clients: clientHostsOf(this.#context),
      lastingHarmMax: scenario.faults.lastingHarmMax?.(this.#context.settings) ?? 0,
      selfQuarantined: scenario.faults.selfQuarantined ?? [],
      spared: scenario.faults.spared,
    });
    this.#limitBackOff(RESTART_US_MAX);
    if (isAimed) {
      const drawing = { random: new Random(input.seed, "aim"), options: faultOptions(scenario, this.#context) };
      this.#aiming = new Aiming(this.#control, this.#nemesis, { ...drawing, earlier: aim });
    }
    if (!goesOn && !this.#isSpecificationAlone) {
      const { properties } = this.#control.world;
      properties.onViolation = this.#stopEarly.bind(this);
      if (scenario.uncaughtIsFailure !== false) properties.onUncaught = this.#stopEarly.bind(this);
    }
  }

  #controlOptions(options: Options, engine: Engine): ConstructorParameters<typeof Control>[0] {
    const scenario = this.#scenario;
    const { settings } = this.#context;
    return {
      seed: this.#input.seed,
      engine,
      choices: this.#input.choices,
      reseeds: this.#input.reseeds,
      eventsMax: this.#limits.eventsMax,
      strategy: strategyOf(settings),
      isSliced: settings.isSliced,
      isTracing: options.isTracing ?? false,
      isTracingContents: options.isTracingContents ?? false,
      callSite: callSites(),
      describeWrite: options.describeWrite,
      isDeepChecking: options.isDeepChecking ?? false,
      isBuggified: settings.isBuggified,
      supervisorDelayUs: SUPERVISOR_DELAY_US,
      network: scenario.network?.(this.#context) ?? { link: linkOf(settings) },
      disk: {
        ...(settings.isSteady && settings.isSliced ? STEADY_DISK : {}),
        ...scenario.disk?.(this.#context),
        ...options.disk,
      },
      clocks: scenario.clocks?.(this.#context) ?? {},
    };
  }

  async run(): Promise<RunOutcome> {
    try {
      await this.#chaos();
      if (this.#goesOn) await this.#healAndProveLiveness();
      if (this.#goesOn) await this.#prove(this.#watch.eventually ?? [], this.#healedUs);
      if (this.#goesOn) await this.#catchUpAndRead();
      if (this.#goesOn) await this.#awaitStuck();
    } catch (error) {
      const runError = runErrorOf(error);
      if (runError === null) throw error;
      return this.#overtime?.outcome(true) ?? this.#finish(runError);
    }
    return this.#overtime?.outcome(!this.#goesOn && !this.#isOverdue) ?? this.#finish(null);
  }

  get #goesOn(): boolean {
    const hasFailed = this.#hasFailed || this.loops.isBlocked;
    return !hasFailed && !this.#isOverdue && !this.#isStopped && this.#bounds.length === 0;
  }

  /** Not in a system that crashes by design, nor in episodes, which crash a program on purpose. */
  get #mustRestart(): boolean {
    const isByDesign = this.#scenario.uncaughtIsFailure === false || this.#watch.episodes !== undefined;
    return this.#context.settings["findsStuck"] === true && !isByDesign;
  }

  #limitBackOff(usMax: number): void {
    if (this.#mustRestart) for (const { crashes } of this.#control.hosts) crashes.backOffUsMax = usMax;
  }

  #retryUsMin(): number {
    const { hosts, nowUs } = this.#control;
    const isLooping = hosts.some(({ crashes }) => crashes.guest === "service" && crashes.isLooping(nowUs));
    return isLooping && this.#mustRestart ? Math.ceil(this.#limits.livenessUsMax / RETRIES_BY_DEADLINE) : 0;
  }

  #crashLoopRules(): CrashLoopRules {
    const isHarmed = this.#nemesis.harmedNodes().length > 0;
    const endUs = this.#mustRestart && !isHarmed ? this.#faultsEndUs : null;
    return { nodes: this.#context.nodes, deadlineUs: endUs === null ? null : endUs + this.#limits.livenessUsMax };
  }

  async #awaitStuck(): Promise<void> {
    await awaitCrashLoops(this.#control, this.#crashLoopRules(), this.#goOnUntil);
    if (this.#goesOn) await this.loops.await(this.#faultsEndUs ?? 0, this.#limits.livenessUsMax, this.#goOnUntil);
    this.#hasAwaitedStuck = this.#goesOn;
  }

  #stuck(isOverdue: boolean): Stuck[] {
    const { nowUs } = this.#control;
    const awaitedUs = this.#hasAwaitedStuck ? nowUs - this.#limits.livenessUsMax : null;
    const loops = this.loops.judge(isOverdue ? nowUs : awaitedUs);
    return this.#isStopped ? [loops] : [loops, judgeCrashLoops(this.#control, this.#crashLoopRules(), isOverdue)];
  }

  /** A deadline has passed. The run ends, unless the wait comes to its end in overtime. */
  async #miss(verdict: Verdict, wait: Wait): Promise<void> {
    const { overtimeUs = 0, eventsMax } = { ...LIMITS, ...this.#scenario.limits };
    // A run that only looks for a property, or is to be stopped, has no use for more than the verdict.
    const isWhole = this.#soughtProperty === null && this.#untilUs === Number.POSITIVE_INFINITY;
    // A stuck program explains the miss, and is slow to simulate.
    const isStuck = this.#overtime === null && this.#stuck(true).some((each) => each.verdict?.kind === "invalid");
    if (overtimeUs > 0 && isWhole && !isStuck) {
      const stage = { world: this.#control.world, overtimeUs, eventsMax, runUntil: this.#goOnUntil };
      this.#overtime ??= new Overtime(this.#finish(null), verdict, stage);
      if (await this.#overtime.extend(wait)) return;
    }
    this.#isOverdue = this.#goesOn;
  }

  #stopEarly(): void {
    this.#hasFailed = true;
    this.#control.world.pause();
  }

  #addHosts(): void {
    const { nodes, clients } = this.#context;
    const { upgrade } = this.#scenario;
    const groups = groupsOf(this.#scenario, this.#context);
    const startClient = (host: Host): void =>
      this.#workload.setClient(clients.indexOf(host.name), this.#scenario.client(host, this.#context));
    const withClient = (program: Program): Program =>
      this.#scenario.nodesAreClients === true ? (host) => [program(host), startClient(host)][0] : program;
    for (const name of nodes) {
      const program = withClient(this.#scenario.node(name, this.#context));
      const oldProgram = hasOldVersion(upgrade, name) ? withClient(upgrade!.from(name, this.#context)) : undefined;
      // The disk's options are read when the machine is made.
      callScenario("disk()", () => this.#control.addHost({ name, program, oldProgram, groups: groups[name] ?? [] }));
    }
    const clientHosts = clientHostsOf(this.#context);
    for (const name of clientHosts) this.#control.addHost({ name, program: startClient });
    for (const name of [...nodes, ...clientHosts]) this.#control.boot(name, true);
  }

  /** Resolves to false if the run has ended. */
  readonly #goOnUntil = (timeUs: number): Promise<boolean> => this.#runUntil(timeUs).then(() => this.#goesOn);

  async #runUntil(timeUs: number): Promise<void> {
    const stop = await this.#control.run(Math.min(timeUs, this.#untilUs));
    if (this.#untilUs <= timeUs && stop !== "paused" && stop !== "events-max") this.#isStopped = true;
    if (stop === "events-max") {
      this.#bounds.push({
        name: "bounded",
        reason: `stopped after ${this.#limits.eventsMax} events, the scenario's limit (eventsMax)`,
      });
    }
  }

  async #chaos(): Promise<void> {
    await this.#runUntil(WORKLOAD_START_US);
    if (!this.#goesOn) return;
    this.#workload.assign(this.#input.workload, { mustSucceed: false });
    this.#nemesis.start(this.#aiming?.offer.bind(this.#aiming));
    const endsWhenIdle = this.#watch.episodes !== undefined;
    if (endsWhenIdle) this.#workload.onIdle = () => this.#control.world.pause();
    if (!endsWhenIdle || !this.#workload.isIdle) await this.#runUntil(chaosEndUs(this.#context.settings));
    this.#workload.onIdle = null;
    if (this.#scenario.floors?.catchUpUsMax !== undefined)
      this.#remaining = remainingOperations(this.#input.workload, this.#workload.history, this.#context.clients.length);
  }

  async #healAndProveLiveness(): Promise<void> {
    const isUpgrading = wasUpgraded(this.#nemesis.stats());
    // First, so that a host that is down does not boot the old version again.
    if (isUpgrading) installNewVersion(this.#control);
    this.#nemesis.healAll({ keepDown: this.#chooseOutsiders() });
    for (const { crashes } of this.#control.hosts) crashes.healed();
    this.#limitBackOff(Math.min(RESTART_US_MAX, Math.ceil(this.#limits.livenessUsMax / BOOTS_BY_DEADLINE)));
    if (isUpgrading) await finishUpgrade(this.#control, this.#goOnUntil);
    const faultsEndUs = this.#control.nowUs;
    this.#faultsEndUs = faultsEndUs;
    await this.#keepSilence();
    if (!this.#goesOn) return;
    this.#healedUs = this.#control.nowUs;
    const scenario = this.#scenario;
    const operations = this.#context.clients.flatMap(
      (_, process) => scenario.livenessOperations?.(process, this.#context) ?? [],
    );
    if (operations.length === 0) {
      this.#workload.assign([], { mustSucceed: false });
      await this.#runUntil(this.#control.nowUs + 1_000_000);
      return;
    }
    // The silence counts against the bound, but leaves a third of it.
    const { livenessUsMax } = this.#limits;
    const leftUs = Math.max(livenessUsMax - (this.#healedUs - faultsEndUs), Math.ceil(livenessUsMax / 3));
    await this.#completeAll(operations, { name: "liveness", withinUs: leftUs, silentUs: this.#healedUs - faultsEndUs });
  }

  /** Lets outstanding operations end, sends no new ones, and waits for the `silently` conditions. */
  async #keepSilence(): Promise<void> {
    const conditions = this.#watch.silently ?? [];
    if (conditions.length === 0) return;
    const endUs = this.#control.nowUs + this.#limits.livenessUsMax;
    this.#workload.assign([], { mustSucceed: false });
    while (this.#goesOn && !this.#workload.isIdle && this.#control.nowUs < endUs)
      await this.#runUntil(this.#control.nowUs + EVENTUALLY_US);
    await this.#prove(conditions, this.#control.nowUs, "faults or new operations");
  }

  /** The bounds of the claims count from `startUs`. */
  async #prove(claims: readonly Eventually[], startUs: number, absent = "faults"): Promise<void> {
    const eventually = claims.filter((claim) => claim.applies?.() !== false);
    const firstUs = this.#control.nowUs - startUs;
    let pending: readonly (Eventually & { readonly reason: string })[] = [];
    const poll = (): string | null => {
      pending = eventually.flatMap((claim) => {
        const reason = claim.pending();
        return reason === null ? [] : [{ ...claim, reason }];
      });
      return pending[0]?.reason ?? null;
    };
    while (this.#goesOn) {
      if (poll() === null) {
        if (this.#hasMonitors) for (const { name } of eventually) this.#eventually.set(name, validVerdict(name, 0));
        return;
      }
      const sinceUs = this.#control.nowUs - startUs;
      const late = pending.find(({ withinUs, measuredUs = 0 }) => sinceUs >= Math.max(withinUs, firstUs + measuredUs));
      if (late !== undefined && !this.#hasMonitors) return;
      if (late !== undefined) {
        const what = `After ${late.withinUs / 1000} ms without ${absent}, the property still does not hold: ${late.reason}`;
        for (const { name } of eventually) this.#eventually.delete(name);
        const verdict = violatedVerdict(late.name, 0, late.reason, [what], compare(late.mismatch?.() ?? {}));
        this.#eventually.set(late.name, verdict);
        const kinds = (): readonly string[] => pending.flatMap((claim) => claim.mismatch?.().kinds ?? []);
        return this.#miss(verdict, { startUs, reason: late.lateReason?.() ?? late.reason, pending: poll, kinds });
      }
      await this.#runUntil(this.#control.nowUs + EVENTUALLY_US);
    }
  }

  async #catchUpAndRead(): Promise<void> {
    const reads = this.#scenario.finalOperations?.(this.#context) ?? [];
    const { operationsMin = 1, catchUpUsMax } = this.#scenario.floors ?? {};
    // Final reads count towards the floor, and all of them complete in a run that holds.
    if (catchUpUsMax !== undefined) await this.#catchUp(operationsMin - reads.length, reads, catchUpUsMax);
    const withinUs = this.#limits.finalUsMax ?? FINAL_US_MAX;
    if (this.#goesOn && reads.length > 0) await this.#awaitLateAnswers(withinUs);
    if (this.#goesOn && reads.length > 0) await this.#completeAll(reads, { name: "final-reads", withinUs });
    this.#hasReadFinally = reads.length === 0 || (this.#goesOn && this.#workload.isIdle);
    if (this.#goesOn) await this.#awaitLateAnswers(withinUs);
  }

  #awaitLateAnswers(withinUs: number): Promise<void> {
    return this.#workload.late.wait(this.#control.world, withinUs, this.#goOnUntil);
  }

  /**
   * Continues the workload until `target` operations have completed in the whole run. It comes after liveness and
   * `eventually`, so that it gives a system no extra time to recover.
   */
  async #catchUp(target: number, reads: readonly PlannedOperation[], withinUs: number): Promise<void> {
    const workload = this.#workload;
    const missing = (): number => {
      const shortfalls = shortfallsOf(this.#scenario.floors, workload.history, reads);
      return Math.max(target - workload.counts.ok, ...shortfalls.map(({ floor, completed }) => floor - completed));
    };
    // A workload that is too small for the floor, such as a shrunk one, runs as it would without this phase.
    if (missing() <= 0 || this.#remaining.length < missing()) return;
    const endUs = this.#control.nowUs + withinUs;
    const runWhile = async (isNeeded: () => boolean): Promise<void> => {
      while (this.#goesOn && !workload.isIdle && this.#control.nowUs < endUs && isNeeded())
        await this.#runUntil(Math.min(endUs, this.#control.nowUs + CATCH_UP_STEP_US));
    };
    workload.assign(this.#remaining, { mustSucceed: false });
    await runWhile(() => missing() > 0);
    // The final reads expect a quiet system: outstanding operations end, and what they changed settles.
    workload.assign([], { mustSucceed: false });
    await runWhile(() => true);
    await this.#prove(this.#watch.eventually ?? [], this.#control.nowUs);
  }

  async #completeAll(operations: readonly PlannedOperation[], bound: Bound): Promise<void> {
    const stage = { control: this.#control, workload: this.#workload, nodes: this.#context.nodes };
    const isLiveness = bound.name === "liveness";
    const startUs = this.#control.nowUs - (bound.silentUs ?? 0);
    const verdict = await completeAll({ ...stage, runUntil: this.#goOnUntil }, operations, bound);
    if (verdict?.kind === "invalid" || isLiveness) this.#liveness = verdict;
    if (verdict?.kind !== "invalid") return;
    const pending = (): string | null => (this.#workload.isIdle ? null : (this.#workload.waiting()[0] ?? ""));
    const limit = isLiveness ? "livenessUsMax" : "finalUsMax";
    await this.#miss(verdict, { startUs, reason: pending()!, pending, limit });
  }

  /** With `healing: core`, a random majority of nodes without lasting harm must do alone; the others stay down. */
  #chooseOutsiders(): string[] {
    const { nodes, settings } = this.#context;
    const { plan, upgrade, faults } = this.#scenario;
    if (settings.healing !== "core" || plan !== undefined || upgrade !== undefined) return [];
    const consumer = this.#control.world.consumer("healing");
    const harmed = new Set(this.#nemesis.harmedNodes());
    const ranked = nodes
      .map((node, i) => ({
        node,
        rank: scale(this.#control.world.outcome(consumer, i, PURPOSE.nemesisPick), 1_000_000),
      }))
      .filter(({ node }) => !isSpared(faults.spared, "kill", node))
      .sort(
        (x, y) =>
          Number(harmed.has(y.node)) - Number(harmed.has(x.node)) || x.rank - y.rank || (x.node < y.node ? -1 : 1),
      );
    const outsiders = ranked.slice(0, nodes.length - (Math.floor(nodes.length / 2) + 1)).map(({ node }) => node);
    return this.#watch.canRecover?.(nodes.filter((node) => !outsiders.includes(node))) === false ? [] : outsiders;
  }

  /** Why a plan that must strike did not; null when it did, or does not have to. */
  #idlePlan(): string | null {
    const unstruck = this.#nemesis.notInjected();
    const { length } = this.#input.plan.faults;
    if (!this.#mustStrike || length === 0 || unstruck.length < length) return null;
    const why = unstruck.slice(0, 3).map(({ index, kind, reason }) => `faults[${index}] (${kind}): ${reason}`);
    const none =
      length === 1 ? "the plan's only fault was never injected" : `none of the plan's ${length} faults was injected`;
    return `${none}: ${why.join("; ")}`;
  }

  #undecidedBound(): Undecided | undefined {
    const [bound] = this.#limits.isEventsMaxUnknown === true ? this.#bounds : [];
    return bound && { property: bound.name, cause: bound.reason, remedy: "Look for a loop of timers or messages." };
  }

  #unused(): Pick<RunResult, "unused"> {
    const { choices, reseeds } = this.#control.world.unused();
    const unused = [
      ...choices.map((at) => `choices: the run made no random choice at ${JSON.stringify(at)}`),
      ...reseeds.map((atEvent) => `reseeds: the run ended before event ${atEvent}`),
    ];
    return unused.length === 0 ? {} : { unused };
  }

  #finish(runError: RunError | null): RunOutcome {
    const { world } = this.#control;
    const stuck = this.#stuck(this.#isOverdue);
    const history: readonly HistoryEvent[] = this.#workload.history;
    const windows = this.#nemesis.windows();
    const plan = this.#nemesis.resolved();
    const judged = judge({
      scenario: this.#scenario,
      context: this.#context,
      history,
      watch: this.#watch,
      properties: world.properties,
      liveness: this.#liveness,
      eventually: [...this.#eventually.values()],
      bounds: this.#bounds,
      windows,
      limits: this.#limits,
      validation: this.#validation,
      isSpecificationAlone: this.#isSpecificationAlone,
      runError,
      idlePlan: this.#idlePlan(),
      lacksUpgrade: this.#scenario.upgrade !== undefined && !wasUpgraded(this.#nemesis.stats()),
      soleProperty: this.#soleProperty,
      soughtProperty: this.#soughtProperty,
      lacksFinal: !this.#hasReadFinally && !this.#isStopped && hasFinalOperations(this.#scenario, this.#context),
      thrown: this.#workload.thrown.list(),
      notes: [
        ...(this.#workload.counts.ok === 0 && history.length > 0 ? unansweredNotes(this.#control) : []),
        ...halfOpenNotes(this.#control),
      ],
      stuck,
      undecided: this.#undecided() ?? this.#undecidedBound(),
    });
    const notes = judged.verdict === "held" ? stuck.flatMap((each) => each.notes) : [];
    const result: RunResult = {
      scenario: this.#scenario.name,
      seed: this.#input.seed,
      verdict: judged.verdict,
      digest: runError?.isOfSeed === false ? null : world.digest.hex(),
      events: world.eventCount,
      virtualUs: world.nowUs,
      properties: judged.properties,
      operations: { ...this.#workload.counts },
      faults: this.#nemesis.stats(),
      planned: plan.faults.length,
      unstruck: this.#nemesis.notInjected(),
      thrown: this.#workload.thrown.list(),
      ...this.#unused(),
      ...(notes.length === 0 ? {} : { notes }),
      ...untestedIn(this.#scenario, {
        isHeld: judged.verdict === "held" && this.#soleProperty === null,
        hasFaults: this.#context.settings.hasFaults,
        history,
        exits: this.#control.exits,
        faults: this.#nemesis.stats(),
        windows,
        verdicts: judged.verdicts,
        counts: judged.counts,
      }),
      ...exercisedIn(this.#scenario, {
        control: this.#control,
        context: this.#context,
        watch: this.#watch,
        topics: this.#topics,
        verdicts: judged.verdicts,
      }),
      ...(this.#watch.episodes === undefined ? {} : { episodes: this.#watch.episodes() }),
      marks: Object.fromEntries(world.properties.marks),
      sometimes: judged.sometimes,
      ...(world.properties.distances.size === 0 ? {} : { distances: Object.fromEntries(world.properties.distances) }),
      ...(this.#states === null ? {} : { states: this.#states }),
      ...(this.#aiming === null ? {} : { aimed: this.#aiming.coverage() }),
      counts: { ...judged.counts, messages: this.#control.network.datagramsSent },
      ...(this.#validation === null ? {} : { specification: this.#validation.result() }),
      ...(world.programs.size === 0 ? {} : { programs: Object.fromEntries(world.programs) }),
      input: { ...this.#input, plan },
    };
    return {
      result,
      history,
      prints: world.prints,
      trace: this.#workload.late.amendedTrace(world.traceRecords),
      verdicts: judged.verdicts,
      faultWindows: windows,
      fates: world.fates.complete(),
      ...(this.#untilUs === Number.POSITIVE_INFINITY ? {} : { nodes: this.#nodeStates() }),
    };
  }

  #nodeStates(): readonly NodeState[] {
    return this.#context.nodes.map((name) => {
      const { state, incarnationNumber, disk } = this.#control.host(name);
      return { name, state, incarnation: incarnationNumber, files: disk.fileSizes() };
    });
  }
}
