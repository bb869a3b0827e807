/**
 * Runs candidates for as little as the answer needs. Most do not fail, so each is first asked for the one failure alone,
 * and only until it should have come; a candidate that fails is then run whole, since it may fail in another way, too.
 *
 * To rule out every order of a long history can take longer than its run. So a candidate gets few steps for that, and
 * counts as failing if they end at a call of the last proof. shrink.ts proves the result.
 */
import type { Operation } from "../../checkers/history.ts";
import { SPECIFICATION_PROPERTY } from "../../run/specification/validation.ts";
import type { PoolResult } from "../workers/pool.ts";
import { isSameSignature, kindsOf, type Signature, signaturesOf } from "../failures/signature.ts";
import { type Failing, failingOf, proofOf } from "./failing.ts";
import type { Laboratory, RunsAs } from "./laboratory.ts";
import type { WholeInput } from "../../run/resolve.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";

/** A candidate that needs this much more than the recorded run, in events or in virtual time, is refused. */
const TIMES_MAX = 1.5;
const STEPS_SHARE = 0.04;
/** In a hasty attempt, a condition that is false for this long after healing counts as violated. */
const PATIENCE_US = 3_000_000;

/** How to run a variant of `failing` only to see whether it violates `property` at about the same time. */
export function seeking(as: RunsAs, property: string, { details }: Failing): RunsAs & { readonly untilUs: number } {
  const untilUs = Math.ceil(details.result.virtualUs * TIMES_MAX);
  const isValidating = as.isValidating === true && property === SPECIFICATION_PROPERTY;
  return { ...as, isValidating, soughtProperty: property, untilUs };
}

/**
 * The failing run in a result, when it fails with these kinds or some of them, the first one among them, and with
 * nothing else.
 */
export function failingIn(result: PoolResult, kept: readonly Signature[]): Failing | null {
  if (result.type !== "done" || result.details === null || result.summary.verdict !== "failed") return null;
  const { details } = result;
  const found = kindsOf(details);
  const isKept = found.some((each) => isSameSignature(each, kept[0]!)); // what failed has a signature
  if (!isKept || !found.every((each) => kept.some((other) => isSameSignature(each, other)))) return null;
  return failingOf(details);
}

/** The result as a failure, if its only doubt is about a call like one in the proof of `smallest`. */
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

/** Its checker has run out of steps, and names no call. */
function needsMoreSteps(result: PoolResult | undefined): boolean {
  const verdicts = result?.type === "done" && result.summary.verdict === "unknown" ? result.details?.verdicts : [];
  return !!verdicts?.some(({ verdict: it }) => it.kind === "unknown" && it.progress.steps > 0 && !it.unexplained);
}

function isOfLiveness({ details }: Failing): boolean {
  return details.verdicts.some(({ verdict }) => verdict.kind === "invalid" && verdict.evidence.sort === "liveness");
}

export class Candidates {
  readonly #laboratory: Laboratory;
  readonly #as: RunsAs;
  readonly #kept: readonly Signature[];
  readonly #isBrief: boolean;

  constructor(laboratory: Laboratory, as: RunsAs, failing: Failing, kept: readonly Signature[]) {
    this.#laboratory = laboratory;
    const { result } = failing.details;
    this.#as = { ...as, ...knownLoopOf(result), eventsMax: Math.ceil(result.events * TIMES_MAX) };
    this.#kept = kept;
    // Only the checker of a plain model names one failing call. Others spend their steps on a smaller proof.
    this.#isBrief = failing.details.verdicts.some(
      ({ verdict }) => verdict.kind === "invalid" && "failing" in Object(verdict.evidence.details),
    );
  }

  /** Whether each of them may fail as `smallest` does; undefined where the search was ended before. */
  async mayFail(inputs: readonly WholeInput[], smallest: Failing): Promise<readonly (boolean | undefined)[]> {
    return (await this.#seek(inputs, smallest, {})).map((found) => (found === undefined ? found : found !== null));
  }

  /** The failing runs of hasty attempts; null for one that is refused, undefined where the search was ended before. */
  runHastily(inputs: readonly WholeInput[], smallest: Failing): Promise<readonly (Failing | null | undefined)[]> {
    return this.#seek(inputs, smallest, isOfLiveness(smallest) ? { patienceUs: PATIENCE_US } : {}, true);
  }

  async #seek(
    inputs: readonly WholeInput[],
    smallest: Failing,
    options: Pick<RunsAs, "patienceUs">,
    isHasty = false,
  ): Promise<(Failing | null | undefined)[]> {
    const as = { ...seeking(this.#as, this.#kept[0]!.property, smallest), ...options }; // what failed has a signature
    const results = (await this.#runBriefly(as, inputs)).map((result) => result && suspected(result, smallest));
    // Such a run has no overtime, so a late recovery shows only in its signature. The whole run decides.
    const [like] = signaturesOf(smallest.details).filter(({ property }) => property === as.soughtProperty);
    const alike = (result: PoolResult): Failing | null => {
      if (result.type !== "done" || result.details === null || like === undefined) return null;
      if (isHasty && proofOf(result.details).length > 0) return null;
      return signaturesOf(result.details).some((each) => isSameSignature(each, like))
        ? failingOf(result.details)
        : null;
    };
    return results.map((result) => {
      const found = result && (failingIn(result, this.#kept) ?? alike(result));
      return found && { ...found, isUnproved: true };
    });
  }

  /** The results for `confirm`; undefined where the search was ended before. */
  runWhole(inputs: readonly WholeInput[]): Promise<readonly (PoolResult | undefined)[]> {
    return this.#runBriefly(this.#as, inputs);
  }

  /** The whole run of one that may fail; null when it does not fail in the same way, undefined when the search ended. */
  async confirm(input: WholeInput, smallest: Failing, whole?: PoolResult): Promise<Failing | null | undefined> {
    const result = whole ?? (await this.runWhole([input]))[0];
    const likely = result && failingIn(suspected(result, smallest), this.#kept);
    const found = likely && (failingIn(result, this.#kept) ?? { ...likely, isUnproved: true as const });
    if (!found || found.details.result.virtualUs <= smallest.details.result.virtualUs * TIMES_MAX) return found;
    const [isInTime] = await this.mayFail([input], smallest);
    return isInTime === false ? null : isInTime && found;
  }

  /** Runs it with all steps. Null if it is not proved to fail in the same way. */
  async prove({ input }: Failing): Promise<Failing | null> {
    const [result] = await this.#laboratory.run(this.#as, [input]);
    return result === undefined ? null : failingIn(result, this.#kept);
  }

  async #runBriefly(as: RunsAs, inputs: readonly WholeInput[]): Promise<(PoolResult | undefined)[]> {
    if (!this.#isBrief) return [...(await this.#laboratory.run(as, inputs))];
    const results = [...(await this.#laboratory.run({ ...as, stepsShare: STEPS_SHARE }, inputs))];
    for (const [i, input] of inputs.entries())
      if (needsMoreSteps(results[i])) [results[i]] = await this.#laboratory.run(as, [input]);
    return results;
  }
}
