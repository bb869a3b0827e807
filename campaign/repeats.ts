/**
 * Executes some runs of a campaign a second time: failed runs to record their traces, and a sample to check
 * determinism.
 */
import { originIn, ORIGINS } from "../runtime/engine/event-hooks.ts";
import type { ConductedOptions } from "./campaign-options.ts";
import type { Executor, Task } from "./workers/executor.ts";
import type { Records } from "./store/records.ts";
import { shownRun } from "./store/run-line.ts";
import { isFromCorpus, nameOf } from "./runs/run-plan.ts";
import { Traces } from "./failures/traces.ts";
import { inOrderOfVerification, type Programs, type Repeated, TRACES_AGREE, verify } from "./verify.ts";
import { savedFiles } from "./workers/pinned-files.ts";
import { referenceTo } from "./runs/run-name.ts";

/**
 * Determinism checks normally run at the end of a campaign, but start early once this many runs are waiting for them.
 */
const WAITING_MAX = 10_000;
const PROBES_DIFFER =
  "--changed adds calls to the text of changed functions. If your program reads that text, run it without the flag.";

export class Repeats {
  readonly traces: Traces;
  /** True if a repeated run ended with an internal error of Seedbed. */
  hasBug = false;
  /** True while `verify` is in progress. */
  isVerifying = false;
  readonly #options: Pick<ConductedOptions, "workers" | "onEvent" | "isVerifyingAll" | "change">;
  readonly #executor: Executor;
  readonly #determinism: { checked: number; differed: number };
  readonly #noted: Set<string> = new Set();
  #waiting: Repeated[] = [];

  constructor(options: ConductedOptions, executor: Executor, determinism: { checked: number; differed: number }) {
    this.traces = new Traces(options.isWatched);
    this.#options = options;
    this.#executor = executor;
    this.#determinism = determinism;
  }

  get isFull(): boolean {
    return this.#waiting.length >= WAITING_MAX;
  }

  add(task: Repeated): void {
    this.#waiting.push({ ...task, job: { ...task.job, learnsAgain: this.#options.isVerifyingAll === true } });
  }

  /** Executes the runs added since the previous call again, and compares their digests. */
  async verify(): Promise<void> {
    const tasks = inOrderOfVerification(this.#waiting);
    this.#waiting = [];
    this.isVerifying = true;
    await verify(tasks, {
      executor: this.#executor,
      workers: this.#options.workers,
      change: this.#options.change,
      onChecked: () => this.#determinism.checked++,
      onError: () => {
        this.hasBug = true;
      },
      onSharedState: (message) => this.noteOnce([message]),
      onDiverged: (task, difference, second) => {
        if (!this.diverged(task, difference, second)) this.#determinism.checked--;
      },
    });
    this.isVerifying = false;
  }

  /**
   * Repeats the selected failed runs to write their traces. If the time limit has passed (`isLate`), only one is
   * repeated, because each trace takes as long as a run.
   */
  writeTraces(records: Records, isLate: boolean): Promise<void> {
    const origins = new Set<string>();
    const hasOrigin = (lines: readonly string[]): boolean => lines.includes(ORIGINS.rejection);
    const tasks = this.traces.tasks.slice(0, isLate ? 1 : undefined);
    return this.#executor.runRounds<Repeated>({ workers: 1, sentMax: 1, use: "repeats" }, [tasks], (task, result) => {
      if (result.type !== "done" || result.details === null) return;
      records.writeTrace(task, result.details);
      const hasDiverged = result.summary.digest !== task.digest && this.diverged(task, null, result.summary);
      if (hasDiverged && this.#options.change?.overlay !== undefined) this.noteOnce([PROBES_DIFFER]);
      // Report where an unhandled rejection's promise was created. Only a traced run records that, and the failure has
      // already been printed.
      const lines = result.summary.properties.map(({ reason }) => reason.split("\n")).find(hasOrigin);
      const origin = lines && [lines[1], ...originIn(lines)].join("\n  ");
      if (origin === undefined || origins.has(origin)) return;
      origins.add(origin);
      this.#options.onEvent?.({ type: "notice", message: `${shownRun(nameOf(task.run))}: ${origin}` });
    });
  }

  /** Emits each message as a notice, unless it was emitted before. */
  noteOnce(messages: readonly string[]): void {
    for (const message of messages) {
      if (!this.#noted.has(message)) this.#options.onEvent?.({ type: "notice", message });
      this.#noted.add(message);
    }
  }

  /**
   * Reports that two executions of a run had different digests, and returns true. Returns false instead if a change of
   * code explains the difference: the files of guests are not pinned, and any file may be saved while a worker starts.
   */
  diverged({ job, run, programs = {} }: Task & Programs, difference: string | null, second?: Programs): boolean {
    const guests = Object.keys(programs).filter(
      (name) => (second?.programs?.[name] ?? programs[name]) !== programs[name],
    );
    const changed = difference === null ? [...new Set([...savedFiles(), ...guests])].join(", ") : "";
    if (changed !== "") {
      this.noteOnce([`${changed} changed during the campaign, so repeated runs could not be compared.`]);
      return false;
    }
    this.#determinism.differed++;
    this.#options.onEvent?.({
      type: "divergence",
      scenario: job.scenario.name,
      ...referenceTo({ ...nameOf(run), isCorpus: isFromCorpus(run) }),
      difference: difference ?? TRACES_AGREE,
    });
    return true;
  }
}
