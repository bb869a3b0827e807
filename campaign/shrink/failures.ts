/**
 * The failures of a campaign, made smaller after its end: the first one of each signature, all within one budget of
 * time.
 */
import * as path from "node:path";
import { hasSpecification } from "../../run/validation.ts";
import { compareSeeds } from "../seed-order.ts";
import type { Cataloged } from "../catalog.ts";
import type { FailureDetails } from "../protocol.ts";
import { makeRepro, Provenance, readRepro, type ShrinkRecord } from "../repro.ts";
import type { RunLine } from "../run-line.ts";
import { writeWhole } from "../store.ts";
import { StoredFailure } from "../stored-failure.ts";
import { type LaboratoryOptions, RunnerLaboratory } from "./laboratory.ts";
import { reproduce } from "./recorded.ts";
import { everyPass } from "./passes.ts";
import { type ShrinkProgress, shrink } from "./shrink.ts";

/** Failures with one signature. */
export type FailureKind = {
  readonly signature: string;
  /** The first by seed. */
  readonly first: RunLine;
  readonly runs: number;
};

export type ShrunkFailure = FailureKind & {
  readonly file: string;
  readonly record: ShrinkRecord;
  /** The smallest run. */
  readonly details: FailureDetails;
};

export type FailureLimits = {
  readonly workers: number;
  readonly budgetMs: number;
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

/** Sorts failures by kind as they come. What is kept does not grow with the campaign. */
export class FailureKinds {
  readonly #kinds: Map<string, FailureKind> = new Map();

  add(line: RunLine): void {
    const { scenario, seed, signature, repro } = line;
    if (signature === undefined) return;
    const key = JSON.stringify([scenario, signature]);
    const before = this.#kinds.get(key);
    // Beyond the first failures of a campaign there are no repros.
    const isFirst = repro !== null && (before === undefined || compareSeeds(seed, before.first.seed) < 0);
    if (isFirst) this.#kinds.set(key, { signature, first: line, runs: (before?.runs ?? 0) + 1 });
    else if (before !== undefined) this.#kinds.set(key, { ...before, runs: before.runs + 1 });
  }

  /** The same lines, added as they are read. */
  *adding(lines: Iterable<RunLine>): Generator<RunLine> {
    for (const line of lines) {
      this.add(line);
      yield line;
    }
  }

  /** By scenario and signature, whatever came first: the same with any number of workers. */
  list(): readonly FailureKind[] {
    return [...this.#kinds].sort(([x], [y]) => (x < y ? -1 : 1)).map(([, kind]) => kind);
  }
}

/** Writes `shrunk.json` next to the repro of each kind that could be made smaller. */
export async function shrinkFailures(
  kinds: readonly FailureKind[],
  entries: readonly Cataloged[],
  { workers, budgetMs, attemptsMax, signal, onProgress, onRun }: FailureLimits,
  onShrunk: (failure: ShrunkFailure) => void,
): Promise<void> {
  const endMs = performance.now() + budgetMs;
  const timeout = AbortSignal.timeout(budgetMs);
  const provenance = new Provenance();
  const laboratory = new RunnerLaboratory({
    workers,
    onRun,
    signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
  });
  try {
    for (const [i, kind] of kinds.entries()) {
      const entry = entries.find(({ scenario }) => scenario.name === kind.first.scenario);
      if (entry === undefined || kind.first.repro === null) continue;
      const repro = readRepro(kind.first.repro);
      const isValidating = repro.isValidated === true && hasSpecification(entry.scenario);
      const as = { scenario: entry.ref, isValidating };
      const found = await reproduce(laboratory, as, repro, true);
      if (found.kind !== "failing") continue;
      // What one failure leaves of its share is for those after it.
      const untilMs = performance.now() + (endMs - performance.now()) / (kinds.length - i);
      const limits = {
        untilMs,
        pass: everyPass(entry.scenario),
        onProgress: (progress: ShrinkProgress) => onProgress?.(kind, progress),
        ...(attemptsMax === undefined ? {} : { attemptsMax }),
      };
      const { smallest, record } = await shrink(laboratory, as, found.failing, found.signatures, limits);
      const file = new StoredFailure(path.dirname(kind.first.repro)).path("shrunk");
      const shrunk = { ...makeRepro(entry.ref, smallest.details.result, provenance), shrunk: record };
      writeWhole(file, `${JSON.stringify(shrunk, null, 1)}\n`);
      onShrunk({ ...kind, file, record, details: smallest.details });
    }
  } finally {
    laboratory.close();
  }
}
