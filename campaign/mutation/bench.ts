/** What the baseline and the trials of mutants share. */
import type { Job } from "../workers/protocol.ts";
import type { RunPlan } from "../runs/run-plan.ts";
import type { Subject } from "./subject.ts";

export type Bench = {
  /** The campaign that is the test. Its runs are known by their numbers. */
  readonly runs: RunPlan;
  /** Processor time for the baseline, and for each mutant. */
  readonly budgetMs: number;
  readonly jobAt: (index: number) => Omit<Job, "id">;
  /** A new process with the mutant of this number, or with none. */
  readonly subject: (active: number | null) => Subject;
  readonly notice: (message: string) => void;
};

/** Runs `work` so many times at once. After an error `stop` must end the others; the first error is thrown when they have. */
export async function inParallel(count: number, work: () => Promise<void>, stop: () => void): Promise<void> {
  const errors: unknown[] = [];
  const onError = (error: unknown): void => {
    errors.push(error);
    stop();
  };
  await Promise.all(Array.from({ length: count }, () => work().catch(onError)));
  if (errors.length > 0) throw errors[0];
}
