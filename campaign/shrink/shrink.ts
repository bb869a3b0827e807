/**
 * The shrinker: from a failing run to a small one that fails in the same way.
 *
 * Attempts are a sequence (attempts.ts); runners look ahead in it, and what they find is taken in its order. So any
 * number of workers comes to the same result, and a budget only cuts the sequence short.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import { hashJson, type InputSize, type ShrinkRecord } from "../failures/repro.ts";
import type { Signature } from "../failures/signature.ts";
import type { PoolResult } from "../workers/pool.ts";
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
  /** Once the run is easy to read, no step is tried under other schedules. Until then, the search ends if it is stuck. */
  readonly isBrief?: boolean;
  /** What is tried, in its order: `everyPass`, but for a comparison. */
  readonly pass: Pass;
  readonly onProgress?: ((progress: ShrinkProgress) => void) | undefined;
};

/** `size`: of the smallest failing run so far. */
export type ShrinkProgress = { readonly attempts: number; readonly size: InputSize };

export type Shrunk = { readonly smallest: Failing; readonly record: ShrinkRecord };

const READABLE = { operations: 10, faults: 3 };

/** A search is stuck after this many attempts in a row without a gain, and one more for each fault that is left. */
const STUCK_ATTEMPTS = 40;
/** Fewer attempts suffice if they took this long. */
const STUCK_SLOWLY = { attempts: 10, ms: 7500 };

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
  const { nowMs = () => performance.now(), proofMs = 0, isBrief = false } = limits;
  const refused = new Set<string>();
  const candidates = new Candidates(laboratory, as, failing, kept);
  const tried: Record<string, { attempts: number; smaller: number }> = {};
  let smallest = failing;
  // The last run that was proved to fail, and the smaller ones since.
  let sinceProof = [failing];
  let attempts = 0;
  let lastGain = { attempts, atMs: nowMs() };
  // Successes come in series, so the attempt after one is run whole at once, instead of twice.
  let isLikely = true;
  const conclude = async (hasEnded: boolean): Promise<Shrunk> => {
    const { proved, isLast } = await smallestProved(candidates, sinceProof);
    const [before, after] = [sizeOf(failing.input), sizeOf(proved.input)];
    const isComplete = hasEnded && isLast;
    return { smallest: proved, record: { signatures: kept, attempts, isComplete, before, after, tried } };
  };
  const isSkipped: IsSkipped = ({ input, isRetry }) =>
    (isRetry === true && isBrief && isReadable(smallest)) || refused.has(hashJson(input));
  const first = pass(withoutScript(failing), () => null);
  let next = skipped(first, isSkipped);
  const hasTime = ({ isFirstStep }: Attempt): boolean =>
    nowMs() + (smallest.isUnproved ? proofMs : 0) < (isFirstStep ? firstUntilMs : untilMs);
  while (next !== null && attempts < attemptsMax && hasTime(next)) {
    onProgress?.({ attempts, size: sizeOf(smallest.input) });
    const ahead = lookAhead(next, isLikely ? 1 : Math.min(laboratory.workers, attemptsMax - attempts), isSkipped);
    const inputs = ahead.map(({ input }) => input);
    // If the failure comes after the chaos phase, a run that seeks only that failure is hardly shorter than a whole one.
    const isLate = smallest.details.result.virtualUs > chaosEndUs(smallest.input.settings);
    const isWhole: boolean = isLikely || (isBrief && isLate);
    const wholes: readonly (PoolResult | undefined)[] = isWhole ? await candidates.runWhole(inputs) : [];
    const mayFail: readonly (boolean | undefined)[] = isWhole
      ? wholes.map((result) => result && true)
      : await candidates.mayFail(inputs, smallest);
    for (const [i, attempt] of ahead.entries()) {
      const found: Failing | null | undefined =
        mayFail[i] === true ? await candidates.confirm(attempt.input, smallest, wholes[i]) : null;
      if (mayFail[i] === undefined || found === undefined) return conclude(false);
      attempts++;
      isLikely = found !== null;
      const count = (tried[attempt.part] ??= { attempts: 0, smaller: 0 });
      count.attempts++;
      if (found === null) refused.add(hashJson(attempt.input));
      else if (attempt.isDetour !== true) {
        count.smaller++;
        smallest = found;
        lastGain = { attempts, atMs: nowMs() };
        sinceProof = found.isUnproved ? [...sinceProof, found] : [found];
      }
      next = skipped(attempt.next(found && withoutScript(found)), isSkipped);
      if (found !== null) break;
      const sinceGain = { attempts: attempts - lastGain.attempts, ms: nowMs() - lastGain.atMs };
      if (isBrief && !next?.isFirstStep && isStuck(smallest, sinceGain)) return conclude(next === null);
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

/** A readable run is never stuck: its remaining passes are short, and the last ones simplify its faults. */
function isStuck(smallest: Failing, { attempts, ms }: { attempts: number; ms: number }): boolean {
  if (isReadable(smallest)) return false;
  const faults = smallest.input.plan.faults.length;
  return attempts >= (ms < STUCK_SLOWLY.ms ? STUCK_ATTEMPTS + faults : Math.max(STUCK_SLOWLY.attempts, faults));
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
