/** Shrinks the failures of a finished campaign: one example of each kind, all within one time budget. */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Cataloged } from "../catalog.ts";
import type { FailureKind } from "../failures/kinds.ts";
import type { FailureDetails } from "../workers/protocol.ts";
import { failureRepro, Provenance, readRepro, type Repro, type ShrinkRecord } from "../failures/repro.ts";
import { writeWhole } from "../store/store.ts";
import { storyFileOf } from "../store/store-files.ts";
import { StoredFailure } from "../store/stored-failure.ts";
import { describeSignature } from "../failures/signature.ts";
import type { Failing } from "./failing.ts";
import { keptFirst, reproduce, unshrunkText } from "./recorded.ts";
import { firstFailing, smallInputs } from "./small-runs.ts";
import { everyPass } from "./passes.ts";
import { type ShrinkProgress, shrink } from "./shrink.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";
import type { Executor, BatchRunnerOptions } from "../workers/executor.ts";
import { recordedAs } from "../workers/job.ts";
import { forPlans } from "../runs/chosen-kinds.ts";

export type ShrunkFailure = FailureKind & {
  readonly file: string;
  readonly record: ShrinkRecord;
  /** The details of the smallest failing run that shrinking found. */
  readonly details: FailureDetails;
};

/** The results of shrinking a campaign's failures. */
export type Shrinking = {
  readonly shrunk: ShrunkFailure[];
  /** Why a failure was not shrunk, by the path of its repro. */
  readonly unshrunk: Map<string | null, string>;
};

export type FailureLimits = {
  readonly executor: Executor;
  readonly workers: number;
  readonly budgetMs: number;
  /** Time limit for the first step of shrinking each failure, which may exceed `budgetMs`. Default: `budgetMs`. */
  readonly firstStepsMs?: number;
  /** Whether `budgetMs` counts processor time, so that a busy machine shrinks as far as an idle one. */
  readonly isProcessorTime?: boolean;
  /** Maximum number of shrinking attempts per failure. */
  readonly attemptsMax?: number;
  /**
   * The shrunk failures of an earlier `--watch` round. A failure whose shrunk repro still has the same digest is not
   * shrunk again.
   */
  readonly earlier?: readonly { readonly kind: string; readonly shrunk?: Repro }[] | undefined;
  readonly onNotice?: (message: string) => void;
  readonly onProgress?: ((kind: FailureKind, progress: ShrinkProgress) => void) | undefined;
  /** Called for each run that the shrinker executes. */
  readonly onRun?: BatchRunnerOptions["onRun"];
};

/** Returns true if the example run of a kind of failure violates this property. */
export function isFailureOf({ first }: Pick<FailureKind, "first">, property: string | undefined): boolean {
  return first.properties.some(({ name, verdict }) => name === property && verdict === "invalid");
}

/**
 * Shrinks the example of each kind of failure, writes `shrunk.json` next to its repro, and adds the outcome to
 * `results`.
 */
export async function shrinkFailures(
  kinds: readonly FailureKind[],
  entries: readonly Cataloged[],
  given: FailureLimits,
  results: Shrinking,
): Promise<void> {
  const { workers, budgetMs, firstStepsMs = budgetMs, isProcessorTime, attemptsMax } = given;
  const { executor, earlier = [], onProgress, onRun } = given;
  const timeout = AbortSignal.timeout(firstStepsMs);
  const provenance = new Provenance();
  const batchRunner = executor.batchRunner({ workers, use: "any", onRun, signals: [timeout] });
  const nowMs = (): number => (isProcessorTime ? batchRunner.processorMs() : performance.now());
  const endMs = nowMs() + budgetMs;
  const firstUntilMs = nowMs() + firstStepsMs;
  try {
    for (const [i, kind] of kinds.entries()) {
      const entry = entries.find(({ scenario }) => scenario.name === kind.first.scenario);
      if (entry === undefined || kind.first.repro === null) continue;
      const repro = readRepro(kind.first.repro);
      const as = { ...recordedAs(repro, entry), ...knownLoopOf(kind.first) };
      const file = new StoredFailure(path.dirname(kind.first.repro)).path("shrunk");
      const store = ({ details }: Failing, record: ShrinkRecord): void => {
        const shrunk = { ...failureRepro(as, details, provenance), sources: repro.sources, shrunk: record };
        writeWhole(file, `${JSON.stringify(shrunk, null, 1)}\n`);
        fs.rmSync(storyFileOf(file), { force: true });
        results.shrunk.push({ ...kind, file, record, details });
      };
      const before = earlier.find((each) => each.kind === kind.kind && isShrunkFrom(each.shrunk, repro))?.shrunk;
      const again = before && (await reproduce(batchRunner, as, before, true));
      if (again?.kind === "failing" && again.signatures.map(describeSignature).includes(kind.kind)) {
        given.onNotice?.(`${repro.scenario}: the last failure (${kind.kind}) is unchanged, so it is not shrunk again`);
        store(again.failing, before!.shrunk!);
        continue;
      }
      const startMs = nowMs();
      const found = await reproduce(batchRunner, as, repro, true);
      if (found.kind !== "failing") {
        const reason = timeout.aborted ? "no time was left" : unshrunkText(found, repro.property).replace(/\.$/, "");
        results.unshrunk.set(kind.first.repro, reason);
        continue;
      }
      // Divide the remaining time equally among the remaining failures, so that unused time passes to the later ones.
      const untilMs = nowMs() + (endMs - nowMs()) / (kinds.length - i);
      const limits = {
        nowMs,
        proofMs: nowMs() - startMs,
        untilMs,
        firstUntilMs,
        pass: everyPass(forPlans(entry)),
        // Only the default budget, which counts processor time, ends early. A budget set by the user asks for a
        // thorough search.
        endsEarly: isProcessorTime === true,
        isBrief: isProcessorTime === true && entry.scenario.limits?.hasBriefFollowUp === true,
        onProgress: (progress: ShrinkProgress) => onProgress?.(kind, progress),
        ...(attemptsMax === undefined ? {} : { attemptsMax }),
      };
      const kept = keptFirst(found.signatures, kind.kind);
      const inputs = smallInputs(entry.scenario, found.failing);
      const small = await firstFailing(batchRunner, as, inputs, { kept, hasTime: () => nowMs() < untilMs });
      const { smallest, record } = await shrink(batchRunner, as, small ?? found.failing, kept, limits);
      store(smallest, small === null ? record : { ...record, originalSeed: repro.input.seed });
    }
  } finally {
    batchRunner.close();
  }
}

function isShrunkFrom(small: Repro | undefined, { scenario, input }: Repro): boolean {
  return small?.scenario === scenario && (small.shrunk?.originalSeed ?? small.input.seed) === input.seed;
}
