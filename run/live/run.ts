/**
 * Executes one live run. The nodes start, and clients work while the plan's faults are injected. Then the faults heal,
 * the nodes must recover, and the liveness operations, the final reads and the checks follow. It runs inside the
 * namespaces of isolation.ts.
 */
import * as path from "node:path";
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import type { Where } from "../../nemesis/kinds/record.ts";
import { Nemesis } from "../../nemesis/execute/nemesis.ts";
import { Properties } from "../../sim/properties.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { invalidVerdict, validVerdict } from "../checks.ts";
import { hasFinalOperations } from "../clients/completion.ts";
import { decideVerdict } from "../verdict/decide.ts";
import type { RunOutcome, RunResult } from "../result.ts";
import type { PlannedOperation } from "../scenario.ts";
import { ScenarioError } from "../definition/scenario-error.ts";
import { type RunError, runErrorOf } from "../verdict/run-error.ts";
import { pausesUsOf } from "../clients/completion.ts";
import type { Workload } from "../clients/workload.ts";
import { liveWorkload, openClients, operationUsMaxOf } from "./clients.ts";
import { LiveClock, until } from "./clock.ts";
import { Cluster } from "./cluster.ts";
import { LiveFaults } from "./faults.ts";
import { type LiveInput, SIMULATOR_SETTINGS } from "./input.ts";

const LIVENESS_US_MAX = 30_000_000;
/**
 * How long a fault waits for its target role to match a node. A role such as "leader" can be vacant during an election.
 */
const TARGET_WAIT_US = 3_000_000;
const CHECKER_STEPS = { base: 5_000_000, perEvent: 500 };

export type LiveOptions = {
  /** A temporary directory for the data of nodes and clients. */
  readonly scratch: string;
  readonly logFolder: string;
  /** Aborting this signal ends the run early. The history up to that point is still checked. */
  readonly signal: AbortSignal;
  readonly onReady: () => void;
  readonly onHealed: (index: number, where: Where, effects: number) => void;
};

export type LiveOutcome = RunOutcome & {
  /**
   * For each fault of the plan, the number of packets that it dropped or of nodes that it affected; null if it was not
   * injected.
   */
  readonly effects: readonly (number | null)[];
  /**
   * The time at which the clients ran out of operations, or null if they were busy until the end of the chaos phase.
   */
  readonly idleUs: number | null;
};

export class LiveRun {
  readonly #input: LiveInput;
  readonly #options: LiveOptions;
  readonly #clock: LiveClock = new LiveClock();
  readonly #failure: AbortController = new AbortController();
  readonly #signal: AbortSignal;
  readonly #cluster: Cluster;
  readonly #faults: LiveFaults;
  readonly #nemesis: Nemesis;
  readonly #workload: Workload;
  readonly #recovery: Verdict[] = [];
  #idleUs: number | null = null;

  constructor(input: LiveInput, options: LiveOptions) {
    this.#input = input;
    this.#options = options;
    const { context, seed } = input;
    const { scratch, logFolder, onHealed } = options;
    const clock = this.#clock;
    const onError = (error: unknown): void => this.fail(error);
    const signal = AbortSignal.any([options.signal, this.#failure.signal]);
    this.#signal = signal;
    this.#cluster = new Cluster({ input, clock, dataFolder: path.join(scratch, "nodes"), logFolder, signal, onError });
    this.#faults = new LiveFaults({ seed, context, clock, nodes: this.#cluster.nodes, onError, onHealed });
    this.#workload = liveWorkload(input, clock, onError);
    this.#nemesis = new Nemesis(this.#faults.stage, input.plan, {
      nodes: context.nodes,
      clients: context.clients,
      targets: this.#cluster.targets,
      waitUsMax: TARGET_WAIT_US,
      lastingHarmMax: context.nodes.length,
      selfQuarantined: ["wipe"],
    });
  }

