/**
 * The shrinker reduces a failing run to a small run that fails in the same way.
 *
 * Its attempts form a sequence (attempts.ts). Workers run ahead in it, but their results are applied in order. So any
 * number of workers reaches the same result, and a budget only cuts the sequence short.
 */
import type { WholeInput } from "../../run/resolve.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { storedTape } from "../../sim/tape.ts";
import type { InputSize, ShrinkRecord } from "../failures/repro.ts";
import type { Signature } from "../failures/signature.ts";
import { type Attempt, keyOf, lookAhead, type Pass, skipped } from "./attempts.ts";
import { Candidates } from "./candidates.ts";
import { sizeWithClosingCalls } from "./closing.ts";
import { type Failing, isReadable, partsOf, sizeOf, withoutScript, withSettings } from "./failing.ts";
import type { BatchRunner, RunsAs } from "./batch-runner.ts";
import { StageProgress } from "./stages.ts";

export type ShrinkLimits = {
  readonly attemptsMax?: number;
  /** The clock against which the time limits are measured. Default: performance.now(). */
  readonly nowMs?: () => number;
  /** How long the failure took to reproduce. That much time is reserved for verifying the final result. */
  readonly proofMs?: number;
  readonly untilMs?: number;
  /** The deadline for attempts marked `isFirstStep`, on the clock `nowMs`. Default: `untilMs`. */
  readonly firstUntilMs?: number;
  /** True to end each stage once its attempts stop removing anything (stages.ts), as with the default budget. */
  readonly endsEarly?: boolean;
  /** True to skip retries under other schedules once the run is small enough to read. */
  readonly isBrief?: boolean;
  /** The reductions to try, in order. Normally `everyPass`. */
  readonly pass: Pass;
  readonly onProgress?: ((progress: ShrinkProgress) => void) | undefined;
  /** Called with each smaller run whose failure is verified, so that the caller can store it. */
  readonly onSmaller?: ((shrunk: Shrunk) => void) | undefined;
};

/** The number of shrinking attempts so far, and the size of the smallest failing run found. */
export type ShrinkProgress = { readonly attempts: number; readonly size: InputSize };

export type Shrunk = { readonly smallest: Failing; readonly record: ShrinkRecord };

/** The fraction of the shrinking time that is reserved for removing the tape, or some of its entries. */
const LAST_STAGE_SHARE = 0.1;
/**
 * Provisional attempts are confirmed by a full run once less than this fraction of the operations and faults remains.
 */
const UNCONFIRMED_SHARE = 1 / 4;

/** Shrinks `failing` as far as it still fails with the first signature in `kept`, and with none outside `kept`. */
export function shrink(
  batchRunner: BatchRunner,
  as: RunsAs,
  failing: Failing,
  kept: readonly Signature[],
  limits: ShrinkLimits,
): Promise<Shrunk> {
  return new Search(new Candidates(batchRunner, as, failing, kept), batchRunner.workers, failing, limits).run(kept);
}

