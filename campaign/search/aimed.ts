/** The aimed runs of a campaign: which runs they are, and which pairs of point and fault kind they have hit. */
import { interruptionsOf } from "../../nemesis/draw/chains.ts";
import type { AimedCoverage, PairHits } from "../../nemesis/index.ts";
import type { Scenario } from "../../run/scenario.ts";
import { numberedSeeds, type SeedList } from "../runs/run-plan.ts";

/** `pairs` counts each point that an aimed run reached with each kind, and `pairsHit` those with at least one fault. */
export type AimedReport = AimedCoverage & { readonly runs: number; readonly pairs: number; readonly pairsHit: number };

/** One run in so many is aimed. */
const PERIOD = 3;
/** Names that contain a number would otherwise fill the memory and every job. */
const POINTS_MAX = 2_000;

/** Whether the scenario asks for aimed runs, and allows a fault that can be aimed. */
export function isAimable({ aimsFaults, faults }: Scenario): boolean {
  const hasKinds = interruptionsOf({ kinds: faults.kinds, nodes: ["n1", "n2"] }).length > 0;
  return aimsFaults === true && faults.intensityPerMille !== 0 && hasKinds;
}

/** Whether the run at this place of `aimedSeeds` is aimed. */
export function isAimedAt(index: number): boolean {
  return index % PERIOD === PERIOD - 1;
}

/** `<base>/0`, `<base>/1`, `<base>/aimed/0`, `<base>/2` and so on. */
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

/** Sums over the aimed runs of one scenario. They do not depend on the order of the runs. */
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
    // The first names in sorted order stay, whichever run comes first.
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
