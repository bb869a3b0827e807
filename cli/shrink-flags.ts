/** The flags that limit shrinking, in `campaign` and in `shrink`. */
import type { ShrinkBudget } from "../campaign/conduct.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { millisecondsOf, integerOf } from "../runtime/command/values.ts";

export type ShrinkFlags = {
  /** False if `--no-shrink` was given. */
  readonly shrink?: boolean | undefined;
  readonly shrinkAttempts?: string | undefined;
  readonly shrinkBudget?: string | undefined;
};

/** The default processor time for shrinking all failures of a campaign together. */
export const BUDGET_MS = 30_000;
/**
 * Unless the user sets a limit, the real time within which each failure gets its first shrinking step. All shrinking
 * stops after this time.
 */
export const FIRST_STEPS_MS = 300_000;

/**
 * Returns a campaign's limits for shrinking, or undefined with `--no-shrink`. `--shrink-attempts` removes the default
 * time limit. Throws UsageError.
 */
export function shrinkBudgetOf({ shrink, shrinkAttempts, shrinkBudget }: ShrinkFlags): ShrinkBudget | undefined {
  const attempts = attemptsOf(shrinkAttempts);
  const usualMs = attempts.attemptsMax === undefined ? BUDGET_MS : TIMER_MS_MAX;
  const budgetMs = shrinkBudget === undefined ? usualMs : millisecondsOf("--shrink-budget", shrinkBudget);
  const isUsual = shrinkBudget === undefined && attempts.attemptsMax === undefined;
  return shrink === true
    ? { budgetMs, ...attempts, ...(isUsual && { firstStepsMs: FIRST_STEPS_MS, isProcessorTime: true }) }
    : undefined;
}

/** The longest delay that a timer accepts. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1;

export function attemptsOf(text: string | undefined): { readonly attemptsMax?: number } {
  return text === undefined ? {} : { attemptsMax: integerOf("--shrink-attempts", text, 1) };
}

type BudgetFlags = { readonly shrinkBudget?: string | undefined; readonly timeLimit?: string | undefined };

/**
 * Returns the time limit of `seedbed shrink` in milliseconds, from `--shrink-budget` or its alias `--time-limit`.
 * Undefined means no limit.
 */
export function budgetOf({ shrinkBudget, timeLimit }: BudgetFlags): number | undefined {
  if (shrinkBudget !== undefined && timeLimit !== undefined)
    throw new UsageError("--shrink-budget and --time-limit mean the same here. Give only one of them.");
  if (shrinkBudget !== undefined) return millisecondsOf("--shrink-budget", shrinkBudget);
  return timeLimit === undefined ? undefined : millisecondsOf("--time-limit", timeLimit);
}
