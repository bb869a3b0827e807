/** A simulated run under way: its parts, how far it has come, and whether it goes on. phases.ts drives it. */
import { behavioursOf } from "../sim/behaviours.ts";
import type { Verdict } from "../checkers/verdict.ts";
import { Aiming, type PairHits } from "../nemesis/execute/aiming.ts";
import { Nemesis } from "../nemesis/index.ts";
import type { Topic } from "../sim/channel.ts";
import { Control } from "../sim/control.ts";
import type { Engine } from "../sim/engine.ts";
import type { Host, Program } from "../sim/host.ts";
import type { DescribeWrite } from "../sim/kernel.ts";
import { Random } from "../sim/random.ts";
import { CallOrder } from "./clients/call-order.ts";
import { simulatedClients } from "./clients/client-stage.ts";
import { FINAL_US_MAX } from "./clients/completion.ts";
import { oneAtATime } from "./clients/one-at-a-time.ts";
import { Workload } from "./clients/workload.ts";
import { checkCodecs } from "./codecs.ts";
import type { Traffic } from "./costs/traffic.ts";
import { callScenario } from "./definition/checked-scenario.ts";
import { environmentOf } from "./environment.ts";
import type { Extension } from "./extension.ts";
import { designOptions } from "./monitors.ts";
import { enforceProductionLimits } from "./production-limits.ts";
import { clientHostsOf, contextOf, faultOptions, groupsOf, type WholeInput } from "./resolve.ts";
import type { SimulationOptions } from "./run-options.ts";
import type { Limits, Scenario, ScenarioContext, Watch } from "./scenario.ts";
import type { Settings } from "./settings.ts";
import type { RunValidation, ValidateRun } from "./specification/validation.ts";
import { followStates, type StateVisit } from "./states.ts";
import { LOOP_STEPS_MAX } from "./stuck/endless-loops.ts";
import { StuckPrograms } from "./stuck/stuck-programs.ts";
import type { RunError } from "./verdict/run-error.ts";
import type { FaultWindow } from "./result.ts";
import { followUnplanned } from "./unplanned-faults.ts";
import type { Checked } from "./verdict/check-history.ts";

export const LIMITS: Limits = {
  eventsMax: 4_000_000,
  livenessUsMax: 15_000_000,
  checkerStepsMax: 5_000_000,
  finalUsMax: FINAL_US_MAX,
  loopStepsMax: LOOP_STEPS_MAX,
};

/** What execute.ts provides for a run. */
type Provided = {
  readonly engine: Engine;
  readonly extensions: readonly Extension[];
  /** Null for a run that no specification judges. */
  readonly validate: ValidateRun | null;
  readonly describeWrite: DescribeWrite | undefined;
  readonly traffic: Traffic;
  /** Only for an aimed run, which adds faults at the points that it reaches (nemesis/execute/aiming.ts). */
  readonly aim: PairHits | undefined;
  readonly warnings: Set<string>;
};

export class Run {
  readonly scenario: Scenario;
  /** After a script, its settings have the time that the script took. */
  input: WholeInput;
  /** The input as it was at the start. */
  readonly drawn: WholeInput;
  readonly options: SimulationOptions;
  readonly extensions: readonly Extension[];
  readonly context: ScenarioContext;
  readonly limits: Limits;
  readonly untilUs: number;
  readonly hasMonitors: boolean;

  readonly control: Control;
  /** The nodes that are not Seedbed's own servers, whose programs have the mark `isProvided`. */
  readonly testedNodes: string[] = [];
  readonly workload: Workload;
  readonly traffic: Traffic;
  readonly order: CallOrder | null;
  readonly watch: Watch;
  /** Those that `watch` listens to. */
  readonly topics: readonly Topic[];
  readonly nemesis: Nemesis;
  readonly aiming: Aiming | null = null;
  readonly stuck: StuckPrograms;
  readonly states: readonly StateVisit[] | null;
  readonly validation: RunValidation | null;

  // What the phases have found.
  /** Null until the faults have ended. */
  faultsEndUs: number | null = null;
  /** How long the phase of silence took. */
  silentUs = 0;
  /** Of the liveness operations, or of the final reads if those have failed. */
  liveness: Verdict | null = null;
  readonly eventually: Map<string, Verdict> = new Map();
  /** For each deadline after healing: how long it took to meet. */
  readonly recoveryUs: Map<string, number> = new Map();
  readonly warnings: Set<string>;
  readonly unplanned: FaultWindow[] = [];
  /** The nodes that healing has left down. */
  keptDown: Omit<FaultWindow, "endUs"> | null = null;
  hasReadFinally = false;
  /** Only if the history was checked before the end of the run. */
  checked: Checked | undefined;

  // Why the run ends before its last phase.
  error: RunError | null = null;
  /** A deadline has passed. */
  isOverdue = false;
  /** It has reached `untilUs`. */
  isStopped = false;
  isOutOfEvents = false;
  #hasViolation = false;

