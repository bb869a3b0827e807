/**
 * How much is left to see: what each run of a scenario showed is counted, and how rare the rare things are says how many
 * there are that no run has shown yet.
 *
 * Things are abstract states (where runs record them), marks, reachability properties that were true, kinds of failure,
 * and pairs of kinds of faults that both made a difference.
 *
 * The expected number of new ones in the next run is that of the things seen in one run alone, divided by the runs
 * (Good and Turing; Good, "The population frequencies of species", Biometrika 40, 1953). Nothing here depends on the
 * order of the runs: any number of workers, and merged shards, come to the same.
 */
import { STATES_MAX } from "../../run/states.ts";
import type { RunLine } from "../store/run-line.ts";

/** What a run has shown. */
export type Showing = Pick<RunLine, "marks" | "sometimes" | "faults" | "signature" | "states">;

export type NoveltyReport = {
  /** How many distinct coverage items were reached. `once` of them were reached by only one run. */
  readonly seen: number;
  readonly once: number;
  /** The expected number of new items in the next run; at least 1 divided by the number of runs. */
  readonly perRun: number;
  /** How many more runs would halve `perRun`; null if there are too few rare items for an estimate. */
  readonly halvedAfter: number | null;
  /** `perRun` after fewer runs, averaged over all orders of the runs. */
  readonly curve: readonly { readonly runs: number; readonly perRun: number }[];
};

/** Fewer runs say nothing. */
export const ESTIMATE_RUNS_MIN = 10;

/** Beyond this many different things no further ones are counted: a name that holds a number would fill the memory. */
const THINGS_MAX = STATES_MAX + 100_000;

export class Novelty {
  /** In how many runs each thing was seen. */
  readonly #runsOf: Map<string, number> = new Map();
  runs = 0;

  /** Returns the things that no run before has shown. */
  add(line: Showing): string[] {
    this.runs++;
    const discoveries: string[] = [];
    for (const thing of thingsOf(line)) {
      const before = this.runsWith(thing);
      if (before === 0 && this.#runsOf.size >= THINGS_MAX) continue;
      if (before === 0) discoveries.push(thing);
      this.#runsOf.set(thing, before + 1);
    }
    return discoveries;
  }

  runsWith(thing: string): number {
    return this.#runsOf.get(thing) ?? 0;
  }

  /** Things that one run alone has shown. */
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

  /** At 1, 2, 5, 10, 20, … runs: how many things the next one shows that these have not (rarefaction). */
  #curve(): NoveltyReport["curve"] {
    const counts = [...this.#runsOf.values()];
    return steps(this.runs).map((runs) => {
      const expected = counts.reduce((sum, seen) => sum + firstSeenAfter(runs, seen, this.runs), 0);
      return { runs, perRun: rounded(expected) };
    });
  }
}

/** Of `once` things seen in one run alone among `runs`. One that was just missed would be one in all runs. */
export function perRun(once: number, runs: number): number {
  return runs === 0 ? 1 : rounded(Math.max(once, 1) / runs);
}

export function stateThing(state: number): string {
  return `state ${state}`;
}

/** Names of what a run has shown. */
export function* thingsOf({ marks, sometimes, faults, signature, states = [] }: Showing): Generator<string> {
  for (const [state] of states) yield stateThing(state);
  for (const name of Object.keys(marks)) yield `mark ${name}`;
  for (const [name, isTrue] of Object.entries(sometimes)) if (isTrue) yield `sometimes ${name}`;
  if (signature !== undefined) yield `failure ${signature}`;
  const effective = Object.entries(faults).flatMap(([kind, counts]) => (counts.effective > 0 ? [kind] : []));
  effective.sort();
  for (const [i, first] of effective.entries())
    for (const second of effective.slice(i)) yield `faults ${first}+${second}`;
}

/**
 * The extrapolation of Chao et al., "Rarefaction and extrapolation with Hill numbers" (Ecological Monographs 84, 2014),
 * for samples with several things each: with every run the rate falls by the same share.
 */
function halvedAfter(runs: number, once: number, twice: number): number | null {
  if (once === 0 || runs < 2) return null;
  const pairs = twice === 0 ? (once * (once - 1)) / 2 : (once * once) / (2 * twice);
  const unseen = ((runs - 1) / runs) * pairs;
  if (unseen === 0) return null;
  return Math.ceil(Math.log(0.5) / Math.log1p(-once / (runs * unseen + once)));
}

/** The chance that a thing of `seen` of all runs is in none of the first `runs` and in the next, in a random order. */
function firstSeenAfter(runs: number, seen: number, all: number): number {
  if (all - seen < runs) return 0;
  const missed =
    logFactorial(all - seen) + logFactorial(all - runs) - logFactorial(all - seen - runs) - logFactorial(all);
  return (Math.exp(missed) * seen) / (all - runs);
}

/** Stirling's series; exact to ten digits from 10 on, and below that added up. */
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