class Search {
  readonly #candidates: Candidates;
  readonly #workers: number;
  readonly #first: Failing;
  readonly #limits: ShrinkLimits;
  readonly #nowMs: () => number;
  readonly #lastStageMs: number;
  readonly #refused: Set<string> = new Set();
  /**
   * The hashes of the shrinking attempts that did not reproduce the failure. Each hash leaves out the length of the
   * chaos phase, so that an attempt is recognized again after that length has changed.
   */
  readonly #refusedAtSomeLength: Set<string> = new Set();
  readonly #tried: Record<string, { attempts: number; smaller: number }> = {};
  /** The last run whose failure was fully verified, followed by the smaller, unverified runs accepted since. */
  #sinceProof: readonly Failing[];
  /**
   * The state to roll back to: the first provisional attempt accepted since the last full run, and the runs before it.
   * Null if no attempt awaits confirmation.
   */
  #unconfirmed: { readonly attempt: Attempt; readonly sinceProof: readonly Failing[] } | null = null;
  /**
   * False once a full run has refuted a provisional attempt. From then on, every attempt gets a full run before it is
   * accepted.
   */
  #allowsProvisional = true;
  #next: Attempt | null;
  #progress: StageProgress;
  #attempts = 0;
  /** The number of attempts rejected since the last accepted attempt. */
  #misses = 0;
  /** The reasons for which stages ended before their last attempt: no progress ("idle") or no time left. */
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
    const { attemptsMax = Infinity, onProgress, onSmaller } = this.#limits;
    let isStopped = false;
    let reported = this.#first;
    while (!isStopped) {
      // Report only runs whose failure is confirmed. An unconfirmed run may be rolled back, and the reported size would
      // then grow again.
      const confirmed = this.#unconfirmed?.sinceProof ?? this.#sinceProof;
      if (confirmed[0] !== reported)
        onSmaller?.(this.#resultOf(withStoredTape((reported = confirmed[0]!)), kept, false));
      this.#settle();
      if (this.#needsConfirmation()) isStopped = !(await this.#confirm());
      else if (this.#next === null || this.#attempts >= attemptsMax || !this.#hasTime(this.#next)) break;
      else {
        onProgress?.({ attempts: this.#attempts, size: sizeOf(confirmed.at(-1)!.input) });
        // Run further ahead only as rejections accumulate. A speculative run is wasted if an earlier attempt succeeds,
        // and successes come in series.
        isStopped = !(await this.#attempt(Math.min(this.#workers, this.#misses + 1, attemptsMax - this.#attempts)));
      }
    }
    const { proved, isLast } = await smallestProved(this.#candidates, this.#sinceProof);
    const hasEnded = this.#next === null && !isStopped;
    const { tape, ...input } = proved.input;
    const untaped = tape === undefined || hasEnded ? null : await this.#candidates.prove({ ...proved, input });
    const smallest = untaped ?? withStoredTape(proved);
    const isCut = this.#cuts.has("time") || (this.#cuts.has("idle") && !isReadable(smallest));
    return this.#resultOf(smallest, kept, hasEnded && isLast && !isCut);
  }

  #resultOf(smallest: Failing, kept: readonly Signature[], isComplete: boolean): Shrunk {
    const record = {
      signatures: kept,
      reason: reasonOf(smallest, kept[0]!), // `kept` is never empty
      attempts: this.#attempts,
      isComplete,
      before: sizeWithClosingCalls(this.#first),
      after: sizeWithClosingCalls(smallest),
      tried: this.#tried,
    };
    return { smallest, record };
  }

  get #smallest(): Failing {
    return this.#sinceProof.at(-1)!; // `#sinceProof` is never empty
  }

  readonly #isSkipped = (attempt: Attempt): boolean =>
    (this.#limits.isBrief === true && isReadable(this.#smallest) && this.#isRetry(attempt)) ||
    this.#refused.has(keyOf(attempt.input));

  /** True if the attempt repeats a rejected one under another schedule, or with another length of the chaos phase. */
  #isRetry({ input, isRetry }: Attempt): boolean {
    return isRetry === true || (this.#keepsLength(input) && this.#refusedAtSomeLength.has(keyWithoutLength(input)));
  }

  #keepsLength({ settings }: WholeInput): boolean {
    return settings["chaosUs"] === this.#smallest.input.settings["chaosUs"];
  }

  #hasTime({ isFirstStep }: Attempt): boolean {
    const { untilMs = Infinity, firstUntilMs = untilMs, proofMs = 0 } = this.#limits;
    return this.#nowMs() + (this.#smallest.isUnproved ? proofMs : 0) < (isFirstStep ? firstUntilMs : untilMs);
  }

  /** Advances `#next` to the next attempt to execute, past skipped attempts and past any stage that must end. */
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

  /**
   * Runs up to `count` attempts in parallel, and applies their results up to the first success. Returns false if the
   * search was stopped.
   */
  async #attempt(count: number): Promise<boolean> {
    const smallest = this.#smallest;
    const ahead = lookAhead(this.#next!, count, this.#isSkipped);
    const isProvisional = this.#allowsProvisional && ahead[0]!.isProvisional === true;
    const resultOf = await this.#begin(
      ahead.map(({ input }) => input),
      isProvisional,
    );
    for (const [i, attempt] of ahead.entries()) {
      const found = await resultOf(i);
      if (found === undefined) return false;
      this.#attempts++;
      this.#misses = found === null ? this.#misses + 1 : 0;
      const tried = (this.#tried[attempt.part] ??= { attempts: 0, smaller: 0 });
      tried.attempts++;
      if (found === null) {
        this.#refused.add(keyOf(attempt.input));
        if (this.#keepsLength(attempt.input)) this.#refusedAtSomeLength.add(keyWithoutLength(attempt.input));
      } else if (attempt.isDetour !== true) {
        tried.smaller++;
        if (isProvisional) this.#unconfirmed ??= { attempt, sinceProof: this.#sinceProof };
        this.#sinceProof = found.isUnproved ? [...this.#sinceProof, found] : [found];
      }
      this.#progress.note(smallest, this.#smallest);
      this.#next = attempt.next(found && withoutScript(found));
      this.#settle();
      if (found !== null || this.#next?.stage !== attempt.stage) break;
    }
    return true;
  }

  /**
   * Runs the inputs, and returns a function that gives the outcome of input `i`: its failing run, null if it is
   * rejected, or undefined if the search was stopped.
   */
  async #begin(
    inputs: readonly WholeInput[],
    isProvisional: boolean,
  ): Promise<(i: number) => Promise<Failing | null | undefined>> {
    const candidates = this.#candidates;
    const smallest = this.#smallest;
    if (isProvisional) {
      const found = await candidates.runProvisionally(inputs, smallest);
      return async (i) => found[i];
    }
    // If the failure occurs after the chaos phase, a run that looks only for that failure is hardly shorter than a full
    // run.
    const isLate = smallest.details.result.virtualUs > chaosEndUs(smallest.input.settings);
    // Successes come in series, so after a success skip the short run, and go straight to the full run.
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
    return this.#next?.isProvisional !== true || partsOf(this.#smallest.input) < before * UNCONFIRMED_SHARE;
  }

  /**
   * Checks the result of the provisional attempts with a full run, and rolls them back if it does not fail. Returns
   * false if the search was stopped.
   */
  async #confirm(): Promise<boolean> {
    const { attempt, sinceProof } = this.#unconfirmed!;
    const found = await this.#candidates.confirm(this.#smallest.input, sinceProof.at(-1)!);
    if (found === undefined) return false;
    this.#unconfirmed = null;
    this.#sinceProof = found === null ? sinceProof : found.isUnproved ? [...sinceProof, found] : [found];
    if (found !== null) return true;
    this.#allowsProvisional = false;
    this.#next = attempt;
    return true;
  }
}

/**
 * Returns the smallest of `runs` that passes a full check, searching backwards from the last in doubling steps. The
 * first run is already verified, and is the fallback.
 */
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

function keyWithoutLength(input: WholeInput): string {
  return keyOf(withSettings(input, { chaosUs: 0 }));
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
