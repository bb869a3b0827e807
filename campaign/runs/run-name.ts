/** The names of runs. Output calls a name a seed only if `--seed` repeats its run. */
import { isAimedRun, isGuidedRun } from "../search/strategy.ts";

/** What tells one run of a campaign from every other. */
export type RunName = { readonly scenario: string; readonly seed: string; readonly corpusId?: string };

/** A stored input keeps its seed, although it may be shrunk, varied, or drawn by other sources. */
export type RunOrigin = { readonly isCorpus?: boolean | undefined; readonly isRepro?: boolean | undefined };

export type Named = RunOrigin & { readonly seed: string };

/** For a run whose faults its campaign chose: its kind, and the base of that campaign. Null for a seed. */
export function derivedRun(name: string): { readonly kind: string; readonly base: string } | null {
  const baseBefore = (parts: number): string => name.split("/").slice(0, -parts).join("/");
  if (isGuidedRun(name)) return { kind: "guided", base: baseBefore(3) };
  if (isAimedRun(name)) return { kind: "aimed", base: baseBefore(2) };
  return /\/directed-[\w-]+$/.test(name) ? { kind: "directed", base: baseBefore(1) } : null;
}

/** Ends the name of a failure that the previous round of `--watch` has found. It runs as an entry of the corpus. */
export const LAST_FAILURE = "/again";

export function isLastFailure({ seed, isCorpus }: Named): boolean {
  return isCorpus === true && seed.endsWith(LAST_FAILURE);
}

export function isSeed({ seed, isCorpus, isRepro }: Named): boolean {
  return !isCorpus && !isRepro && derivedRun(seed) === null;
}

/** Such as `seed "b/1"` or `aimed run "b/aimed/0"`. */
export function runLabel(run: Named, show: (name: string) => string = JSON.stringify): string {
  if (isLastFailure(run)) return `repro of ${show(run.seed.slice(0, -LAST_FAILURE.length))}`;
  const name = show(run.seed);
  if (isSeed(run)) return `seed ${name}`;
  return run.isRepro ? `repro of ${name}` : `${run.isCorpus ? "corpus" : derivedRun(run.seed)!.kind} run ${name}`;
}
