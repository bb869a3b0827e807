/** Runs a mutation test: first the campaign without mutants (the baseline), then each mutant, and then the reports. */
import { setMaxListeners } from "node:events";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { writeOverlay } from "../../runtime/loader/overlay.mjs";
import { plannedJobOf } from "../workers/job.ts";
import { Baseline, type BaselineEntry, demandSameRuns, extendBaseline, runsBeyond, runUnmutated } from "./baseline.ts";
import { type TrialContext, inParallel } from "./context.ts";
import type { Mutant } from "./mutant.ts";
import { demandUnedited, listed, type Prepared } from "./prepare.ts";
import type { Outcome } from "./protocol.ts";
import { type MutationReport, reportOf } from "./report.ts";
import { standardReportOf } from "./standard-report.ts";
import type { MutationStore } from "./store.ts";
import { Subject } from "./subject.ts";
import { type Trial, tryMutant, type Unmutated } from "./trial.ts";

export type MutationEvent =
  | { readonly type: "baseline"; readonly runs: number; readonly cpuMs: number; readonly isDone: boolean }
  | { readonly type: "trying"; readonly mutant: Mutant; readonly done: number }
  | { readonly type: "tried"; readonly mutant: Mutant; readonly trial: Trial; readonly done: number }
  | { readonly type: "notice"; readonly message: string };

export type Conduct = {
  readonly store: MutationStore;
  readonly workers: number;
  /** Aborting this signal stops the mutation test. The report then has the mutants that were finished. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: MutationEvent) => void;
};

export const REPORT_FILE = "report.json";
export const STANDARD_REPORT_FILE = "mutation-report.json";

/**
 * Runs a mutation test, skipping the work that the store already records. Throws UsageError, or BaselineError if a run
 * fails without mutants.
 */
export async function conductMutation(prepared: Prepared, conduct: Conduct): Promise<MutationReport> {
  const test = new MutationTest(prepared, conduct);
  try {
    await test.run();
  } catch (error) {
    if (!conduct.signal.aborted || error !== test.stopReason) throw error;
  }
  const report = test.report();
  conduct.store.write(REPORT_FILE, report);
  conduct.store.write(STANDARD_REPORT_FILE, standardReportOf(report, prepared.texts));
  return report;
}

class MutationTest {
  readonly #prepared: Prepared;
  readonly #conduct: Conduct;
  readonly #context: TrialContext;
  readonly #baseline: Baseline;
  readonly #trials: Map<string, Trial> = new Map();
  readonly #stop: AbortController = new AbortController();
  #unloaded: readonly string[] = [];

  constructor(prepared: Prepared, conduct: Conduct) {
    this.#prepared = prepared;
    this.#conduct = conduct;
    const { choice, runs, scenarios, mutants, texts } = prepared;
    const { signal } = this.#stop;
    setMaxListeners(0, signal);
    const shared = { overlay: conduct.store.scratch, mutants: mutants.length, files: texts.size, signal };
    const noticed = new Set<string>();
    this.#context = {
      runs,
      budgetMs: choice.budgetMs,
      jobAt: (index) => plannedJobOf(runs.at(index), { validation: choice.validate }, false),
      subject: (active) => new Subject({ ...shared, active }),
      notice: (message) => {
        if (!noticed.has(message)) conduct.onEvent({ type: "notice", message });
        noticed.add(message);
      },
    };
    this.#baseline = new Baseline(
      scenarios.map(({ ref }) => ref.name),
      mutants.length,
    );
    for (const progress of conduct.store.read()) {
      if ("baseline" in progress) this.#baseline.add(progress.baseline);
      else this.#trials.set(progress.mutant, progress.trial);
    }
  }

  get stopReason(): unknown {
    return this.#stop.signal.reason;
  }

  async run(): Promise<void> {
    const { signal, store } = this.#conduct;
    if (signal.aborted) this.#stop.abort();
    signal.addEventListener("abort", () => this.#stop.abort());
    const texts = [...this.#prepared.instrumented].map(([file, text]) => [path.resolve(file), text] as const);
    writeOverlay(store.scratch, new Map(texts));
    const unmutated = this.#context.subject(null);
    try {
      await this.#runBaseline(unmutated);
      this.#findUnloaded();
      await this.#tryMutants(this.#oneAtATime(unmutated));
    } finally {
      unmutated.close();
    }
  }

  report(): MutationReport {
    return reportOf(this.#prepared, { baseline: this.#baseline, trials: this.#trials, unloaded: this.#unloaded });
  }

  async #runBaseline(first: Subject): Promise<void> {
    const { store, workers, onEvent } = this.#conduct;
    const context = this.#context;
    const baseline = this.#baseline;
    const tell = (isDone: boolean): void =>
      onEvent({ type: "baseline", runs: baseline.runs.size, cpuMs: baseline.cpuMs, isDone });
    const onEntry = (entry: BaselineEntry): void => {
      store.append({ baseline: entry });
      tell(false);
    };
    const pending = runsBeyond(context, baseline);
    // Use a single process first, since it builds what all processes share. That work must not count against a mutant's
    // budget, even in a resumed test.
    if (baseline.runs.size === 0) await extendBaseline(context, baseline, { subject: first, pending, onEntry }, 1);
    else if (this.#trials.size < this.#prepared.mutants.length) await demandSameRuns(context, baseline, first);
    const idle = [first];
    const work = async (): Promise<void> => {
      const subject = idle.pop() ?? context.subject(null);
      try {
        await extendBaseline(context, baseline, { subject, pending, onEntry });
      } finally {
        if (subject !== first) subject.close();
      }
    };
    await inParallel(workers, work, () => this.#stop.abort());
    baseline.demandPassing();
    tell(true);
  }

  #findUnloaded(): void {
    const files = [...this.#prepared.texts.keys()];
    this.#unloaded = files.filter((_file, number) => !this.#baseline.loaded.has(number));
    if (this.#unloaded.length === files.length)
      throw new UsageError(
        `No scenario loads ${listed(files)}. --files must name files that the scenarios import or run as guests; if they use a build, name its output.`,
      );
    if (this.#unloaded.length > 0)
      this.#context.notice(`no scenario loads ${listed(this.#unloaded)}: mutants there count as never reached`);
  }

  /** Returns a function that executes runs without a mutant, one at a time in one process, and caches each outcome. */
  #oneAtATime(subject: Subject): Unmutated {
    const outcomes = new Map<number, Promise<Outcome>>();
    let last: Promise<unknown> = Promise.resolve();
    return (index) => {
      const outcome = outcomes.get(index) ?? last.then(() => runUnmutated(this.#context, subject, index));
      if (!outcomes.has(index)) last = outcome;
      outcomes.set(index, outcome);
      return outcome;
    };
  }

  async #tryMutants(unmutated: Unmutated): Promise<void> {
    const { store, workers, onEvent } = this.#conduct;
    const waiting = [...this.#prepared.mutants.entries()].filter(([, { id }]) => !this.#trials.has(id));
    const work = async (): Promise<void> => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
        const [number, mutant] = next;
        this.#stop.signal.throwIfAborted();
        onEvent({ type: "trying", mutant, done: this.#trials.size });
        const trial = await tryMutant(this.#context, this.#baseline, number, unmutated);
        demandUnedited(this.#prepared);
        store.append({ mutant: mutant.id, trial });
        this.#trials.set(mutant.id, trial);
        onEvent({ type: "tried", mutant, trial, done: this.#trials.size });
      }
    };
    await inParallel(workers, work, () => this.#stop.abort());
  }
}
