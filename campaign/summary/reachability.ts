/** Reachability properties (`host.sometimes`, `host.reachable`) over all runs: where the campaign is blind. */
import type { RunLine } from "../store/run-line.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import { type Origin, referenceTo, type RunOrigin } from "../runs/run-name.ts";

/** A property that no run has reached, and where to begin to look. */
export type Unreached = {
  readonly name: string;
  readonly scenario: string;
  /** The runs that asked for it in vain, and the nearest of them; of equally near ones the first by seed. */
  readonly runs: number;
  readonly seed: string;
  /** That run came from the corpus. */
  readonly isCorpus?: true;
  /** Absent for a seed, and for an entry of the corpus. */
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
      // Lines come in any order.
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

  /** By name and scenario. What one scenario has reached is not missed in another. */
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
