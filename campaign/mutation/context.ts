/** The context that a mutation test's unmutated runs and its trials of mutants share. */
import type { Job } from "../workers/protocol.ts";
import type { RunPlan } from "../runs/run-plan.ts";
import type { Subject } from "./subject.ts";

export type TrialContext = {
  /** The runs of the campaign against which mutants are tested. A run is identified by its index in this plan. */
  readonly runs: RunPlan;
  /** The budget of processor time for the unmutated runs together, and for the runs of each mutant. */
  readonly budgetMs: number;
  readonly jobAt: (index: number) => Omit<Job, "id">;
  /** Creates a process in which the mutant with this number is active, or no mutant if `active` is null. */
  readonly subject: (active: number | null) => Subject;
  readonly notice: (message: string) => void;
};

/**
 * Runs `count` calls of `work` concurrently. If one throws, `stop` is called and must end the others. The first error
 * is rethrown once all calls have ended.
 */
export async function inParallel(count: number, work: () => Promise<void>, stop: () => void): Promise<void> {
  const errors: unknown[] = [];
  const onError = (error: unknown): void => {
    errors.push(error);
    stop();
  };
  await Promise.all(Array.from({ length: count }, () => work().catch(onError)));
  if (errors.length > 0) throw errors[0];
}
