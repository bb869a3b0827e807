/** Finds the reachability properties (`host.sometimes`, `host.reachable`) that no run of a campaign satisfied. */
import type { RunLine } from "../store/run-line.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import { type Origin, referenceTo, type RunOrigin } from "../runs/run-name.ts";

/** A reachability property that no run satisfied, with the run that came closest. */
export type Unreached = {
  readonly name: string;
  readonly scenario: string;
  /**
   * The number of runs in which the property stayed false. `seed` is the run that came closest, and the lowest seed in
   * a tie.
   */
  readonly runs: number;
  readonly seed: string;
  /** Set if the run that came closest is a corpus entry. */
  readonly isCorpus?: true;
  /** Why the closest run was part of the campaign. Absent for an ordinary seed and for a corpus entry. */
  readonly origin?: Origin;
  readonly distance?: number;
};

export class Reachability {
  readonly #reached: Set<string> = new Set();
  readonly #unreached: Map<string, Unreached> = new Map();

  add({
    scenario,
    sometimes,
    distances = {},
    ...run
  }: Pick<RunLine, "scenario" | "seed" | "sometimes" | "distances"> & RunOrigin): void {
    for (const [name, isTrue] of Object.entries(sometimes)) {
      if (isTrue) this.#reached.add(name);
      if (this.#reached.has(name)) continue;
      const key = JSON.stringify([name, scenario]);
      const before = this.#unreached.get(key);
      // Results arrive in any order, so compare this run with the closest so far.
      const own = {
        name,
        scenario,
        runs: 0,
        ...referenceTo(run),
        ...(Object.hasOwn(distances, name) ? { distance: distances[name]! } : {}),
      };
      const nearest = before === undefined || isNearer(own, before) ? own : before;
      this.#unreached.set(key, { ...nearest, runs: (before?.runs ?? 0) + 1 });
    }
  }

  /**
   * Returns the unreached properties, sorted by name and scenario. A property that any scenario reached is not
   * included.
   */
  missed(): Unreached[] {
    return [...this.#unreached]
      .filter(([, { name }]) => !this.#reached.has(name))
      .sort(([x], [y]) => (x < y ? -1 : 1))
      .map(([, unreached]) => unreached);
  }
}

function isNearer(x: Unreached, y: Unreached): boolean {
  if (x.distance === y.distance) return (compareSeeds(x.seed, y.seed) || (x.isCorpus ? 1 : -1)) < 0;
  return (x.distance ?? Number.POSITIVE_INFINITY) < (y.distance ?? Number.POSITIVE_INFINITY);
}
