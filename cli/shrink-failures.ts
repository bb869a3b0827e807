/**
 * After a campaign: the first failure of each kind is shrunk, next to its repro. The results of the campaign are
 * written by then.
 */
import type { Cataloged } from "../campaign/catalog.ts";
import { type FailureKinds, type ShrunkFailure, shrinkFailures } from "../campaign/shrink/failures.ts";
import type { Terminal } from "./report/reporters.ts";
import { shrunkFailureText } from "./report/shrunk.ts";
import { counted } from "./report/style.ts";
import { UsageError } from "../runtime/errors.ts";
import { duration, wholeNumber, workerCount } from "./arguments.ts";

export type ShrinkFlags = {
  /** --no-shrink: false. */
  readonly shrink?: boolean | undefined;
  readonly shrinkAttempts?: string | undefined;
  readonly shrinkBudget?: string | undefined;
  readonly workers?: string | undefined;
};

export type ShrinkLimits = { readonly isWanted: boolean; readonly budgetMs: number; readonly attemptsMax?: number };

/** For all failures of a campaign together. */
const BUDGET_MS = 30_000;

/** Throws UsageError. Exactly this many attempts take the time that they take. */
export function shrinkLimits({ shrink, shrinkAttempts, shrinkBudget }: ShrinkFlags): ShrinkLimits {
  const attempts = attemptsOf(shrinkAttempts);
  const usualMs = attempts.attemptsMax === undefined ? BUDGET_MS : MS_MAX;
  const budgetMs = shrinkBudget === undefined ? usualMs : duration("--shrink-budget", shrinkBudget);
  return { isWanted: shrink === true, budgetMs, ...attempts };
}

/** The longest time that a timer takes. */
const MS_MAX = 2 ** 31 - 1;

export function attemptsOf(text: string | undefined): { readonly attemptsMax?: number } {
  return text === undefined ? {} : { attemptsMax: wholeNumber("--shrink-attempts", text, 1) };
}

/** `leftMs`: what the time limit of the campaign leaves. Returns what could be made smaller. */
export async function shrinkAfterwards(
  failures: FailureKinds,
  entries: readonly Cataloged[],
  limits: ShrinkLimits,
  {
    terminal,
    workers,
    signal,
    leftMs,
  }: {
    readonly terminal: Terminal;
    readonly workers: string | undefined;
    readonly signal: AbortSignal;
    readonly leftMs: number;
  },
): Promise<readonly ShrunkFailure[]> {
  const kinds = failures.list();
  const budgetMs = Math.floor(Math.min(limits.budgetMs, leftMs));
  if (!limits.isWanted || kinds.length === 0 || budgetMs <= 0 || signal.aborted) return [];
  if (!terminal.isQuiet) {
    const found = counted(kinds.length, "kind of failure", "kinds of failure");
    terminal.err(`${found}; the first run of each is being shrunk (--no-shrink leaves it out) …\n`);
  }
  const shrunk: ShrunkFailure[] = [];
  const onShrunk = (failure: ShrunkFailure): void => {
    shrunk.push(failure);
    const { scenario, seed } = failure.first;
    if (!terminal.isQuiet)
      terminal.err(`${shrunkFailureText(failure, terminal.replayCommand(failure.file, scenario, seed))}\n`);
  };
  try {
    await shrinkFailures(kinds, entries, { ...limits, budgetMs, workers: workerCount(workers), signal }, onShrunk);
  } catch (error) {
    // The campaign has its verdict: whatever goes wrong here must not change it.
    terminal.err(`Shrinking ended early: ${error instanceof Error ? error.message : String(error)}\n`);
  }
  return shrunk;
}

type BudgetFlags = { readonly shrinkBudget?: string | undefined; readonly timeLimit?: string | undefined };

/** Null: no limit. --shrink-budget, or --time-limit as other commands call it. */
export function budgetOf({ shrinkBudget, timeLimit }: BudgetFlags): number | null {
  if (shrinkBudget !== undefined && timeLimit !== undefined)
    throw new UsageError("--shrink-budget and --time-limit say the same here. Give one of them.");
  if (shrinkBudget !== undefined) return duration("--shrink-budget", shrinkBudget);
  return timeLimit === undefined ? null : duration("--time-limit", timeLimit);
}
