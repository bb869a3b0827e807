/**
 * Executes the runs of a campaign on worker processes, and records each result as it arrives.
 *
 * Results depend neither on the order of the runs (runs/run-order.ts) nor on the number of workers. A run that passed
 * leaves only a result line and its contribution to the totals.
 */
import { setImmediate } from "node:timers/promises";
import { isSampled } from "../run/execute.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { assertInvariant } from "../sim/invariant.ts";
import { Aggregate } from "./summary/aggregate.ts";
import type { StopReason } from "./summary/campaign-report.ts";
import type { ConductedOptions } from "./campaign-options.ts";
import { ENTRY_PROPERTY } from "./corpus/report.ts";
import { CorpusSearch, isSearchable } from "./corpus/search.ts";
import { Executor, type Task } from "./workers/executor.ts";
import { ToleratedRuns } from "./corpus/tolerated-runs.ts";
import { IndexSet } from "./store/index-set.ts";
import { campaignJobOf } from "./workers/job.ts";
import { isKnown } from "./failures/kinds.ts";
import { ESTIMATE_RUNS_MIN } from "./summary/novelty.ts";
import type { Killed, PoolResult } from "./workers/pool.ts";
import type { FailureDetails } from "./workers/protocol.ts";
import { Repeats } from "./repeats.ts";
import { Records } from "./store/records.ts";
import { type RunLine, shownRun } from "./store/run-line.ts";
import { RunOrder } from "./runs/run-order.ts";
import { isFromCorpus, listedRuns, nameOf, type PlannedRun, type RunPlan, seedRun } from "./runs/run-plan.ts";
import { scenarioPlace } from "./scenario-place.ts";
import { TimeLimit } from "./runs/time-limit.ts";
import { sharedStateOf } from "./verify.ts";
import { KilledRuns } from "./workers/killed-runs.ts";
import type { Conclusion } from "./summary/conclude.ts";
import { seedRunners } from "./workers/seed-runners.ts";
import { noveltyLimit } from "./runs/novelty-limit.ts";

const DEADLY = "together with its worker, repeatedly, even when run alone";

export class Campaign {
  readonly #options: ConductedOptions;
  readonly #plan: RunPlan;
  readonly aggregate: Aggregate;
  readonly #records: Records;
  readonly #executor: Executor;
  readonly #finished: IndexSet = new IndexSet();
  readonly #counted: IndexSet = new IndexSet();
  #nextId = 0;
  readonly #killed: KilledRuns;
  readonly #repeats: Repeats;
  readonly #tolerated: ToleratedRuns;
  #search!: CorpusSearch;
  #timeLimit!: TimeLimit;
  #stopReason: StopReason | null = null;
  /** True once a run has ended with an internal error of Seedbed, rather than of the system or the scenario. */
  #hasBug = false;
  #done = 0;
  readonly #isBelowNoveltyLimit: (done: number) => boolean;
  #failed = 0;

  constructor(options: ConductedOptions, executor: Executor = new Executor(options)) {
    const { runs, scenarios, newPerRunMin = 0 } = options;
    this.#options = options;
    this.#plan = "corpusLength" in runs ? runs : listedRuns(runs.map((run) => ("origin" in run ? run : seedRun(run))));
    this.aggregate = options.aggregate ?? new Aggregate(scenarios.map(({ scenario }) => scenario.name));
    const firstLook = this.#plan.corpusLength + ESTIMATE_RUNS_MIN * scenarios.length;
    this.#isBelowNoveltyLimit = noveltyLimit(this.aggregate, { newPerRunMin, firstLook });
    const files = scenarios.map(({ ref }) => ref.file);
    this.#records = new Records(options.store, files, options.bug);
    this.#executor = executor;
    this.#repeats = new Repeats(options, this.#executor, this.aggregate.determinism);
    const refusal = (): string | null => this.#refusalToRepeat();
    this.#killed = new KilledRuns({ ...options, executor: this.#executor, refusal, onResult: this.#onResult });
    this.#tolerated = new ToleratedRuns(options, this.#executor, this.#records, () => this.#search.known);
  }

