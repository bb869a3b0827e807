/**
 * Runs the shrinker's candidate inputs as cheaply as possible. Most candidates do not fail, so each is first checked
 * only for the one property, and only until the failure should have occurred. A candidate that fails is then run in
 * full, since it may also fail in another way.
 *
 * Ruling out every order of a long history can take longer than the run. So the checker gets few steps, and a candidate
 * counts as failing if the checker gets stuck at a call from the previous violation. shrink.ts checks the final result
 * in full.
 */
import type { Operation } from "../../checkers/history.ts";
import { SPECIFICATION_PROPERTY } from "../../run/specification/validation.ts";
import type { PoolResult } from "../workers/pool.ts";
import { isSameSignature, kindsOf, type Signature, signaturesOf } from "../failures/signature.ts";
import { type Failing, failingOf, proofOf } from "./failing.ts";
import type { BatchRunner, RunsAs } from "./batch-runner.ts";
import type { WholeInput } from "../../run/resolve.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";

/** A candidate is rejected if it needs more than this multiple of the failing run's events or virtual time. */
const TIMES_MAX = 1.5;
const STEPS_SHARE = 0.04;
/**
 * In a provisional shrinking attempt, a liveness condition counts as violated once it is false for this long after
 * healing.
 */
const PATIENCE_US = 3_000_000;

/**
 * Returns the options for running a variant of `failing` only to see whether it violates `property` at about the same
 * time.
 */
export function seeking(as: RunsAs, property: string, { details }: Failing): RunsAs & { readonly untilUs: number } {
  const untilUs = Math.ceil(details.result.virtualUs * TIMES_MAX);
  const isValidating = as.isValidating === true && property === SPECIFICATION_PROPERTY;
  return { ...as, isValidating, soughtProperty: property, untilUs };
}

/**
 * Returns the failing run in a result if it fails in the same way: with the first kind in `kept`, and with no kind
 * outside `kept`. Otherwise returns null.
 */
export function failingIn(result: PoolResult, kept: readonly Signature[]): Failing | null {
  if (result.type !== "done" || result.details === null || result.summary.verdict !== "failed") return null;
  const { details } = result;
  const found = kindsOf(details);
  const isKept = found.some((each) => isSameSignature(each, kept[0]!)); // `kept` is never empty
  if (!isKept || !found.every((each) => kept.some((other) => isSameSignature(each, other)))) return null;
  return failingOf(details);
}

/**
 * Turns an unknown result into a failure if its checker got stuck at a call that matches one in the violation of
 * `smallest`. Returns other results unchanged.
 */
function suspected(result: PoolResult, smallest: Failing): PoolResult {
  if (result.type !== "done" || result.details === null || result.summary.verdict !== "unknown") return result;
  const { details } = result;
  const at = details.verdicts.findIndex(({ verdict }) => verdict.kind === "unknown" && verdict.unexplained);
  const { name, verdict } = details.verdicts[at] ?? {};
  if (verdict?.kind !== "unknown") return result;
  const { call, evidence } = verdict.unexplained!;
  const textOf = ({ f, input }: Operation): string => JSON.stringify([f, input]);
  if (!proofOf(smallest.details).map(textOf).includes(textOf(call))) return result;
  const verdicts = details.verdicts.with(at, { name: name!, verdict: { ...verdict, kind: "invalid", evidence } });
  const properties = details.result.properties.with(at, { ...details.result.properties[at]!, verdict: "invalid" });
  const failed = { ...details.result, verdict: "failed", properties } as const;
  return { ...result, summary: failed, details: { ...details, verdicts, result: failed } };
}

/** Returns true if the run's checker ran out of steps without naming a call at which it got stuck. */
function needsMoreSteps(result: PoolResult | undefined): boolean {
  const verdicts = result?.type === "done" && result.summary.verdict === "unknown" ? result.details?.verdicts : [];
  return !!verdicts?.some(({ verdict: it }) => it.kind === "unknown" && it.progress.steps > 0 && !it.unexplained);
}

function isOfLiveness({ details }: Failing): boolean {
  return details.verdicts.some(({ verdict }) => verdict.kind === "invalid" && verdict.evidence.sort === "liveness");
}

export class Candidates {
  readonly #batchRunner: BatchRunner;
  readonly #as: RunsAs;
  readonly #kept: readonly Signature[];
  readonly #isBrief: boolean;

