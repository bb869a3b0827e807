/** The failures of a campaign that are executed again for their traces: the first of the plan, in whatever order they end. */
import type { RunInput } from "../../run/result.ts";
import type { Task } from "../workers/crew.ts";
import type { RunLine } from "../store/run-line.ts";
import type { Repeated } from "../verify.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";

/** Each trace costs a second execution and some megabytes. */
export const TRACES_MAX = 20;

export class Traces {
  readonly tasks: Repeated[] = [];

  wants(index: number, { episodes }: RunLine): boolean {
    // Findings say more than the trace of hundreds of episodes.
    if (episodes !== undefined && episodes.findings.length > 0) return false;
    return this.tasks.length < TRACES_MAX || index < this.tasks.at(-1)!.index;
  }

  add(task: Task, input: RunInput, { digest, programs, properties }: RunLine): void {
    // Only a run that traces contents knows where a rejected promise was created.
    const isTracingContents = properties.some(({ name }) => name === "no-uncaught-error");
    // The trace and the digest end at a missed deadline, and a run that may be stopped has no overtime after it.
    const how = isTracingContents ? { isTracingContents } : { untilUs: Number.MAX_SAFE_INTEGER };
    const job = { ...task.job, input, isTracing: true, ...how, ...knownLoopOf({ properties }) };
    this.tasks.push({ ...task, job, digest, programs });
    this.tasks.sort((x, y) => x.index - y.index).splice(TRACES_MAX);
  }
}
