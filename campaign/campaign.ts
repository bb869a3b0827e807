/**
 * A campaign: many runs on many processes, written down as they come.
 *
 * Order: corpus, directed plans, then the seeds of all scenarios, interleaved (search/schedule.ts). Results depend
 * neither on the order nor on the number of workers. A run that held leaves only a line and its part of the sums.
 */
import { isSampled } from "../run/execute.ts";
import { UsageError } from "../runtime/errors.ts";
import { Aggregate } from "./aggregate.ts";
import { type CampaignReport, conclude, type StopReason } from "./campaign-report.ts";
import type { CampaignOptions } from "./campaign-options.ts";
import { isLongLived } from "../runtime/spawn.ts";
import type { Measurement } from "./coverage/measurement.ts";
import { Crew, type Task } from "./crew.ts";
import { IndexSet } from "./index-set.ts";
import { campaignJobOf } from "./job.ts";
import { ESTIMATE_RUNS_MIN } from "./novelty.ts";
import type { KillReason, PoolResult } from "./pool.ts";
import type { FailureDetails } from "./protocol.ts";
import { Records } from "./records.ts";
import { type RunLine, shownRun } from "./run-line.ts";
import { listedRuns, nameOf, type RunPlan } from "./run-plan.ts";
import { scenarioPlace } from "./scenario-place.ts";
import { Traces } from "./traces.ts";
import { inOrderOfVerification, type Repeated, TRACES_AGREE, verify } from "./verify.ts";

/** So many runs wait for a second chance, or to be executed again, before that is done in the midst of a campaign. */
const SECOND_CHANCES_MAX = 1_000;
const REPEATED_MAX = 10_000;

/**
 * Executes the runs in worker processes. Resolves to the report and to the exit code that the command would have. The
 * caller closes the store.
 */
export async function runCampaign(options: CampaignOptions): Promise<{ report: CampaignReport; exitCode: number }> {
  return new Campaign(options).run();
}

/** `measurement` gets the code coverage of each run's first execution, not of traces and determinism checks. */
type Options = CampaignOptions & { readonly measurement?: Measurement | undefined };

export class Campaign {
  readonly #options: Options;
  readonly #plan: RunPlan;
  readonly #aggregate: Aggregate;
  readonly #records: Records;
  readonly #crew: Crew;
  readonly #finished: IndexSet = new IndexSet();
  /** How many runs of the plan were handed out or skipped, and the number of the next job. */
  #next = 0;
  #nextId = 0;
  #secondChances: (Task & { readonly reason: KillReason })[] = [];
  #toRepeat: Repeated[] = [];
  readonly #traces: Traces = new Traces();
  #stopReason: StopReason | null = null;
  /** An error that is neither the system's nor the scenario's. */
  #hasBug = false;
  #done = 0;
  /** After so many runs it is asked again whether they show anything new. */
  #nextLook: number;
  #failed = 0;

