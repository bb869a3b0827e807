/**
 * Estimates how much new behaviour further runs would reach, from how many coverage items were seen only rarely.
 *
 * The coverage items are abstract states if runs record them, marks, reachability properties that were true,
 * kinds of failure, and pairs of fault kinds that both had an effect.
 *
 * The expected number of new items in the next run is the number of items seen in exactly one run, divided by the
 * number of runs (the Good-Turing estimate; Good, "The population frequencies of species", Biometrika 40, 1953).
 * Nothing depends on the order of the runs, so any number of workers, and merged shards, give the same result.
 */
import { STATES_MAX } from "../../run/states.ts";
import type { RunLine } from "../store/run-line.ts";

/** The fields of a run's result from which its coverage items are derived. */
export type RunCoverage = Pick<RunLine, "marks" | "sometimes" | "faults" | "signature" | "states">;

export type NoveltyReport = {
  /** How many distinct coverage items were reached. `once` of them were reached by only one run. */
  readonly seen: number;
  readonly once: number;
  /** The expected number of new coverage items in the next run. It is at least 1 divided by the number of runs. */
  readonly perRun: number;
  /**
   * How many more runs would halve the rate of new coverage (`perRun`). Null if there are too few rare items for an
   * estimate.
   */
  readonly halvedAfter: number | null;
  /**
   * The expected number of new coverage items per run after smaller numbers of runs, averaged over all orders of the
   * runs.
   */
  readonly curve: readonly { readonly runs: number; readonly perRun: number }[];
};

/** Minimum number of runs per scenario before the novelty estimate may stop a campaign. */
export const ESTIMATE_RUNS_MIN = 10;

/**
 * Maximum number of distinct coverage items tracked. Names that contain a number would otherwise exhaust the memory.
 */
const ITEMS_MAX = STATES_MAX + 100_000;

export class Novelty {
  /** For each coverage item, the number of runs that reached it. */
  readonly #runsOf: Map<string, number> = new Map();
  runs = 0;

  /** Counts a run's coverage items, and returns those that no earlier run reached. */
  add(line: RunCoverage): string[] {
    this.runs++;
    const discoveries: string[] = [];
    for (const item of coverageItemsOf(line)) {
      const before = this.runsWith(item);
      if (before === 0 && this.#runsOf.size >= ITEMS_MAX) continue;
      if (before === 0) discoveries.push(item);
      this.#runsOf.set(item, before + 1);
    }
    return discoveries;
  }

  runsWith(item: string): number {
    return this.#runsOf.get(item) ?? 0;
  }

  /** The number of coverage items that exactly one run reached. */
  get once(): number {
    return this.#seenIn(1);
  }

  report(): NoveltyReport {
    const { runs, once } = this;
    return {
      seen: this.#runsOf.size,
      once,
      perRun: perRun(once, runs),
      halvedAfter: halvedAfter(runs, once, this.#seenIn(2)),
      curve: this.#curve(),
    };
  }

  #seenIn(runs: number): number {
    let count = 0;
    for (const seen of this.#runsOf.values()) if (seen === runs) count++;
    return count;
  }

  /** Returns the rarefaction curve: the expected number of new items in the next run, after 1, 2, 5, 10, 20, … runs. */
  #curve(): NoveltyReport["curve"] {
    const counts = [...this.#runsOf.values()];
    return steps(this.runs).map((runs) => {
      const expected = counts.reduce((sum, seen) => sum + firstSeenAfter(runs, seen, this.runs), 0);
      return { runs, perRun: rounded(expected) };
    });
  }
}

/**
 * Returns the expected number of new items per run, if `once` items were each seen in only one of `runs` runs. `once`
 * counts as at least 1, since a rare item may just have been missed.
 */
export function perRun(once: number, runs: number): number {
  return runs === 0 ? 1 : rounded(Math.max(once, 1) / runs);
}

export function stateItem(state: number): string {
  return `state ${state}`;
}

/** Yields the names of the coverage items that a run reached. */
export function* coverageItemsOf({ marks, sometimes, faults, signature, states = [] }: RunCoverage): Generator<string> {
  for (const [state] of states) yield stateItem(state);
  for (const name of Object.keys(marks)) yield `mark ${name}`;
  for (const [name, isTrue] of Object.entries(sometimes)) if (isTrue) yield `sometimes ${name}`;
  if (signature !== undefined) yield `failure ${signature}`;
  const effective = Object.entries(faults).flatMap(([kind, counts]) => (counts.effective > 0 ? [kind] : []));
  effective.sort();
  for (const [i, first] of effective.entries())
    for (const second of effective.slice(i)) yield `faults ${first}+${second}`;
}

/**
 * Estimates how many more runs would halve the rate of new items, or returns null without enough data. It assumes that
 * each run lowers the rate by the same fraction, as in the extrapolation for incidence data of Chao et al.,
 * "Rarefaction and extrapolation with Hill numbers" (Ecological Monographs 84, 2014).
 */
function halvedAfter(runs: number, once: number, twice: number): number | null {
  if (once === 0 || runs < 2) return null;
  const pairs = twice === 0 ? (once * (once - 1)) / 2 : (once * once) / (2 * twice);
  const unseen = ((runs - 1) / runs) * pairs;
  if (unseen === 0) return null;
  return Math.ceil(Math.log(0.5) / Math.log1p(-once / (runs * unseen + once)));
}

/**
 * Returns the probability that an item reached by `seen` of `all` runs first appears in run `runs + 1`, if the runs are
 * shuffled.
 */
function firstSeenAfter(runs: number, seen: number, all: number): number {
  if (all - seen < runs) return 0;
  const missed =
    logFactorial(all - seen) + logFactorial(all - runs) - logFactorial(all - seen - runs) - logFactorial(all);
  return (Math.exp(missed) * seen) / (all - runs);
}

/**
 * Returns ln(n!). It is computed directly below 10, and from there on with Stirling's series, which is accurate to ten
 * digits.
 */
function logFactorial(n: number): number {
  if (n < 10) {
    let product = 1;
    for (let i = 2; i <= n; i++) product *= i;
    return Math.log(product);
  }
  return n * Math.log(n) - n + Math.log(2 * Math.PI * n) / 2 + 1 / (12 * n) - 1 / (360 * n * n * n);
}

function steps(runs: number): number[] {
  const all: number[] = [];
  for (let decade = 1; decade < runs; decade *= 10) all.push(...[1, 2, 5].map((digit) => digit * decade));
  return all.filter((step) => step < runs);
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}
