/**
 * Aimed runs inject faults at the points that earlier runs hit least. This module decides which runs are aimed, and
 * counts the pairs of trigger point and fault kind that they have hit.
 */
import { interruptionsOf } from "../../nemesis/draw/chains.ts";
import type { AimedCoverage, PairHits } from "../../nemesis/index.ts";
import type { Scenario } from "../../run/scenario.ts";
import { numberedSeeds, type SeedList } from "../runs/run-plan.ts";

/**
 * The coverage of a scenario's aimed runs. `pairs` is the number of points reached times the number of fault kinds, and
 * `pairsHit` counts the pairs for which a fault was injected.
 */
export type AimedReport = AimedCoverage & { readonly runs: number; readonly pairs: number; readonly pairsHit: number };

/** One in this many runs is an aimed run. */
const PERIOD = 3;
/**
 * Maximum number of trigger points tracked. Point names that contain a number would otherwise bloat memory and every
 * job.
 */
const POINTS_MAX = 2_000;

/** Whether the scenario asks for aimed runs, and allows a fault that can be aimed. */
export function isAimable({ aimsFaults, faults }: Scenario): boolean {
  const hasKinds = interruptionsOf({ kinds: faults.kinds, nodes: ["n1", "n2"] }).length > 0;
  return aimsFaults === true && faults.intensityPerMille !== 0 && hasKinds;
}

/** Returns true if the seed at this index of `aimedSeeds` belongs to an aimed run. */
export function isAimedAt(index: number): boolean {
  return index % PERIOD === PERIOD - 1;
}

/**
 * Returns seeds in which every third is that of an aimed run: `<base>/0`, `<base>/1`, `<base>/aimed/0`, `<base>/2` and
 * so on.
 */
export function aimedSeeds(base: string, length: number): SeedList {
  const aimed = numberedSeeds(`${base}/aimed/`, 0, Math.floor(length / PERIOD));
  const plain = numberedSeeds(`${base}/`, 0, length - aimed.length);
  return {
    length,
    isConsecutive: false,
    parts: [plain, aimed],
    at: (index) => {
      const aimedBefore = Math.floor(index / PERIOD);
      return isAimedAt(index) ? aimed.at(aimedBefore) : plain.at(index - aimedBefore);
    },
    indexOf: (seed) => {
      const inPlain = plain.indexOf(seed);
      const inAimed = aimed.indexOf(seed);
      if (inAimed >= 0) return inAimed * PERIOD + PERIOD - 1;
      return inPlain < 0 ? -1 : inPlain + Math.floor(inPlain / (PERIOD - 1));
    },
  };
}

/**
 * Counts how often the aimed runs of one scenario injected each fault kind at each point. The order of the runs does
 * not matter.
 */
export class PairCoverage {
  readonly #kinds: Set<string> = new Set();
  readonly #points: Map<string, Map<string, number>> = new Map();
  runs = 0;

  add({ aimed }: { readonly aimed?: AimedCoverage }): void {
    if (aimed === undefined) return;
    this.runs++;
    for (const kind of aimed.kinds) this.#kinds.add(kind);
    for (const [point, hits] of Object.entries(aimed.points)) {
      const sums = this.#points.get(point) ?? new Map<string, number>();
      for (const [kind, count] of Object.entries(hits)) sums.set(kind, (sums.get(kind) ?? 0) + count);
      this.#points.set(point, sums);
    }
    if (this.#points.size <= 2 * POINTS_MAX) return;
    // Keep the points whose names sort first, so that the result does not depend on the order of the runs.
    for (const [point] of sorted(this.#points).slice(POINTS_MAX)) this.#points.delete(point);
  }

  hits(): PairHits {
    const kept = sorted(this.#points).slice(0, POINTS_MAX);
    return Object.fromEntries(kept.map(([point, sums]) => [point, Object.fromEntries(sorted(sums))]));
  }

  report(): AimedReport {
    const kinds = [...this.#kinds].sort();
    const points = this.hits();
    const all = Object.values(points);
    const pairsHit = all.reduce((sum, hits) => sum + Object.keys(hits).length, 0);
    return { runs: this.runs, pairs: all.length * kinds.length, pairsHit, kinds, points };
  }
}

function sorted<T>(map: ReadonlyMap<string, T>): [string, T][] {
  return [...map].sort(([x], [y]) => (x < y ? -1 : 1));
}
