/** Checks determinism: a run that is executed again in another process must produce the same digest. */
import { isSampled } from "../run/execute.ts";
import { nameOf } from "./runs/run-plan.ts";
import { SYSTEM_PROPERTY } from "../run/verdict/run-error.ts";
import { SHARED_STATE_MARK } from "../runtime/engine/event-hooks.ts";
import type { Executor, Runners, Task } from "./workers/executor.ts";
import { firstDifference } from "./divergence.ts";
import type { PoolResult } from "./workers/pool.ts";
import type { RunSummary } from "./workers/protocol.ts";
import { familyOf } from "./workers/job.ts";

export type Programs = { readonly programs?: RunSummary["programs"] };

/** A finished run that is to be executed again, with the digest and guest hashes of its first execution. */
export type Repeated = Task & Programs & { readonly digest: string | null };

export type Verification = {
  readonly executor: Executor;
  readonly workers: number;
  /** With `--changed`, the repeats get the same probes, which a program could see in the text of its functions. */
  readonly change?: Runners["change"];
  /** Called for each run that was executed again. */
  readonly onChecked: () => void;
  readonly onError: (task: Task, result: Extract<PoolResult, { type: "error" }>) => void;
  /**
   * Called once for each change that a guest made to state shared by all hosts. A polyfill is harmless, but a counter
   * is not.
   */
  readonly onSharedState: (message: string) => void;
  /**
   * Called if two executions of a run differ. `difference` shows where, and is null if two further traced executions
   * agree.
   */
  readonly onDiverged: (task: Repeated, difference: string | null, second?: Programs) => void;
};

export async function verify(tasks: readonly Repeated[], verification: Verification): Promise<void> {
  const { executor, workers, change, onChecked, onError, onDiverged, onSharedState } = verification;
  const differing = new Map<Repeated, Programs>();
  const shared = new Set<string>();
  // Use few workers: each new process must compile the systems that it runs, which pays off only for distinct systems
  // or many runs.
  const families = new Set(tasks.map(({ job }) => familyOf(job))).size;
  const few = Math.min(workers, Math.max(1, families, Math.floor(tasks.length / 8)));
  const sampled = tasks.map((task) => ({ ...task, job: { ...task.job, isSampling: true } }));
  const sharing = new Map<string, Repeated>();
  await executor.runRounds<Repeated>(
    { workers: few, sentMax: 1, use: "repeats", change },
    [sampled],
    (task, result) => {
      if (result.type === "error") onError(task, result);
      if (result.type !== "done") return;
      onChecked();
      for (const line of sharedStateOf(result.summary)) if (!sharing.has(line)) sharing.set(line, task);
      const leak = result.summary.properties.find(({ name }) => name === SYSTEM_PROPERTY);
      if (leak !== undefined) onDiverged(task, `The second execution ended with ${leak.name}: ${leak.reason}`);
      else if (result.summary.digest !== task.digest) differing.set(task, result.summary);
    },
  );
  for (const [task, second] of differing) onDiverged(task, await explain(task, executor), second);
  // State shared between guests may explain a difference. Repeat with a comparison after each event, to find which
  // guest changed it.
  for (const task of new Set([...sharing.values(), ...differing.keys()]))
    await executor.run(
      1,
      [{ ...task, job: { ...task.job, isDeepChecking: true, isSampling: false } }],
      (_task, result) => {
        if (result.type === "done") for (const line of sharedStateOf(result.summary)) shared.add(line);
      },
    );
  for (const line of shared) onSharedState(line);
}

/** Returns a message for each change that guests made, during a run, to state shared by all hosts. */
export function sharedStateOf({ scenario, marks }: Pick<RunSummary, "scenario" | "marks">): string[] {
  return Object.keys(marks).flatMap((mark) => (mark.startsWith(SHARED_STATE_MARK) ? `${scenario}: ${mark}` : []));
}

/** Runs a differing seed twice more with traces, in two processes, to name the first event that differs. */
async function explain(task: Task, executor: Executor): Promise<string | null> {
  const traces: (readonly string[])[] = [];
  for (let i = 0; i < 2; i++) {
    const job = { ...task.job, isTracing: true, isDeepChecking: i === 1 && task.job.isDeepChecking };
    await executor.run(1, [{ ...task, job }], (_task, result) => {
      if (result.type === "done") traces.push(result.details?.trace ?? []);
    });
  }
  return traces.length === 2 ? firstDifference(traces[0]!, traces[1]!) : null;
}

/**
 * Returns the jobs for determinism checks in reverse order, so that each run meets a process in a different state than
 * before.
 */
export function inOrderOfVerification(tasks: readonly Repeated[]): Repeated[] {
  return tasks
    .toSorted((x, y) => y.index - x.index)
    .map((task) => {
      const isDeepChecking = isSampled(task.run.entry.scenario.name, nameOf(task.run).seed);
      return { ...task, job: { ...task.job, isDeepChecking, isDisturbed: true } };
    });
}

/** The message for a nondeterministic run whose first differing event could not be found. */
export const TRACES_AGREE =
  "Two traced executions agree with each other: the difference depends on tracing or on earlier runs.";
