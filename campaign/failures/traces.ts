/**
 * The failures of a campaign that are executed again for their traces: the first of the plan, in whatever order they
 * end. With `limits.hasBriefFollowUp`, only the example of each kind counts.
 */
import type { RunInput } from "../../run/result.ts";
import type { Task } from "../workers/crew.ts";
import type { RunLine } from "../store/run-line.ts";
import { FailureKinds } from "./kinds.ts";
import type { Repeated } from "../verify.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";

/** Each trace costs a second execution and some megabytes. */
export const TRACES_MAX = 20;

export class Traces {
  tasks: Repeated[] = [];
  readonly #examples: FailureKinds = new FailureKinds();
  readonly #lines: WeakMap<Repeated, RunLine> = new WeakMap();

  wants({ index, run }: Task, line: RunLine): boolean {
    // Findings say more than the trace of hundreds of episodes.
    if (line.episodes !== undefined && line.episodes.findings.length > 0) return false;
    if (run.entry.scenario.limits?.hasBriefFollowUp === true) return this.#examples.wants(line);
    return this.tasks.length < TRACES_MAX || index < this.tasks.at(-1)!.index;
  }

  add(task: Task, input: RunInput, line: RunLine): void {
    const { digest, programs, properties } = line;
    // Only a run that traces contents knows where a rejected promise was created.
    const isTracingContents = properties.some(({ name }) => name === "no-uncaught-error");
    // The trace and the digest end at a missed deadline, and a run that may be stopped has no overtime after it.
    const how = isTracingContents ? { isTracingContents } : { untilUs: Number.MAX_SAFE_INTEGER };
    const job = { ...task.job, input, isTracing: true, ...how, ...knownLoopOf({ properties }) };
    const repeated = { ...task, job, digest, programs };
    if (task.run.entry.scenario.limits?.hasBriefFollowUp === true) {
      this.#examples.add(line);
      this.#lines.set(repeated, line);
    }
    const examples = new Set([undefined, ...this.#examples.list().map(({ first }) => first)]);
    const wanted = [...this.tasks, repeated].filter((each) => examples.has(this.#lines.get(each)));
    this.tasks = wanted.sort((x, y) => x.index - y.index).slice(0, TRACES_MAX);
  }
}