  /** The order of these steps is part of the digest. A helper that gets `this` may read only the fields set before it. */
  constructor(scenario: Scenario, input: WholeInput, options: SimulationOptions, provided: Provided) {
    const { engine, validate, describeWrite, aim } = provided;
    const context = contextOf(input.settings as Settings, scenario);
    const limits = { ...LIMITS, ...scenario.limits };
    const isCheckSought = scenario.checks.some(({ name }) => name === options.soughtProperty);
    const isAimed = aim !== undefined && context.settings.hasFaults;
    this.scenario = scenario;
    this.input = input;
    this.drawn = input;
    this.options = options;
    this.extensions = provided.extensions;
    this.warnings = provided.warnings;
    this.context = context;
    this.limits = { ...limits, eventsMax: Math.min(limits.eventsMax, options.eventsMax ?? limits.eventsMax) };
    this.untilUs = options.untilUs ?? Number.POSITIVE_INFINITY;
    this.hasMonitors =
      (input.hasMonitors ?? options.hasMonitors ?? true) && options.isSpecificationAlone !== true && !isCheckSought;

    // The world, and the hosts in it.
    this.order = scenario.checks.some(({ needsInsight }) => needsInsight) ? new CallOrder() : null;
    const setup = { scenario, input, context, options, limits: this.limits, isAimed, follower: this.order };
    const control = callScenario(
      "network() or disk()",
      () => new Control({ ...environmentOf(setup), engine, describeWrite }),
    );
    const { world } = control;
    this.control = control;
    this.traffic = provided.traffic;
    control.network.measureWith(this.traffic);
    const behaviours = behavioursOf(context.settings);
    if (scenario.hasProductionLimits === true) enforceProductionLimits(control);
    if (behaviours.checksCodecs) checkCodecs(this);
    this.stuck = new StuckPrograms(this);
    world.properties.agreement.onFirst = this.order?.agreed ?? null;
    const stage = { ...simulatedClients(control, this.order), retryUsMin: () => this.stuck.retryUsMin() };
    const isBusy = (): boolean => this.workload.waiting(true).length > 0;
    this.workload = new Workload(options.isSerial ? oneAtATime(stage, isBusy) : stage, context.clients);
    for (const { setUp } of this.extensions) setUp?.(this);
    this.#addHosts();

    // The monitors.
    const onViolation = options.goesOnAfterMonitors === true ? () => {} : this.stopEarly;
    const ownTopics = world.observedTopics();
    if (scenario.watch !== undefined && scenario.service === undefined) followUnplanned(control, this.unplanned);
    const rules = designOptions(input, behaviours, this.warnings);
    this.watch = scenario.watch?.(control, context, { hasMonitors: this.hasMonitors, onViolation, ...rules }) ?? {};
    for (const { monitor } of this.extensions)
      if (monitor) this.watch = { ...this.watch, monitors: [monitor, ...(this.watch.monitors ?? [])] };
    this.topics = world.observedTopics().filter((topic) => !ownTopics.includes(topic));
    this.states = options.hasStates === true ? followStates(control, context.nodes, this.watch.states ?? {}) : null;
    this.validation =
      (scenario.specification && validate?.(scenario.specification, control, context, onViolation)) ?? null;

    // The faults.
    this.nemesis = new Nemesis(control, input.plan, {
      targets: this.watch.targets ?? {},
      nodes: context.nodes,
      clients: clientHostsOf(context),
      lastingHarmMax: scenario.faults.lastingHarmMax?.(context.settings) ?? 0,
      selfQuarantined: scenario.faults.selfQuarantined ?? [],
      spared: scenario.faults.spared,
    });
    this.stuck.limitBackOff();
    if (isAimed) {
      const drawing = { random: new Random(input.seed, "aim"), options: faultOptions(scenario, context) };
      this.aiming = new Aiming(control, this.nemesis, { ...drawing, earlier: aim });
    }

    // The system's own assertions and errors.
    if (scenario.faults.mayRefuseDamage === true && behaviours.injectsNamedDamage)
      for (const { crashes, disk } of control.hosts) {
        crashes.mayRefuse = () => disk.hasLastingHarm;
        crashes.refusesByAnyExit = behaviours.excusesDamagedMembers;
      }
    if (options.goesOnAfterMonitors === true || options.isSpecificationAlone === true) return;
    world.properties.onViolation = this.stopEarly;
    if (scenario.uncaughtIsFailure !== false) world.properties.onUncaught = this.stopEarly;
  }

  get goesOn(): boolean {
    const hasFailed = this.#hasViolation || this.stuck.loops.isBlocked;
    return !hasFailed && !this.isOverdue && !this.isStopped && !this.isOutOfEvents;
  }

  /** Executes events until this time, or until something pauses the world. Resolves to `goesOn`. */
  readonly runUntil = async (timeUs: number): Promise<boolean> => {
    const stop = await this.control.run(Math.min(timeUs, this.untilUs));
    if (stop === "events-max") this.isOutOfEvents = true;
    else if (stop !== "paused" && this.untilUs <= timeUs) this.isStopped = true;
    return this.goesOn;
  };

  readonly stopEarly = (): void => {
    this.#hasViolation = true;
    this.control.world.pause();
  };

  #addHosts(): void {
    const { scenario, context, control, extensions } = this;
    const groups = groupsOf(scenario, context);
    const startClient = (host: Host): void => {
      for (const { clientBoots } of extensions) clientBoots?.(host);
      this.workload.setClient(context.clients.indexOf(host.name), scenario.client(host, context));
    };
    const extended = (program: Program): Program =>
      extensions.reduce((it, each) => each.program?.(it, context) ?? it, program);
    const withClient = (given: Program): Program => {
      const program = extended(given);
      if (scenario.nodesAreClients !== true) return program;
      return (host) => {
        const started = program(host);
        startClient(host);
        return started;
      };
    };
    for (const name of context.nodes) {
      const own = scenario.node(name, context);
      if (!("isProvided" in own)) this.testedNodes.push(name);
      const program = withClient(own);
      const [oldProgram] = extensions.flatMap((each) => each.oldProgram?.(name, context) ?? []).map(withClient);
      // The disk's options are read when the machine is made.
      callScenario("disk()", () => control.addHost({ name, program, oldProgram, groups: groups[name] ?? [] }));
    }
    const clientHosts = clientHostsOf(context);
    for (const name of clientHosts) control.addHost({ name, program: extended(startClient) });
    for (const name of [...context.nodes, ...clientHosts]) control.boot(name, true);
  }
}
