/** Adds up the restarts of a scenario's hosts, and the runs that passed although they tested little. */
import { compareSeeds } from "../runs/seed-order.ts";
import { isAimedRun } from "../search/strategy.ts";
import type { RunLine } from "../store/run-line.ts";

type LoopExample = { readonly seed: string; readonly error: string };

export type UntestedReport = {
  /** How many runs have at least one of the reasons. */
  readonly runs: number;
  /** How many runs have each reason. */
  readonly reasons: { readonly [reason: string]: number };
  /** The campaign is unknown if these are most of its runs. */
  readonly isStrict: boolean;
  /** One run for each reason that is a crash loop. */
  readonly examples?: { readonly [reason: string]: LoopExample };
};

export type UntestedPart = {
  readonly untested?: UntestedReport;
  /** Only if every run held without a successful write, although it had writes: how many were invoked. */
  readonly failedWrites?: number;
  /** How often each host exited or crashed by itself. */
  readonly restarts?: { readonly [host: string]: number };
};

export class Untested {
  readonly #reasons: Map<string, number> = new Map();
  readonly #restarts: Map<string, number> = new Map();
  readonly #examples: Map<string, LoopExample> = new Map();
  #runs = 0;
  #isStrict = false;
  /** Null once a run has written, or has not held. */
  #failedWrites: number | null = 0;

  add({ seed, untested, failedWrites, restarts = {}, isCorpus, tested }: RunLine): void {
    for (const [host, count] of Object.entries(restarts))
      this.#restarts.set(host, (this.#restarts.get(host) ?? 0) + count);
    // A repro of the corpus is shrunk to what one failure needed.
    if (isCorpus) return;
    // A thin run is no evidence of a write.
    if (tested?.thinRuns === 1) return;
    if (this.#failedWrites !== null)
      this.#failedWrites = failedWrites === undefined ? null : this.#failedWrites + failedWrites;
    if (untested === undefined) return;
    this.#runs++;
    this.#isStrict ||= untested.isStrict;
    for (const reason of untested.reasons) this.#reasons.set(reason, (this.#reasons.get(reason) ?? 0) + 1);
    for (const [reason, error] of Object.entries(untested.errors ?? {})) {
      const before = this.#examples.get(reason);
      if (before === undefined || isBetterExample(seed, before.seed)) this.#examples.set(reason, { seed, error });
    }
  }

  report(): UntestedPart {
    const sorted = [...this.#examples].sort(([a], [b]) => (a < b ? -1 : 1));
    const examples = sorted.length === 0 ? {} : { examples: Object.fromEntries(sorted) };
    const untested = { runs: this.#runs, reasons: mostFirst(this.#reasons), isStrict: this.#isStrict, ...examples };
    return {
      ...(this.#runs === 0 ? {} : { untested }),
      ...(this.#failedWrites ? { failedWrites: this.#failedWrites } : {}),
      ...(this.#restarts.size === 0 ? {} : { restarts: mostFirst(this.#restarts) }),
    };
  }
}

/** The choice does not depend on the order in which runs finish. Aimed runs come last, as `--seed` refuses them. */
export function isBetterExample(seed: string, other: string): boolean {
  return (Number(isAimedRun(seed)) - Number(isAimedRun(other)) || compareSeeds(seed, other)) < 0;
}

function mostFirst(counts: ReadonlyMap<string, number>): { [name: string]: number } {
  return Object.fromEntries([...counts].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1)));
}
