/**
 * The shrinker: from a failing run to a small one that fails in the same way.
 *
 * Attempts are a sequence (attempts.ts); runners look ahead in it, and what they find is taken in its order. So any
 * number of workers comes to the same result, and a budget only cuts the sequence short.
 */
import { hashJson, type InputSize, type ShrinkRecord } from "../failures/repro.ts";
import type { Signature } from "../failures/signature.ts";
import type { Attempt, Pass } from "./attempts.ts";
import { Candidates } from "./candidates.ts";
import { type Failing, sizeOf, withoutScript } from "./failing.ts";
import type { Laboratory, RunsAs } from "./laboratory.ts";

export type ShrinkLimits = {
  readonly attemptsMax?: number;
  /** The clock of the limits. Default: performance.now(). */
  readonly nowMs?: () => number;
  /** How long the failure took to reproduce. That much is kept back to prove the result. */
  readonly proofMs?: number;
  readonly untilMs?: number;
  /** The same for the attempts of the first step. Default: `untilMs`. */
  readonly firstUntilMs?: number;
  /** Once the run is easy to read, no step is tried under other schedules. Those retries are most of all attempts. */
  readonly isBrief?: boolean;
  /** What is tried, in its order: `everyPass`, but for a comparison. */
  readonly pass: Pass;
  readonly onProgress?: ((progress: ShrinkProgress) => void) | undefined;
};

/** `size`: of the smallest failing run so far. */
export type ShrinkProgress = { readonly attempts: number; readonly size: InputSize };

export type Shrunk = { readonly smallest: Failing; readonly record: ShrinkRecord };

const READABLE = { operations: 10, faults: 3 };

type IsSkipped = (attempt: Attempt) => boolean;

/** Makes `failing` smaller as long as it fails with the signatures `kept`. */
export async function shrink(
  laboratory: Laboratory,
  as: RunsAs,
  failing: Failing,
  kept: readonly Signature[],
  limits: ShrinkLimits,
): Promise<Shrunk> {
  const { attemptsMax = Infinity, untilMs = Infinity, firstUntilMs = untilMs, pass, onProgress } = limits;
  const { nowMs = () => performance.now(), proofMs = 0 } = limits;
  const refused = new Set<string>();
  const candidates = new Candidates(laboratory, as, failing, kept);
  const tried: Record<string, { attempts: number; smaller: number }> = {};
  let smallest = failing;
  // The last run that was proved to fail, and the smaller ones since.
  let sinceProof = [failing];
  let attempts = 0;
  // Successes come in series, so the attempt after one is run whole at once, instead of twice.
  let isLikely = true;
  const conclude = async (hasEnded: boolean): Promise<Shrunk> => {
    const { proved, isLast } = await smallestProved(candidates, sinceProof);
    const [before, after] = [sizeOf(failing.input), sizeOf(proved.input)];
    const isComplete = hasEnded && isLast;
    return { smallest: proved, record: { signatures: kept, attempts, isComplete, before, after, tried } };
  };
  const isSkipped: IsSkipped = ({ input, isRetry }) =>
    (isRetry === true && limits.isBrief === true && isReadable(smallest)) || refused.has(hashJson(input));
  const first = pass(withoutScript(failing), () => null);
  let next = skipped(first, isSkipped);
  const hasTime = ({ isFirstStep }: Attempt): boolean =>
    nowMs() + (smallest.isUnproved ? proofMs : 0) < (isFirstStep ? firstUntilMs : untilMs);
  while (next !== null && attempts < attemptsMax && hasTime(next)) {
    onProgress?.({ attempts, size: sizeOf(smallest.input) });
    const ahead = lookAhead(next, isLikely ? 1 : Math.min(laboratory.workers, attemptsMax - attempts), isSkipped);
    const inputs = ahead.map(({ input }) => input);
    const mayFail: readonly (boolean | undefined)[] = isLikely ? [true] : await candidates.mayFail(inputs, smallest);
    for (const [i, attempt] of ahead.entries()) {
      const found = mayFail[i] === true ? await candidates.confirm(attempt.input, smallest) : null;
      if (mayFail[i] === undefined || found === undefined) return conclude(false);
      attempts++;
      isLikely = found !== null;
      const count = (tried[attempt.part] ??= { attempts: 0, smaller: 0 });
      count.attempts++;
      if (found === null) refused.add(hashJson(attempt.input));
      else if (attempt.isDetour !== true) {
        count.smaller++;
        smallest = found;
        sinceProof = found.isUnproved ? [...sinceProof, found] : [found];
      }
      next = skipped(attempt.next(found && withoutScript(found)), isSkipped);
      if (found !== null) break;
    }
  }
  return conclude(next === null);
}

/** The first of `runs` is proved. The others are tried from the last, in ever larger strides. */
async function smallestProved(
  candidates: Candidates,
  runs: readonly Failing[],
): Promise<{ proved: Failing; isLast: boolean }> {
  for (let back = 1; back < runs.length; back *= 2) {
    const proved = await candidates.prove(runs.at(-back)!);
    if (proved !== null) return { proved, isLast: back === 1 };
  }
  return { proved: runs[0]!, isLast: runs.length === 1 };
}

function isReadable({ input: { plan, workload } }: Failing): boolean {
  return workload.length <= READABLE.operations && plan.faults.length <= READABLE.faults;
}

/** The attempts that follow if each of them fails. */
function lookAhead(first: Attempt, count: number, isSkipped: IsSkipped): readonly Attempt[] {
  const refused = new Set<string>();
  const ahead: Attempt[] = [];
  for (let next: Attempt | null = first; next !== null && ahead.length < count; ) {
    ahead.push(next);
    refused.add(hashJson(next.input));
    next = skipped(next.next(null), (attempt) => isSkipped(attempt) || refused.has(hashJson(attempt.input)));
  }
  return ahead;
}

/** The first attempt from here on that is to be made. */
function skipped(from: Attempt | null, isSkipped: IsSkipped): Attempt | null {
  let attempt = from;
  while (attempt !== null && isSkipped(attempt)) attempt = attempt.next(null);
  return attempt;
}
