/** The result of a mutation test, as `--json` prints it (docs/campaigns/mutation.md). */
import { FORMAT_VERSIONS } from "../store/formats.ts";
import type { Baseline } from "./baseline.ts";
import { diffOf, type Mutant } from "./mutant.ts";
import type { Prepared } from "./prepare.ts";
import type { MutationChoice } from "./store.ts";
import type { Trial } from "./trial.ts";

/** A mutant with its diff and its result. Its status is "pending" if the test was interrupted before it was decided. */
export type ReportedMutant = Mutant & { readonly diff: string } & (Trial | { readonly status: "pending" });

export type MutationReport = {
  readonly format: number;
  readonly choice: MutationChoice;
  readonly scenarios: readonly string[];
  /** The files that have mutants. `unloaded` lists those that no scenario loaded. */
  readonly files: readonly string[];
  readonly unloaded: readonly string[];
  /** The total number of mutants in the files, before sampling. */
  readonly total: number;
  readonly baseline: { readonly runs: number; readonly cpuMs: number };
  /** The number of mutants with each result. `check`, `exception` and `timeout` count killed mutants, by cause. */
  readonly counts: Readonly<Record<"check" | "exception" | "timeout" | "survived" | "unreached" | "pending", number>>;
  /** The percentage of finished mutants that were killed, or null if no mutant is finished. */
  readonly score: number | null;
  readonly mutants: readonly ReportedMutant[];
};

type Found = {
  readonly baseline: Baseline;
  readonly trials: ReadonlyMap<string, Trial>;
  readonly unloaded: readonly string[];
};

export function reportOf(prepared: Prepared, { baseline, trials, unloaded }: Found): MutationReport {
  const { choice, scenarios, texts, total } = prepared;
  const mutants = prepared.mutants.map(
    (mutant): ReportedMutant => ({
      ...mutant,
      ...(trials.get(mutant.id) ?? { status: "pending" }),
      diff: diffOf(mutant, texts.get(mutant.file)!),
    }),
  );
  const counts = { check: 0, exception: 0, timeout: 0, survived: 0, unreached: 0, pending: 0 };
  for (const mutant of mutants) counts[mutant.status === "killed" ? mutant.kill!.by : mutant.status]++;
  const finished = mutants.length - counts.pending;
  return {
    format: FORMAT_VERSIONS.mutation,
    choice,
    scenarios: scenarios.map(({ ref }) => ref.name),
    files: [...texts.keys()],
    unloaded,
    total,
    baseline: { runs: baseline.runs.size, cpuMs: baseline.cpuMs },
    counts,
    score: finished === 0 ? null : (100 * (counts.check + counts.exception + counts.timeout)) / finished,
    mutants,
  };
}