  constructor(batchRunner: BatchRunner, as: RunsAs, failing: Failing, kept: readonly Signature[]) {
    this.#batchRunner = batchRunner;
    const { result } = failing.details;
    this.#as = { ...as, ...knownLoopOf(result), eventsMax: Math.ceil(result.events * TIMES_MAX) };
    this.#kept = kept;
    // Use brief checks only for the checker of a plain model, which names one failing call. Other checkers use their
    // steps to find a smaller proof.
    this.#isBrief = failing.details.verdicts.some(
      ({ verdict }) => verdict.kind === "invalid" && "failing" in Object(verdict.evidence.details),
    );
  }

  /**
   * Returns, for each input, whether a short run suggests that it fails like `smallest`. Undefined if the search was
   * stopped before that input ran.
   */
  async mayFail(inputs: readonly WholeInput[], smallest: Failing): Promise<readonly (boolean | undefined)[]> {
    return (await this.#seek(inputs, smallest, {})).map((found) => (found === undefined ? found : found !== null));
  }

  /**
   * Runs provisional attempts with short runs only. Returns for each input its failing run, null if it is rejected, or
   * undefined if the search was stopped first.
   */
  runProvisionally(inputs: readonly WholeInput[], smallest: Failing): Promise<readonly (Failing | null | undefined)[]> {
    return this.#seek(inputs, smallest, isOfLiveness(smallest) ? { patienceUs: PATIENCE_US } : {}, true);
  }

  async #seek(
    inputs: readonly WholeInput[],
    smallest: Failing,
    options: Pick<RunsAs, "patienceUs">,
    isProvisional = false,
  ): Promise<(Failing | null | undefined)[]> {
    const as = { ...seeking(this.#as, this.#kept[0]!.property, smallest), ...options }; // `#kept` is never empty
    const results = (await this.#runBriefly(as, inputs)).map((result) => result && suspected(result, smallest));
    // Also accept a run with the same signature. A short run has no overtime, so it cannot show a late recovery as a
    // kind of failure. The full run decides later.
    const [like] = signaturesOf(smallest.details).filter(({ property }) => property === as.soughtProperty);
    const alike = (result: PoolResult): Failing | null => {
      if (result.type !== "done" || result.details === null || like === undefined) return null;
      if (isProvisional && proofOf(result.details).length > 0) return null;
      return signaturesOf(result.details).some((each) => isSameSignature(each, like))
        ? failingOf(result.details)
        : null;
    };
    return results.map((result) => {
      const found = result && (failingIn(result, this.#kept) ?? alike(result));
      return found && { ...found, isUnproved: true };
    });
  }

  /** Runs the inputs in full, for `confirm`. A result is undefined if the search was stopped before that input ran. */
  runWhole(inputs: readonly WholeInput[]): Promise<readonly (PoolResult | undefined)[]> {
    return this.#runBriefly(this.#as, inputs);
  }

  /**
   * Checks a promising input with a full run, or with the given result `whole`. Returns the failing run, null if it
   * does not fail in the same way, or undefined if the search was stopped.
   */
  async confirm(input: WholeInput, smallest: Failing, whole?: PoolResult): Promise<Failing | null | undefined> {
    const result = whole ?? (await this.runWhole([input]))[0];
    const likely = result && failingIn(suspected(result, smallest), this.#kept);
    const found = likely && (failingIn(result, this.#kept) ?? { ...likely, isUnproved: true as const });
    if (!found || found.details.result.virtualUs <= smallest.details.result.virtualUs * TIMES_MAX) return found;
    const [isInTime] = await this.mayFail([input], smallest);
    return isInTime === false ? null : isInTime && found;
  }

  /**
   * Runs a failing input again with the checker's full step budget. Returns null unless it still fails in the same way.
   */
  async prove({ input }: Failing): Promise<Failing | null> {
    const [result] = await this.#batchRunner.run(this.#as, [input]);
    return result === undefined ? null : failingIn(result, this.#kept);
  }

  async #runBriefly(as: RunsAs, inputs: readonly WholeInput[]): Promise<(PoolResult | undefined)[]> {
    if (!this.#isBrief) return [...(await this.#batchRunner.run(as, inputs))];
    const results = [...(await this.#batchRunner.run({ ...as, stepsShare: STEPS_SHARE }, inputs))];
    for (const [i, input] of inputs.entries())
      if (needsMoreSteps(results[i])) [results[i]] = await this.#batchRunner.run(as, [input]);
    return results;
  }
}
