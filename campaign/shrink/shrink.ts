/**
 * The shrinker: from a failing run to a small one that fails in the same way.
 *
 * Attempts are a sequence (attempts.ts); runners look ahead in it, and what they find is taken in its order. So any
 * number of workers comes to the same result, and a budget only cuts the sequence short.
 */
import type { WholeInput } from "../../run/resolve.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { storedTape } from "../../sim/tape.ts";
import type { InputSize, ShrinkRecord } from "../failures/repro.ts";
import type { Signature } from "../failures/signature.ts";
import { type Attempt, keyOf, lookAhead, type Pass, skipped } from "./attempts.ts";
import { Candidates } from "./candidates.ts";
import { type Failing, isReadable, partsOf, sizeOf, withoutScript } from "./failing.ts";
import type { Laboratory, RunsAs } from "./laboratory.ts";
import { StageProgress } from "./stages.ts";

export type ShrinkLimits = {
  readonly attemptsMax?: number;
  /** The clock of the limits. Default: performance.now(). */
  readonly nowMs?: () => number;
  /** How long the failure took to reproduce. That much is kept back to prove the result. */
  readonly proofMs?: number;
  readonly untilMs?: number;
  /** The same for the attempts of the first step. Default: `untilMs`. */
  readonly firstUntilMs?: number;
  /** The default budget: stages end when they no longer remove anything (stages.ts). */
  readonly endsEarly?: boolean;
  /** Once the run is easy to read, no step is tried under other schedules. */
  readonly isBrief?: boolean;
  /** What is tried, in its order: `everyPass`, but for a comparison. */
  readonly pass: Pass;
  readonly onProgress?: ((progress: ShrinkProgress) => void) | undefined;
};

/** `size`: of the smallest failing run so far. */
export type ShrinkProgress = { readonly attempts: number; readonly size: InputSize };

export type Shrunk = { readonly smallest: Failing; readonly record: ShrinkRecord };

/** The share of the time that is kept back to drop or thin a tape. */
const LAST_STAGE_SHARE = 0.1;
/** Hasty attempts are confirmed when they have left this share of the operations and faults. */
const UNCONFIRMED_SHARE = 1 / 4;

/** Makes `failing` smaller as long as it fails with the signatures `kept`. */
export function shrink(
  laboratory: Laboratory,
  as: RunsAs,
  failing: Failing,
  kept: readonly Signature[],
  limits: ShrinkLimits,
): Promise<Shrunk> {
  return new Search(new Candidates(laboratory, as, failing, kept), laboratory.workers, failing, limits).run(kept);
}

class Search {
  readonly #candidates: Candidates;
  readonly #workers: number;
  readonly #first: Failing;
  readonly #limits: ShrinkLimits;
  readonly #nowMs: () => number;
  readonly #lastStageMs: number;
  readonly #refused: Set<string> = new Set();
  readonly #tried: Record<string, { attempts: number; smaller: number }> = {};
  /** The last run that was proved to fail, and the smaller ones since. */
  #sinceProof: readonly Failing[];
  /** The first hasty attempt that succeeded since a whole run did, with the runs before it. */
  #unconfirmed: { readonly attempt: Attempt; readonly sinceProof: readonly Failing[] } | null = null;
  /** False once a hasty attempt has misled the search. */
  #allowsHaste = true;
  #next: Attempt | null;
  #progress: StageProgress;
  #attempts = 0;
  /** The refusals since the last success. */
  #misses = 0;
  /** Why a stage ended before its last attempt. */
  readonly #cuts: Set<"idle" | "time"> = new Set();

  constructor(candidates: Candidates, workers: number, failing: Failing, limits: ShrinkLimits) {
    const { nowMs = () => performance.now(), untilMs = Infinity, pass } = limits;
    this.#candidates = candidates;
    this.#workers = workers;
    this.#first = failing;
    this.#limits = limits;
    this.#nowMs = nowMs;
    this.#lastStageMs = nowMs() + (untilMs - nowMs()) * (1 - LAST_STAGE_SHARE);
    this.#sinceProof = [failing];
    this.#next = pass(withoutScript(failing), () => null);
    this.#progress = new StageProgress(this.#next?.stage, failing);
  }

