/**
 * Selects the failed runs that are executed again to record their traces: the first in plan order, whichever finish
 * first. With `limits.hasBriefFollowUp`, and in `--watch`, only the example of each kind of failure is traced.
 */
import type { RunInput } from "../../run/result.ts";
import type { Task } from "../workers/executor.ts";
import type { RunLine } from "../store/run-line.ts";
import { FailureKinds } from "./kinds.ts";
import type { Repeated } from "../verify.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";

/** Maximum number of traces per campaign. Each trace costs a second execution and some megabytes. */
export const TRACES_MAX = 20;

export class Traces {
  readonly #isAlwaysBrief: boolean;
  readonly #kinds: FailureKinds = new FailureKinds();
  #wanted: { readonly task: Repeated; readonly line: RunLine }[] = [];

  constructor(isAlwaysBrief: boolean = false) {
    this.#isAlwaysBrief = isAlwaysBrief;
  }

  get tasks(): Repeated[] {
    return this.#wanted.map(({ task }) => task);
  }

  wants(task: Task, line: RunLine): boolean {
    // Do not trace a run of service episodes that has findings. They are more useful than a trace of hundreds of
    // episodes.
    if (line.episodes !== undefined && line.episodes.findings.length > 0) return false;
    if (this.#isBrief(task)) return this.#kinds.wants(line);
    return this.#wanted.length < TRACES_MAX || task.index < this.#wanted.at(-1)!.task.index;
  }

  add(task: Task, input: RunInput, line: RunLine): void {
    const { digest, programs, properties } = line;
    const isUncaught = properties.some(({ name }) => name === "no-uncaught-error");
    // Setting `untilUs` skips the overtime after a missed deadline, which affects neither the trace nor the digest.
    const how = isUncaught ? {} : { untilUs: Number.MAX_SAFE_INTEGER };
    const job = {
      ...task.job,
      input,
      isTracing: true,
      isTracingContents: true,
      ...how,
      ...knownLoopOf({ properties }),
    };
    if (this.#isBrief(task)) this.#kinds.add(line);
    const examples = new Set(this.#kinds.list().map(({ first }) => first));
    this.#wanted = [...this.#wanted, { task: { ...task, job, digest, programs }, line }]
      .filter((each) => !this.#isBrief(each.task) || examples.has(each.line))
      .sort((x, y) => x.task.index - y.task.index)
      .slice(0, TRACES_MAX);
  }

  #isBrief({ run }: Task): boolean {
    return this.#isAlwaysBrief || run.entry.scenario.limits?.hasBriefFollowUp === true;
  }
}
