/** The names and origins of runs. Output calls a name a seed only if `--seed` repeats its run. */
import { episodeNumber } from "../../run/episodes/episodes.ts";

/** How output introduces the name of a run of each origin. */
const LABELS = {
  seed: "seed",
  added: "seed",
  covering: "seed",
  episodes: "seed",
  aimed: "aimed run",
  guided: "guided run",
  directed: "directed run",
  baseline: "baseline run",
  corpus: "corpus run",
  "last-failure": "repro of",
} as const;

/** Why a campaign has a run (docs/reference/store.md). */
export type Origin = keyof typeof LABELS;

export type RunOrigin = {
  /** Default: "corpus" with `isCorpus`, and otherwise "seed". */
  readonly origin?: Origin | undefined;
  readonly isCorpus?: boolean | undefined;
  /** A stored input keeps its seed, although it may be shrunk, varied, or drawn by other sources. */
  readonly isRepro?: boolean | undefined;
};

/** Identifies a run within its campaign. */
export type RunName = {
  readonly scenario: string;
  readonly seed: string;
  readonly corpusId?: string;
  readonly origin?: Origin;
};

export type Named = RunOrigin & { readonly seed: string };

export function originOf({ origin, isCorpus }: RunOrigin): Origin {
  return origin ?? (isCorpus === true ? "corpus" : "seed");
}

/** The fields with which a row of a report refers to a run. It has an origin only if output depends on that. */
export function referenceTo(run: Named): { readonly seed: string; readonly isCorpus?: true; readonly origin?: Origin } {
  const { seed, isCorpus } = run;
  const origin = originOf(run);
  const isNeeded = isSeed(run) ? origin === "episodes" : origin !== "corpus";
  return { seed, ...(isCorpus && { isCorpus }), ...(isNeeded && { origin }) };
}

/** The origin that a name suggests. Only the results of 0.8.0 and earlier have nothing better: any base can mislead. */
export function originByName({ seed, isCorpus }: Named): Origin | undefined {
  if (isCorpus === true) return seed.endsWith("/again") ? "last-failure" : undefined;
  if (/\/(coverage|portfolio)\/\d+\/\d+$/.test(seed)) return "guided";
  if (/\/aimed\/\d+$/.test(seed)) return "aimed";
  if (/\/directed-[\w-]+$/.test(seed)) return "directed";
  return episodeNumber(seed) === null ? undefined : "episodes";
}

/** How many parts a campaign appends to its base, to name a run whose faults it has chosen. */
const NAME_PARTS: { readonly [Each in Origin]?: number } = { guided: 3, aimed: 2, directed: 1 };

/** The base of the campaign that has chosen the faults of this run. Undefined for other runs. */
export function baseOf(run: Named): string | undefined {
  const parts = NAME_PARTS[originOf(run)];
  return parts === undefined ? undefined : run.seed.split("/").slice(0, -parts).join("/");
}

/** A failure that the previous round of `--watch` has found. It runs like an entry of the corpus. */
export function isLastFailure({ origin }: RunOrigin): boolean {
  return origin === "last-failure";
}

export function isSeed(run: RunOrigin): boolean {
  return !run.isRepro && LABELS[originOf(run)] === "seed";
}

/** Such as `seed "b/1"` or `aimed run "b/aimed/0"`. */
export function runLabel(run: Named, show: (name: string) => string = JSON.stringify): string {
  // A later release may have more origins.
  return `${run.isRepro ? "repro of" : (LABELS[originOf(run)] ?? "run")} ${show(run.seed)}`;
}