  async run(kept: readonly Signature[]): Promise<Shrunk> {
    const { attemptsMax = Infinity, onProgress } = this.#limits;
    let isStopped = false;
    while (!isStopped) {
      this.#settle();
      if (this.#needsConfirmation()) isStopped = !(await this.#confirm());
      else if (this.#next === null || this.#attempts >= attemptsMax || !this.#hasTime(this.#next)) break;
      else {
        onProgress?.({ attempts: this.#attempts, size: sizeOf(this.#smallest.input) });
        // A run ahead is wasted if one before it succeeds, and successes come in series.
        isStopped = !(await this.#attempt(Math.min(this.#workers, this.#misses + 1, attemptsMax - this.#attempts)));
      }
    }
    const { proved, isLast } = await smallestProved(this.#candidates, this.#sinceProof);
    const hasEnded = this.#next === null && !isStopped;
    const { tape, ...input } = proved.input;
    const untaped = tape === undefined || hasEnded ? null : await this.#candidates.prove({ ...proved, input });
    const smallest = untaped ?? withStoredTape(proved);
    const isCut = this.#cuts.has("time") || (this.#cuts.has("idle") && !isReadable(smallest));
    const record = {
      signatures: kept,
      reason: reasonOf(smallest, kept[0]!), // what failed has a signature
      attempts: this.#attempts,
      isComplete: hasEnded && isLast && !isCut,
      before: sizeOf(this.#first.input),
      after: sizeOf(smallest.input),
      tried: this.#tried,
    };
    return { smallest, record };
  }

  get #smallest(): Failing {
    return this.#sinceProof.at(-1)!; // the list is never empty
  }

  readonly #isSkipped = ({ input, isRetry }: Attempt): boolean =>
    (isRetry === true && this.#limits.isBrief === true && isReadable(this.#smallest)) ||
    this.#refused.has(keyOf(input));

  #hasTime({ isFirstStep }: Attempt): boolean {
    const { untilMs = Infinity, firstUntilMs = untilMs, proofMs = 0 } = this.#limits;
    return this.#nowMs() + (this.#smallest.isUnproved ? proofMs : 0) < (isFirstStep ? firstUntilMs : untilMs);
  }

  /** Moves on to the next attempt that is to be made, past those of each stage that has ended. */
  #settle(): void {
    for (;;) {
      const next = (this.#next = skipped(this.#next, this.#isSkipped));
      if (next?.stage === undefined) return;
      const smallest = this.#smallest;
      if (next.stage !== this.#progress.stage) this.#progress = new StageProgress(next.stage, smallest);
      const isLate = smallest.input.tape && next.stage.kind !== "last" && this.#nowMs() >= this.#lastStageMs;
      const isSpent = this.#limits.endsEarly === true && this.#progress.isSpent;
      if (!isLate && !isSpent && !this.#progress.yields(next, smallest)) return;
      if (isLate) this.#cuts.add("time");
      else if (isSpent) this.#cuts.add("idle");
      this.#next = next.stage.leave(withoutScript(smallest));
    }
  }

  /** Makes the next attempt, and up to `count` in all while they are refused. False if the search was stopped. */
  async #attempt(count: number): Promise<boolean> {
    const smallest = this.#smallest;
    const ahead = lookAhead(this.#next!, count, this.#isSkipped);
    const isHasty = this.#allowsHaste && ahead[0]!.isHasty === true;
    const resultOf = await this.#begin(
      ahead.map(({ input }) => input),
      isHasty,
    );
    for (const [i, attempt] of ahead.entries()) {
      const found = await resultOf(i);
      if (found === undefined) return false;
      this.#attempts++;
      this.#misses = found === null ? this.#misses + 1 : 0;
      const tried = (this.#tried[attempt.part] ??= { attempts: 0, smaller: 0 });
      tried.attempts++;
      if (found === null) this.#refused.add(keyOf(attempt.input));
      else if (attempt.isDetour !== true) {
        tried.smaller++;
        if (isHasty) this.#unconfirmed ??= { attempt, sinceProof: this.#sinceProof };
        this.#sinceProof = found.isUnproved ? [...this.#sinceProof, found] : [found];
      }
      this.#progress.note(smallest, this.#smallest);
      this.#next = attempt.next(found && withoutScript(found));
      this.#settle();
      if (found !== null || this.#next?.stage !== attempt.stage) break;
    }
    return true;
  }

  /** Runs the inputs. The function returns the failing run of one: null if it is refused, undefined after a stop. */
  async #begin(
    inputs: readonly WholeInput[],
    isHasty: boolean,
  ): Promise<(i: number) => Promise<Failing | null | undefined>> {
    const candidates = this.#candidates;
    const smallest = this.#smallest;
    if (isHasty) {
      const found = await candidates.runHastily(inputs, smallest);
      return async (i) => found[i];
    }
    // If the failure comes after the chaos phase, a run that seeks only that failure is hardly shorter than a whole one.
    const isLate = smallest.details.result.virtualUs > chaosEndUs(smallest.input.settings);
    // Successes come in series, so the attempt after one is run whole at once, instead of twice.
    if (this.#misses === 0 || (this.#limits.isBrief === true && isLate)) {
      const wholes = await candidates.runWhole(inputs);
      return async (i) => wholes[i] && candidates.confirm(inputs[i]!, smallest, wholes[i]);
    }
    const mayFail = await candidates.mayFail(inputs, smallest);
    return async (i) => (mayFail[i] === false ? null : mayFail[i] && candidates.confirm(inputs[i]!, smallest));
  }

  #needsConfirmation(): boolean {
    if (this.#unconfirmed === null) return false;
    const before = partsOf(this.#unconfirmed.sinceProof.at(-1)!.input);
    return this.#next?.isHasty !== true || partsOf(this.#smallest.input) < before * UNCONFIRMED_SHARE;
  }

  /** Runs the result of hasty attempts whole, and takes them back if it does not fail. False after a stop. */
  async #confirm(): Promise<boolean> {
    const { attempt, sinceProof } = this.#unconfirmed!;
    const found = await this.#candidates.confirm(this.#smallest.input, sinceProof.at(-1)!);
    if (found === undefined) return false;
    this.#unconfirmed = null;
    this.#sinceProof = found === null ? sinceProof : found.isUnproved ? [...sinceProof, found] : [found];
    if (found !== null) return true;
    this.#allowsHaste = false;
    this.#next = attempt;
    return true;
  }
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

function reasonOf({ details }: Failing, { property }: Signature): string {
  const failed = details.result.properties.find(({ name, verdict }) => name === property && verdict === "invalid");
  return failed?.reason.split("\n")[0] ?? "";
}

function withStoredTape(failing: Failing): Failing {
  const { input, details } = failing;
  if (input.tape === undefined) return failing;
  const tape = storedTape(input.tape);
  const result = { ...details.result, input: { ...details.result.input, tape } };
  return { input: { ...input, tape }, details: { ...details, result } };
}