  /** The history so far. */
  get history(): readonly HistoryEvent[] {
    return this.#workload.history;
  }

  /** Ends the run with this error. */
  fail(error: unknown): void {
    this.#failure.abort(error);
  }

  /**
   * Executes the live run, and resolves to its outcome. Rejects if the run ends before its first operation, or with an
   * error that does not come from the target's code.
   */
  async run(): Promise<LiveOutcome> {
    await this.#unlessEnded(this.#start());
    let runError: RunError | null = null;
    try {
      await this.#unlessEnded(this.#chaos().then(() => this.#recover()));
    } catch (error) {
      const isInterrupted = error === this.#options.signal.reason;
      runError = isInterrupted ? null : runErrorOf(error);
      if (!isInterrupted && runError === null) throw error;
    }
    this.#workload.assign([], { mustSucceed: false });
    this.#nemesis.healAll();
    await this.#faults.settled;
    const history = [...this.history];
    const trace = [...this.#clock.records];
    const endUs = this.#clock.nowUs();
    await this.#cluster.stop();
    return this.#outcome({ history, trace, endUs, runError });
  }

  /**
   * Waits for `work`, but rejects as soon as the run is aborted. The target's functions cannot be cancelled, so they
   * are abandoned.
   */
  #unlessEnded(work: Promise<void>): Promise<void> {
    const signal = this.#signal;
    return new Promise((resolve, reject) => {
      work.then(resolve, reject);
      if (signal.aborted) reject(signal.reason);
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  }

  async #start(): Promise<void> {
    await this.#cluster.start();
    const folder = path.join(this.#options.scratch, "clients");
    const clients = await openClients(this.#input, folder, (error) => this.fail(error));
    for (const [place, client] of clients.entries()) this.#workload.setClient(place, client);
  }

  async #chaos(): Promise<void> {
    const workload = this.#workload;
    this.#options.onReady();
    this.#clock.start();
    workload.assign(this.#input.operations, { mustSucceed: false });
    this.#nemesis.start();
    workload.onIdle = () => {
      if (workload.isIdle) this.#idleUs = this.#clock.nowUs();
    };
    await until(() => false, { withinUs: this.#input.durationUs, everyMs: 1_000, signal: this.#signal });
    workload.onIdle = null;
    workload.assign([], { mustSucceed: false });
    this.#nemesis.healAll();
    await this.#faults.settled;
  }

  async #recover(): Promise<void> {
    const { scenario, context } = this.#input;
    const problem = await this.#cluster.unhealthy({ mayExit: true });
    await this.#untilIdle(operationUsMaxOf(this.#input) + 1_000_000);
    if (!this.#decide("recovers", problem === null ? null : `After the faults ended, ${problem}`.split("\n"))) return;
    const operations = context.clients.flatMap((_, process) => scenario.livenessOperations?.(process, context) ?? []);
    if (await this.#completeAll("liveness", operations))
      await this.#completeAll("final-reads", scenario.finalOperations?.(context) ?? []);
  }

  /**
   * Retries the operations until they succeed, and records whether they met the deadline of the phase `name`. Each
   * attempt is a separate operation in the history.
   */
  async #completeAll(name: string, operations: readonly PlannedOperation[]): Promise<boolean> {
    if (operations.length === 0) return true;
    const { scenario, rate, context } = this.#input;
    const pacedUs = Math.ceil((operations.length * context.clients.length * 1e6) / rate);
    const { livenessUsMax = LIVENESS_US_MAX, finalUsMax = livenessUsMax } = scenario.limits ?? {};
    const withinUs = (name === "liveness" ? livenessUsMax : finalUsMax + pausesUsOf(operations)) + pacedUs;
    this.#workload.assign(operations, { mustSucceed: true });
    if (await this.#untilIdle(withinUs)) return this.#decide(name, null);
    const what = `Client operations have not completed within ${withinUs / 1000} ms, although all faults have ended.`;
    return this.#decide(name, [what, ...this.#workload.waiting().slice(0, 6)]);
  }

  #untilIdle(withinUs: number): Promise<boolean> {
    return until(() => this.#workload.isIdle, { withinUs, everyMs: 20, signal: this.#signal });
  }

  #decide(name: string, violation: readonly string[] | null): boolean {
    this.#recovery.push(violation === null ? validVerdict(name, 0) : invalidVerdict(name, 0, violation));
    return violation === null;
  }

  #outcome({ history, trace, endUs, runError }: Ending): LiveOutcome {
    const { scenario, context, plan, seed } = this.#input;
    const nemesis = this.#nemesis;
    const windows = nemesis.windows();
    const effects = plan.faults.map((_, index) => this.#faults.effects.get(index) ?? null);
    const isIdle = effects.length > 0 && effects.every((count) => (count ?? 0) === 0);
    const checkerStepsMax =
      scenario.limits?.checkerStepsMax ?? CHECKER_STEPS.base + CHECKER_STEPS.perEvent * history.length;
    const thrown = this.#workload.thrown.list();
    const hasRead = this.#recovery.some(({ checker, kind }) => checker === "final-reads" && kind === "valid");
    const decision = decideVerdict({
      scenario,
      context,
      history,
      watch: {},
      properties: new Properties(),
      liveness: null,
      eventually: [],
      recovery: this.#recovery,
      lacksFinal: !hasRead && hasFinalOperations(scenario, context),
      bounds: [],
      windows,
      limits: { checkerStepsMax },
      validation: null,
      isSpecificationAlone: false,
      runError,
      idlePlan: isIdle ? "no fault of the plan had an effect: no packet was dropped, and no node was struck" : null,
      mustWrite: true,
      soleProperty: null,
      soughtProperty: null,
      thrown,
    });
    const exits = [...this.#cluster.nodes].flatMap(([name, node]) =>
      node.exits.length === 0 ? [] : [[name, node.exits.length] as const],
    );
    const settings = Object.entries(context.settings).filter(([name]) => !SIMULATOR_SETTINGS.includes(name));
    const count = (type: string): number => history.filter((event) => event.type === type).length;
    const result: RunResult = {
      scenario: scenario.name,
      seed,
      verdict: decision.verdict,
      digest: null,
      events: trace.length,
      virtualUs: endUs,
      properties: decision.properties,
      operations: { ok: count("ok"), fail: count("fail"), info: count("info") },
      faults: nemesis.stats(),
      planned: plan.faults.length,
      unstruck: nemesis.notInjected(),
      thrown,
      ...(exits.length === 0 ? {} : { restarts: Object.fromEntries(exits) }),
      marks: {},
      sometimes: {},
      counts: decision.counts,
      input: { seed, settings: Object.fromEntries(settings), plan: nemesis.resolved(), choices: [], reseeds: [] },
    };
    return {
      result,
      history,
      prints: [],
      trace: trace.map((record) => withEffects(record, effects)),
      verdicts: decision.verdicts,
      faultWindows: windows,
      effects,
      idleUs: this.#idleUs,
    };
  }
}

type Ending = {
  readonly history: readonly HistoryEvent[];
  readonly trace: readonly TraceRecord[];
  readonly endUs: number;
  readonly runError: RunError | null;
};

/**
 * Adds a fault's count of effects to its "nemesis.heal" trace record. The count is known only after that record is
 * written.
 */
function withEffects(record: TraceRecord, effects: LiveOutcome["effects"]): TraceRecord {
  if (record.action !== "nemesis.heal") return record;
  return { ...record, data: { ...record.data, effects: effects[Number(record.data?.["fault"])] ?? 0 } };
}

/** Wraps an error that the target's code threw in a callback, such as a socket's `error` event without a listener. */
export function strayError(error: unknown): ScenarioError {
  return new ScenarioError("a callback of the target", null, error);
}
