/**
 * Chooses a backend: draws two distinct candidates at random, and gives the connection to the better one.
 *
 * This is the power of two choices (Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing", IEEE TPDS
 * 12(10), 2001). Candidates come from the best non-empty class: reachable and admitted by the circuit breaker, then
 * admitted, then the rest. So a set without any healthy backend is still used. Small sets are scanned completely. In
 * large sets, a bounded random scan takes the first two candidates of the best class.
 */

/**
 * A backend's priority class, best first. 0: reachable and admitted by its circuit breaker; 1: admitted but
 * unreachable; 2: blocked by its breaker.
 */
export type CandidateClass = 0 | 1 | 2;

export type Candidates = {
  readonly count: number;
  classOf(index: number): CandidateClass;
  /** Returns a candidate's load score, which is below 2^37. Lower is better. */
  scoreOf(index: number): number;
  /** Returns a candidate's weight, at least 1: its share of the load relative to a backend of weight 1. */
  weightOf(index: number): number;
};

export type ChoiceOptions = {
  /** Sets of up to this many candidates are scanned completely. */
  readonly wholeScanMax: number;
  /** Maximum number of random draws from a set that is too large to scan completely. */
  readonly probesMax: number;
};

export type Choice = {
  readonly index: number;
  /** The index of the candidate that lost the comparison, or null if the best class had only one member. */
  readonly other: number | null;
  readonly candidateClass: CandidateClass;
  /** The number of candidates found in the best class, from which the two were drawn. */
  readonly pool: number;
};

type Below = (bound: number) => number;

/**
 * Chooses the better of two random candidates, or returns null if there are no candidates. `below(n)` must return a
 * random integer from 0 to n - 1.
 */
export function choose(candidates: Candidates, below: Below, options: ChoiceOptions): Choice | null {
  if (candidates.count === 0) return null;
  const pools =
    candidates.count <= options.wholeScanMax ? classify(candidates) : scan(candidates, below, options.probesMax);
  const candidateClass = pools.findIndex((pool) => pool.length > 0) as CandidateClass;
  const pool = pools[candidateClass]!;
  const first = pool[below(pool.length)]!;
  if (pool.length === 1) return { index: first, other: null, candidateClass, pool: 1 };
  const rest = pool.filter((index) => index !== first);
  const second = rest[below(rest.length)]!;
  const isSecondBetter =
    candidates.scoreOf(second) * candidates.weightOf(first) < candidates.scoreOf(first) * candidates.weightOf(second);
  const [index, other] = isSecondBetter ? [second, first] : [first, second];
  return { index, other, candidateClass, pool: pool.length };
}

function classify(candidates: Candidates): number[][] {
  const pools: number[][] = [[], [], []];
  for (let index = 0; index < candidates.count; index++) pools[candidates.classOf(index)]!.push(index);
  return pools;
}

/**
 * Classifies a random sample of the candidates, without duplicates. Stops after `probesMax` draws, or once two are in
 * the best class.
 */
function scan(candidates: Candidates, below: Below, probesMax: number): number[][] {
  const met = new Set<number>();
  const pools: number[][] = [[], [], []];
  for (let probe = 0; probe < probesMax && pools[0]!.length < 2; probe += 1) {
    const index = below(candidates.count);
    if (met.has(index)) continue;
    met.add(index);
    pools[candidates.classOf(index)]!.push(index);
  }
  return pools;
}