  async execute(): Promise<Conclusion> {
    const { signal, timeLimitMs } = this.#options;
    const startMs = performance.now();
    const stop = (): void => this.#stop("interrupted");
    signal?.addEventListener("abort", stop);
    if (signal?.aborted === true) stop();
    const cutSearch = (): unknown => this.#search && this.#executor.withdraw(this.#search.cut());
    this.#timeLimit = new TimeLimit(timeLimitMs, cutSearch, () => this.#stop("time"));
    try {
      await this.#takeFinished();
      this.#search = this.#corpusSearch();
      const order = this.#order();
      while (this.#stopReason === null && !order.isOver) {
        await this.#someRuns(order.rounds());
        await this.#killed.repeatAll();
        for (const { task, line, details, properties } of await this.#tolerated.release(() => this.#stopReason))
          this.#record(task, line, details, properties);
        if (!order.isOver) await this.#repeats.verify();
        // Let timers and signal handlers run, even if this turn had no run to wait for.
        await setImmediate();
      }
      await this.#repeats.writeTraces(this.#records, this.#stopReason === "time");
      await this.#repeats.verify();
    } finally {
      this.#timeLimit.close();
      signal?.removeEventListener("abort", stop);
    }
    return {
      ...this.#options,
      plan: this.#plan,
      aggregate: this.aggregate,
      stopReason: this.#stopReason,
      setAside: [...this.#killed.waiting],
      hasBug: this.#hasBug || this.#repeats.hasBug,
      wallMs: performance.now() - startMs,
      residentBytesPeak: this.#executor.residentBytesPeak,
    };
  }

  /**
   * Creates the search that runs the corpus entries. It marks them as finished, so that the normal run order skips
   * them, and records a result for each entry that cannot run.
   */
  #corpusSearch(): CorpusSearch {
    const { corpus, corpusRunsMax, workers, scenarios } = this.#options;
    const entries = corpus.filter(isSearchable).flatMap((run) => {
      const place = this.#plan.indexOf(nameOf(run));
      const index = place >= 0 && this.#finished.add(place) ? place : -1;
      if (run.refusal === undefined) return { index, run };
      if (index >= 0) this.#refuse(this.#task(index, run), run.refusal);
      return [];
    });
    return new CorpusSearch(entries, {
      neighboursMax: corpusRunsMax,
      seeds: (this.#plan.length - corpus.length) / scenarios.length,
      workers,
      taskOf: (index, run) => this.#task(index, run),
      onEntry: (task, result) => this.#take(task, result),
      onNotice: (message) => this.#options.onEvent?.({ type: "notice", message }),
      stopReason: () => this.#stopReason,
    });
  }

  /** Counts the stored results of an interrupted campaign as if they had just arrived. */
  async #takeFinished(): Promise<void> {
    for (const line of this.#options.finished ?? []) {
      // Runs made for a cost comparison are not in the run plan (see costs/baseline-runs.ts).
      if (line.origin === "baseline") {
        this.aggregate.add(line);
        continue;
      }
      const index = this.#plan.indexOf(line);
      if (index < 0 || !this.#finished.add(index))
        throw new UsageError(`${shownRun(line)}: ${index < 0 ? "not a run of this campaign" : "a second result"}.`);
      const isWanted = line.verdict === "failed" && this.#repeats.traces.wants(this.#task(index), line);
      const input = isWanted && !isKnown(line) ? this.#records.inputWithoutTrace(line) : null;
      if (input !== null) this.#repeats.traces.add(this.#task(index), input, line);
      this.#count(index, line);
      if (this.#repeats.isFull) await this.#repeats.verify();
    }
    this.#stopIfEnough();
  }

  /** Executes rounds of runs until the plan ends, or until too many runs are waiting to be executed again. */
  async #someRuns(rounds: Iterable<Iterable<Task>>): Promise<void> {
    const { elsewhere } = this.#options;
    const runners = seedRunners(this.#options, { planned: this.#plan.size, done: this.#done });
    const take = this.#onResult;
    if (elsewhere === undefined) await this.#executor.runRounds(runners, rounds, take);
    else
      for (const tasks of rounds)
        await elsewhere.run(tasks, {
          onResult: take,
          onDeadly: (task) =>
            this.#search.release(task) && this.#onKilled(task, { reason: "killed: crash", how: DEADLY }),
          onDiverged: (task, difference) => this.#repeats.diverged(task, difference),
        });
  }

  #order(): RunOrder {
    return new RunOrder({
      plan: this.#plan,
      search: this.#search,
      timeLimit: this.#timeLimit,
      isStopped: () => this.#stopReason !== null,
      isBacklogged: () => this.#killed.isDue || this.#repeats.isFull || this.#tolerated.isFull,
      withoutFault: () => (this.#killed.waiting.size + this.#tolerated.length > 0 ? [] : this.aggregate.withoutFault()),
      hasEffect: (scenario, kind) => this.aggregate.hasEffect(scenario, kind),
      isAbandoned: (scenario) => this.#isAbandoned(scenario),
      hasResult: (index) => this.#finished.has(index),
      taskAt: (index) => {
        const task = this.#task(index);
        return this.#leavesOut(task) ? null : task;
      },
    });
  }

  /** Returns true if the run is to be skipped because its scenario is abandoned. */
  #leavesOut({ run, job }: Task): boolean {
    return !isFromCorpus(run) && !this.#plan.rounds && this.#isAbandoned(job.scenario.name);
  }

  /**
   * Returns true if the scenario keeps ending with the same error, so that it gets no further seeds. Always false with
   * `failuresOf`, because a search for one property's violation continues after other failures.
   */
  #isAbandoned(scenario: string): boolean {
    return this.#options.failuresOf === undefined && this.aggregate.repeatedError(scenario) !== null;
  }

  #task(index: number, run: PlannedRun = this.#plan.at(index)): Task {
    return { index, run, job: { id: this.#nextId++, ...campaignJobOf(run, this.#options, this.#plan) } };
  }

  #stop(reason: StopReason): void {
    if (this.#stopReason === null || reason === "interrupted") this.#stopReason = reason;
    this.#options.elsewhere?.stop(reason);
    if (reason === "interrupted") this.#executor.close();
    // A limit ends only the search. The runs that it has counted still get their determinism check.
    else if (!this.#repeats.isVerifying) this.#executor.dropWaiting();
  }

  readonly #onResult = (task: Task, result: PoolResult): void => {
    // A killed run is first repeated alone, and the corpus search gets only the final result. A Redis queue cannot
    // pause within a round, so there the search gets the kill at once, and its entry is repeated later.
    const isOpen = result.type === "killed" && result.how === undefined && this.#options.elsewhere === undefined;
    if (isOpen || !this.#search.take(task, result)) this.#take(task, result);
    else this.#options.onEvent?.({ type: "search", ...this.#progress, ...this.#search.progress() });
  };

  #take(task: Task, result: PoolResult): void {
    if (task.run.refusal !== undefined) this.#refuse(task, task.run.refusal);
    else if (result.type === "killed") this.#onKilled(task, result);
    else if (result.type === "error") this.#onError(task, result);
    else if (!this.#tolerated.holds(task, result))
      this.#record(task, this.#records.lineOf(task, result), result.details, result.summary.properties);
  }

  #onKilled(task: Task, killed: Killed): void {
    if (killed.how === undefined) this.#killed.add({ ...task, killed });
    else this.#record(task, this.#records.lineOfKilled(task, killed, killed.how), null);
  }

  #refuse(task: Task, reason: string): void {
    this.#record(task, this.#records.lineWithout(task, { name: ENTRY_PROPERTY, reason }), null);
  }

  /**
   * Handles a run that threw. Invalid input ends the campaign, since it affects every run, unless it is that of a
   * corpus entry. Any other error is recorded as a bug in Seedbed, and the other runs continue.
   */
  #onError(task: Task, result: Extract<PoolResult, { type: "error" }>): void {
    if (["UsageError", "SettingError", "PlanError"].includes(result.name)) {
      if (task.run.kept === undefined) throw new UsageError(result.message);
      this.#refuse(task, result.message);
      return;
    }
    this.#hasBug = true;
    this.#record(task, this.#records.lineOfBug(task, result), null);
  }

