/** The runs that a campaign executes again: failures for their traces, and a sample to check determinism. */
import { originIn, ORIGINS } from "../runtime/engine/event-hooks.ts";
import type { CampaignOptions, ConductedOptions } from "./campaign-options.ts";
import type { Executor, Task } from "./workers/executor.ts";
import type { Records } from "./store/records.ts";
import { shownRun } from "./store/run-line.ts";
import { nameOf } from "./runs/run-plan.ts";
import { Traces } from "./failures/traces.ts";
import { inOrderOfVerification, type Programs, type Repeated, TRACES_AGREE, verify } from "./verify.ts";
import { savedFiles } from "./workers/pinned-files.ts";
import { referenceTo } from "./runs/run-name.ts";

/** Second executions come at the end of a campaign, or as soon as this many are waiting. */
const WAITING_MAX = 10_000;

export class Repeats {
  readonly traces: Traces;
  /** Seedbed itself failed in a second execution. */
  hasBug = false;
  readonly #options: Pick<CampaignOptions, "workers" | "onEvent">;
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
    this.#waiting.push(task);
  }

  /** Checks the runs that were added since the last call. */
  async verify(): Promise<void> {
    const tasks = inOrderOfVerification(this.#waiting);
    this.#waiting = [];
    await verify(tasks, {
      executor: this.#executor,
      workers: this.#options.workers,
      onChecked: () => this.#determinism.checked++,
      onError: () => {
        this.hasBug = true;
      },
      onSharedState: (message) => this.noteOnce([message]),
      onDiverged: (task, difference, second) => {
        if (!this.diverged(task, difference, second)) this.#determinism.checked--;
      },
    });
  }

  /** `isLate`: the time limit has passed, and each trace takes as long as a run. */
  writeTraces(records: Records, isLate: boolean): Promise<void> {
    const origins = new Set<string>();
    const hasOrigin = (lines: readonly string[]): boolean => lines.includes(ORIGINS.rejection);
    const tasks = this.traces.tasks.slice(0, isLate ? 1 : undefined);
    return this.#executor.runRounds<Repeated>({ workers: 1, sentMax: 1, use: "repeats" }, [tasks], (task, result) => {
      if (result.type !== "done" || result.details === null) return;
      records.writeTrace(task, result.details);
      if (result.summary.digest !== task.digest) this.diverged(task, null, result.summary);
      // The failure was printed after its first execution, which could not know where a promise was created.
      const lines = result.summary.properties.map(({ reason }) => reason.split("\n")).find(hasOrigin);
      const origin = lines && [lines[1], ...originIn(lines)].join("\n  ");
      if (origin === undefined || origins.has(origin)) return;
      origins.add(origin);
      this.#options.onEvent?.({ type: "notice", message: `${shownRun(nameOf(task.run))}: ${origin}` });
    });
  }

  /** Reports each message once, such as what a guest has changed for all hosts. */
  noteOnce(messages: readonly string[]): void {
    for (const message of messages) {
      if (!this.#noted.has(message)) this.#options.onEvent?.({ type: "notice", message });
      this.#noted.add(message);
    }
  }

  /**
   * Reports two digests of one run as nondeterminism. Returns false if other code explains them: the files of guests are
   * not pinned, and any file may be saved while a worker starts.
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
      ...referenceTo({ ...run, ...nameOf(run) }),
      difference: difference ?? TRACES_AGREE,
    });
    return true;
  }
}
