/**
 * The shrinker: from a failing run to a small one that fails in the same way.
 *
 * Attempts are a sequence (attempts.ts); runners look ahead in it, and what they find is taken in its order. So any
 * number of workers comes to the same result, and a budget only cuts the sequence short.
 */
import { hashJson, type InputSize, type ShrinkRecord } from "../repro.ts";
import type { Signature } from "../signature.ts";
import type { Attempt, Pass } from "./attempts.ts";
import { Candidates } from "./candidates.ts";
import { type Failing, sizeOf } from "./failing.ts";
import type { Laboratory, RunsAs } from "./laboratory.ts";

export type ShrinkLimits = {
  readonly attemptsMax?: number;
  /** On the clock of performance.now(). */
  readonly untilMs?: number;
  /** What is tried, in its order: `everyPass`, but for a comparison. */
  readonly pass: Pass;
  readonly onProgress?: ((progress: ShrinkProgress) => void) | undefined;
};

/** `size`: of the smallest failing run so far. */
export type ShrinkProgress = { readonly attempts: number; readonly size: InputSize };

export type Shrunk = { readonly smallest: Failing; readonly record: ShrinkRecord };

/** The smallest run is confirmed at least this often, so an interruption loses no more attempts. */
const UNCONFIRMED_MAX = 12;

/**
 * Makes `failing` smaller as long as it fails with the signatures `kept`. Most smaller runs are soon replaced by the
 * next, so only the latest is confirmed. If it is rejected, the search goes back, and from there confirms every one.
 */
export async function shrink(
  laboratory: Laboratory,
  as: RunsAs,
  failing: Failing,
  kept: readonly Signature[],
  { attemptsMax = Number.POSITIVE_INFINITY, untilMs = Number.POSITIVE_INFINITY, pass, onProgress }: ShrinkLimits,
): Promise<Shrunk> {
  const refused = new Set<string>();
  const candidates = new Candidates(laboratory, as, failing, kept);
  const tried: Record<string, { attempts: number; smaller: number }> = {};
  let [smallest, confirmed] = [failing, failing];
  /** The first success since `confirmed`, and its number. */
  let unconfirmed: { readonly attempt: Attempt; readonly number: number } | null = null;
  let isCareful = false;
  let attempts = 0;
  let slowestMs = 0;
  const conclude = (isComplete: boolean): Shrunk => {
    const [before, after] = [sizeOf(failing.input), sizeOf(confirmed.input)];
    return { smallest: confirmed, record: { signatures: kept, attempts, isComplete, before, after, tried } };
  };
  const isOver = (): boolean => attempts >= attemptsMax || performance.now() >= untilMs;
  const isLate = (): boolean => performance.now() + 3 * slowestMs >= untilMs;
  let next = skipped(
    pass(failing, () => null),
    refused,
  );
  for (;;) {
    const dueAt = Math.min(attemptsMax, (unconfirmed?.number ?? Number.POSITIVE_INFINITY) + UNCONFIRMED_MAX);
    if (unconfirmed !== null && (next === null || attempts >= dueAt || isLate())) {
      const whole = await candidates.confirm(smallest.input);
      if (whole === undefined) return conclude(false);
      if (whole === null) [next, isCareful] = [unconfirmed.attempt, true];
      smallest = confirmed = whole ?? confirmed;
      unconfirmed = null;
      continue;
    }
    if (next === null || isOver()) return conclude(next === null);
    onProgress?.({ attempts, size: sizeOf(smallest.input) });
    const ahead = lookAhead(next, Math.min(laboratory.workers, dueAt - attempts), refused);
    const startMs = performance.now();
    const trials = await candidates.trials(
      ahead.map(({ input }) => input),
      smallest,
    );
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
    for (const [i, attempt] of ahead.entries()) {
      const trial = trials[i];
      const isConfirming: boolean = trial != null && (isCareful || trial.isStopped);
      const found: Failing | null | undefined = isConfirming
        ? await candidates.confirm(attempt.input)
        : (trial?.failing ?? null);
      if (trial === undefined || found === undefined) return conclude(false);
      attempts++;
      const count = (tried[attempt.part] ??= { attempts: 0, smaller: 0 });
      count.attempts++;
      if (found === null) refused.add(hashJson(attempt.input));
      else if (attempt.isDetour !== true) {
        count.smaller++;
        smallest = found;
        if (isConfirming) [confirmed, unconfirmed] = [found, null];
        else unconfirmed ??= { attempt, number: attempts };
      }
      next = skipped(attempt.next(found), refused);
      if (found !== null) break;
    }
  }
}

/** The attempts that follow if each of them fails. */
function lookAhead(first: Attempt, count: number, refusedBefore: ReadonlySet<string>): readonly Attempt[] {
  const refused = new Set(refusedBefore);
  const ahead: Attempt[] = [];
  for (let next: Attempt | null = first; next !== null && ahead.length < count; ) {
    ahead.push(next);
    refused.add(hashJson(next.input));
    next = skipped(next.next(null), refused);
  }
  return ahead;
}

/** The first attempt from here on that was not refused before. */
function skipped(from: Attempt | null, refused: ReadonlySet<string>): Attempt | null {
  let attempt = from;
  while (attempt !== null && refused.has(hashJson(attempt.input))) attempt = attempt.next(null);
  return attempt;
}