  #record(task: Task, given: RunLine, details: FailureDetails | null, properties = given.properties): void {
    const marked = this.#search?.known.mark(task.run, given) ?? given;
    const line = this.#records.write(task, marked, details, this.aggregate.kinds.wants(marked));
    this.#count(task.index, line);
    const stopping = this.#hasEnough && { isStopping: true as const };
    this.#options.onEvent?.({ type: "run", line, ...this.#progress, properties, ...stopping });
    if (this.#isAbandoned(task.job.scenario.name)) this.#executor.withdraw((each) => this.#leavesOut(each));
    if (line.verdict === "failed" && !isKnown(line) && details !== null) {
      const place = scenarioPlace(task.job.scenario);
      this.#options.onEvent?.({ type: "failure", line, details, ...(place === null ? {} : { place }) });
      if (this.#repeats.traces.wants(task, line)) this.#repeats.traces.add(task, details.result.input, line);
    }
    this.#stopIfEnough();
  }

  get #progress(): { readonly done: number; readonly total: number } {
    // Seeds added after the planned runs can take the number of finished runs above the plan's size.
    const total = this.#options.isEndless === true ? Number.POSITIVE_INFINITY : Math.max(this.#plan.size, this.#done);
    return { done: this.#done, total };
  }

  #stopIfEnough(): void {
    if (this.#hasEnough) this.#stop("failures");
  }

  /** True if the campaign has reached its limit of failures, or has abandoned all its scenarios. */
  get #hasEnough(): boolean {
    const { failuresMax = Number.POSITIVE_INFINITY, scenarios } = this.#options;
    const areAbandoned = scenarios.length > 0 && scenarios.every(({ scenario }) => this.#isAbandoned(scenario.name));
    return this.#failed >= failuresMax || areAbandoned;
  }

  #count(index: number, line: RunLine): void {
    assertInvariant(this.#counted.add(index), "a run has one result");
    this.#done++;
    const { failuresOf } = this.#options;
    const violates = line.properties.some(({ name, verdict }) => name === failuresOf && verdict === "invalid");
    const hasFailed = line.verdict === "failed" && !isKnown(line);
    if (hasFailed && (failuresOf === undefined || violates)) this.#failed++;
    if (hasFailed) this.#timeLimit.reserve(this.#options.reserveMs ?? 0);
    this.aggregate.add(line);
    this.#tolerated.count(line);
    this.#repeats.noteOnce(sharedStateOf(line));
    this.#stopAtNoveltyLimit();
    const isWanted = this.#options.isVerifyingAll === true || isSampled(line.scenario, line.seed);
    // The determinism check repeats the planned input. So skip a result that comes from another input: a corpus entry's
    // second run or variation, or a seed's repetition without faults.
    if (isWanted && line.digest !== null && line.entry?.shows === undefined && line.withoutFaults !== "failed")
      this.#repeats.add({ ...this.#task(index), digest: line.digest, programs: line.programs });
    // Notify the plan last, because it may then advance to its next round and forget this run.
    if (index < this.#plan.length) (this.#plan.rounds ?? this.#plan.schedule)?.learn(index, line);
  }

  #stopAtNoveltyLimit(): void {
    // Do not stop while corpus entries still lack a result. `#search` is not set yet while the results of an
    // interrupted campaign are read.
    if (this.#search?.mayWait ?? this.aggregate.corpusLines.length < this.#plan.corpusLength) return;
    if (this.#isBelowNoveltyLimit(this.#done)) this.#stop("novelty");
  }

  /**
   * Returns the reason not to repeat a killed run, which may take minutes, or null if it may be repeated. After an
   * interruption, the run is left for `--resume`.
   */
  #refusalToRepeat(): string | null {
    if (this.#stopReason === "failures") return "and not tried again because the campaign had stopped";
    return this.#timeLimit.isOver ? "with no time to try again" : null;
  }
}