  constructor(options: Options) {
    const { runs, scenarios, failuresMax, timeLimitMs, runMsMax, residentMbMax, execPath } = options;
    this.#options = options;
    this.#plan = "corpusLength" in runs ? runs : listedRuns(runs);
    this.#nextLook = this.#plan.corpusLength + ESTIMATE_RUNS_MIN * scenarios.length;
    this.#aggregate = new Aggregate(scenarios.map(({ scenario }) => scenario.name));
    this.#records = new Records(
      options.store,
      scenarios.map(({ ref }) => ref.file),
      options.bug,
    );
    const mayStop = [failuresMax, timeLimitMs, options.newPerRunMin].some((limit) => limit !== undefined);
    this.#crew = new Crew({ mayStop, runMsMax, residentMbMax, execPath });
  }

  async run(): Promise<{ report: CampaignReport; exitCode: number }> {
    const { signal, timeLimitMs } = this.#options;
    const startMs = performance.now();
    const stop = (): void => this.#stop("interrupted");
    signal?.addEventListener("abort", stop);
    if (signal?.aborted === true) stop();
    const timer = timeLimitMs === undefined ? null : setTimeout(() => this.#stop("time"), timeLimitMs);
    try {
      await this.#takeFinished();
      while (this.#stopReason === null && this.#next < this.#plan.length) await this.#someRuns();
      await this.#secondChance();
      await this.#crew.run(1, this.#traces.tasks, (task, result) => this.#onTrace(task, result));
      await this.#repeat();
    } finally {
      if (timer !== null) clearTimeout(timer);
      signal?.removeEventListener("abort", stop);
    }
    return conclude({
      ...this.#options,
      plan: this.#plan,
      aggregate: this.#aggregate,
      stopReason: this.#stopReason,
      hasBug: this.#hasBug,
      wallMs: performance.now() - startMs,
      residentBytesPeak: this.#crew.residentBytesPeak,
    });
  }

  /** Results of an interrupted campaign count as if they came now. */
  async #takeFinished(): Promise<void> {
    for (const line of this.#options.finished ?? []) {
      const index = this.#plan.indexOf(line);
      if (index < 0 || !this.#finished.add(index))
        throw new UsageError(`${shownRun(line)}: ${index < 0 ? "not a run of this campaign" : "a second result"}.`);
      const isWanted = line.verdict === "failed" && this.#traces.wants(index, line);
      const input = isWanted ? this.#records.inputWithoutTrace(line) : null;
      if (input !== null) this.#traces.add(this.#task(index), input, line.digest);
      this.#count(index, line);
      if (this.#toRepeat.length >= REPEATED_MAX) await this.#repeat();
    }
    this.#stopAtFailures();
  }

  /** All that are left, or as many as can be looked after at once. */
  async #someRuns(): Promise<void> {
    const { elsewhere, workers, scenarios, timeLimitMs, measurement } = this.#options;
    const load = { runs: this.#plan.size - this.#done, scenarios: scenarios.length, runners: workers, timeLimitMs };
    const take = (task: Task, result: PoolResult): void => {
      // The machine may have been busy, or a neighbour greedy: such a run gets a second chance, alone.
      if (result.type === "killed") this.#secondChances.push({ ...task, reason: result.reason });
      else this.#onResult(task, result);
    };
    if (elsewhere === undefined)
      await this.#crew.runRounds({ workers, isLongLived: isLongLived(load), measurement }, this.#rounds(), take);
    else
      for (const tasks of this.#rounds())
        await elsewhere.run(tasks, {
          onResult: take,
          onDeadly: (task) =>
            this.#recordKilled(task, "killed: crash", "together with its worker, repeatedly, even when run alone"),
          onDiverged: (task, difference) => this.#diverged(task, difference),
        });
    if (this.#next >= this.#plan.length) return;
    await this.#secondChance();
    await this.#repeat();
  }

  /** A plan that no result guides is one round. */
  *#rounds(): Generator<Iterable<Task>> {
    const advance = (): void => this.#plan.schedule?.advance(this.#options.timeLimitMs !== undefined);
    for (advance(); this.#stopReason === null && this.#mayHandOut; advance()) yield this.#tasks();
  }

  get #mayHandOut(): boolean {
    return (
      this.#next < ((this.#plan.rounds ?? this.#plan.schedule)?.end() ?? this.#plan.length) &&
      this.#secondChances.length < SECOND_CHANCES_MAX &&
      this.#toRepeat.length < REPEATED_MAX
    );
  }

  *#tasks(): Generator<Task> {
    while (this.#mayHandOut) {
      const index = this.#plan.schedule?.next() ?? this.#next;
      this.#next++;
      if (!this.#plan.has(index) || this.#finished.has(index)) continue;
      const task = this.#task(index);
      if (!this.#leavesOut(task)) yield task;
    }
  }

  /** Leaves out a run of a broken scenario. A schedule waits for every result, so it gets that of an earlier run. */
  #leavesOut({ index, run, job }: Task): boolean {
    const broken = run.isCorpus || this.#plan.rounds ? null : this.#repeatedError(job.scenario);
    if (broken !== null) this.#plan.schedule?.learn(index, broken);
    return broken !== null;
  }

  /** A search for the violation of one property goes on after other failures. */
  #repeatedError({ name }: { readonly name: string }): RunLine | null {
    return this.#options.failuresOf === undefined ? this.#aggregate.repeatedError(name) : null;
  }

  #task(index: number): Task {
    const run = this.#plan.at(index);
    return { index, run, job: { id: this.#nextId++, ...campaignJobOf(run, this.#options, this.#plan) } };
  }

  #stop(reason: StopReason): void {
    this.#stopReason ??= reason;
    this.#options.elsewhere?.stop(reason);
    if (reason === "interrupted") {
      this.#stopReason = reason;
      this.#crew.close();
    } else this.#crew.dropWaiting();
  }

  #onResult(task: Task, result: Exclude<PoolResult, { type: "killed" }>): void {
    if (result.type !== "done") this.#onError(task, result);
    else this.#record(task, this.#records.lineOf(task, result), result.details, result.summary.properties);
  }

  /** Wrong input ends the campaign, as every run has it; a bug of ours is told, and the other runs go on. */
  #onError(task: Task, result: Extract<PoolResult, { type: "error" }>): void {
    if (["UsageError", "SettingError", "PlanError"].includes(result.name)) throw new UsageError(result.message);
    this.#hasBug = true;
    const where = `${task.job.scenario.name}, seed ${nameOf(task.run).seed}`;
    const reason = `a bug in Seedbed: ${where}: ${result.message}\n${result.stack}`;
    this.#record(task, this.#records.lineWithout(task, { name: "internal-error", reason }), null);
  }

  #record(task: Task, line: RunLine, details: FailureDetails | null, properties = line.properties): void {
    this.#records.write(task, line, details);
    this.#count(task.index, line);
    const total = this.#options.isEndless === true ? Number.POSITIVE_INFINITY : this.#plan.size;
    this.#options.onEvent?.({ type: "run", line, done: this.#done, total, properties });
    if (line.verdict !== "failed") return;
    if (details !== null) {
      const place = scenarioPlace(task.job.scenario);
      this.#options.onEvent?.({ type: "failure", line, details, ...(place === null ? {} : { place }) });
      if (this.#traces.wants(task.index, line)) this.#traces.add(task, details.result.input, line.digest);
    }
    if (this.#repeatedError(task.job.scenario) !== null) this.#crew.withdraw((each) => this.#leavesOut(each));
    this.#stopAtFailures();
  }

  #stopAtFailures(): void {
    const { failuresMax = Number.POSITIVE_INFINITY, scenarios } = this.#options;
    const areBroken = scenarios.every(({ scenario }) => this.#repeatedError(scenario) !== null);
    if (this.#failed >= failuresMax || (this.#failed > 0 && areBroken)) this.#stop("failures");
  }

  #count(index: number, line: RunLine): void {
    this.#done++;
    const { failuresOf } = this.#options;
    const violates = line.properties.some(({ name, verdict }) => name === failuresOf && verdict === "invalid");
    if (line.verdict === "failed" && (failuresOf === undefined || violates)) this.#failed++;
    this.#aggregate.add(line);
    this.#lookForNew();
    const isWanted = this.#options.isVerifyingAll === true || isSampled(line.scenario, line.seed);
    if (isWanted && line.digest !== null) this.#toRepeat.push({ ...this.#task(index), digest: line.digest });
    // Last: the plan may go on to its next round, and forget this run.
    (this.#plan.rounds ?? this.#plan.schedule)?.learn(index, line);
  }

  /** Now and then: to look at all that was seen takes longer the more that is. */
  #lookForNew(): void {
    const { newPerRunMin = 0 } = this.#options;
    if (newPerRunMin === 0 || this.#done < this.#nextLook) return;
    this.#nextLook = Math.ceil(this.#done * 1.02);
    if (this.#aggregate.newPerRun() < newPerRunMin) this.#stop("novelty");
  }

  async #secondChance(): Promise<void> {
    const tasks = this.#secondChances;
    this.#secondChances = [];
    // After the time limit one is enough: each may take as long as a run can.
    const isLate = this.#stopReason === "time";
    for (const task of isLate ? tasks.splice(1) : [])
      this.#recordKilled(task, task.reason, "with no time to try again");
    await this.#crew.runRounds({ workers: 1, measurement: this.#options.measurement }, [tasks], (task, result) => {
      if (result.type === "killed") this.#recordKilled(task, result.reason, "twice, the second time alone");
      else this.#onResult(task, result);
    });
  }

  #recordKilled(task: Task, reason: KillReason, how: string): void {
    const line = this.#records.lineWithout(task, { name: "bounded", reason: `${reason}, ${how}` });
    this.#record(task, { ...line, reason }, null);
  }

  #onTrace(task: Repeated, result: PoolResult): void {
    if (result.type !== "done" || result.details === null) return;
    this.#records.writeTrace(task, result.details);
    if (result.summary.digest !== task.digest) this.#diverged(task, null);
  }

  /** Executes what was chosen for it once more. */
  async #repeat(): Promise<void> {
    const tasks = inOrderOfVerification(this.#toRepeat);
    this.#toRepeat = [];
    await verify(tasks, {
      crew: this.#crew,
      workers: this.#options.workers,
      onChecked: () => this.#aggregate.determinism.checked++,
      onError: () => {
        this.#hasBug = true;
      },
      onSharedState: (message) => this.#options.onEvent?.({ type: "notice", message }),
      onDiverged: (task, difference) => this.#diverged(task, difference),
    });
  }

  #diverged({ job, run }: Task, difference: string | null): void {
    this.#aggregate.determinism.differed++;
    this.#options.onEvent?.({
      type: "divergence",
      scenario: job.scenario.name,
      seed: nameOf(run).seed,
      difference: difference ?? TRACES_AGREE,
    });
  }
}
