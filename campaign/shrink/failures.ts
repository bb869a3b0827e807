/**
 * The failures of a campaign, made smaller after its end: one example of each kind, all within one budget of
 * time.
 */
import * as path from "node:path";
import { hasSpecification } from "../../run/specification/validation.ts";
import type { Cataloged } from "../catalog.ts";
import type { FailureKind } from "../failures/kinds.ts";
import type { FailureDetails } from "../workers/protocol.ts";
import { failureRepro, Provenance, readRepro, type ShrinkRecord } from "../failures/repro.ts";
import { writeWhole } from "../store/store.ts";
import { StoredFailure } from "../store/stored-failure.ts";
import { type LaboratoryOptions, RunnerLaboratory } from "./laboratory.ts";
import { keptFirst, reproduce } from "./recorded.ts";
import { everyPass } from "./passes.ts";
import { type ShrinkProgress, shrink } from "./shrink.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";

export type ShrunkFailure = FailureKind & {
  readonly file: string;
  readonly record: ShrinkRecord;
  /** The smallest run. */
  readonly details: FailureDetails;
};

export type FailureLimits = {
  readonly workers: number;
  readonly budgetMs: number;
  /** The first step of each failure may go on until this much time has passed. Default: `budgetMs`. */
  readonly firstStepsMs?: number;
  /** For each failure. */
  readonly attemptsMax?: number;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((kind: FailureKind, progress: ShrinkProgress) => void) | undefined;
  /** Called for each attempt. */
  readonly onRun?: LaboratoryOptions["onRun"];
};

/** Whether its first run violates this property. */
export function isFailureOf({ first }: Pick<FailureKind, "first">, property: string | undefined): boolean {
  return first.properties.some(({ name, verdict }) => name === property && verdict === "invalid");
}

/** Writes `shrunk.json` next to the repro of each kind that could be made smaller. */
export async function shrinkFailures(
  kinds: readonly FailureKind[],
  entries: readonly Cataloged[],
  { workers, budgetMs, firstStepsMs = budgetMs, attemptsMax, signal, onProgress, onRun }: FailureLimits,
  onShrunk: (failure: ShrunkFailure) => void,
): Promise<void> {
  const endMs = performance.now() + budgetMs;
  const firstUntilMs = performance.now() + firstStepsMs;
  const timeout = AbortSignal.timeout(firstStepsMs);
  const provenance = new Provenance();
  const laboratory = new RunnerLaboratory({
    workers,
    use: "any",
    onRun,
    signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
  });
  try {
    for (const [i, kind] of kinds.entries()) {
      const entry = entries.find(({ scenario }) => scenario.name === kind.first.scenario);
      if (entry === undefined || kind.first.repro === null) continue;
      const repro = readRepro(kind.first.repro);
      const isValidating = repro.isValidated === true && hasSpecification(entry.scenario);
      const as = { scenario: entry.ref, isValidating, ...knownLoopOf(kind.first) };
      const found = await reproduce(laboratory, as, repro, true);
      if (found.kind !== "failing") continue;
      // What one failure leaves of its share is for those after it.
      const untilMs = performance.now() + (endMs - performance.now()) / (kinds.length - i);
      const limits = {
        untilMs,
        firstUntilMs,
        pass: everyPass(entry.scenario),
        onProgress: (progress: ShrinkProgress) => onProgress?.(kind, progress),
        ...(attemptsMax === undefined ? {} : { attemptsMax }),
      };
      const kept = keptFirst(found.signatures, kind.kind);
      const { smallest, record } = await shrink(laboratory, as, found.failing, kept, limits);
      const file = new StoredFailure(path.dirname(kind.first.repro)).path("shrunk");
      const shrunk = {
        ...failureRepro(entry.ref, smallest.details, provenance),
        sources: repro.sources,
        shrunk: record,
      };
      writeWhole(file, `${JSON.stringify(shrunk, null, 1)}\n`);
      onShrunk({ ...kind, file, record, details: smallest.details });
    }
  } finally {
    laboratory.close();
  }
}
