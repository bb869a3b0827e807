/** Generates, in batches, the run inputs with which a hunt searches for a catalogued bug from one seed prefix. */
import type { RunSummary } from "../workers/protocol.ts";
import { aimedSeeds, isAimable, isAimedAt, PairCoverage } from "../search/aimed.ts";
import { type Candidate, GuidedSearch } from "../search/search.ts";
import { isGuided, type SearchStrategy } from "../search/strategy.ts";
import type { Strategy } from "../../nemesis/index.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";

/**
 * Returns the next batch of at most `runsMax` run inputs. `last` holds the results of the previous batch, in the order
 * of its inputs. The element of a killed run is undefined.
 */
export type NextBatch = (runsMax: number, last: readonly (RunSummary | undefined)[]) => readonly RunInput[];

const BATCH = 16;

export function batchesOf(
  { settings = {} }: { readonly settings?: RunInput["settings"] },
  scenario: Scenario,
  base: string,
  wanted: SearchStrategy | undefined,
): NextBatch {
  const fresh = (seed: string, drawn: Strategy): RunInput => ({ seed, settings, strategy: drawn });
  if (wanted === undefined && isAimable(scenario)) {
    const seeds = aimedSeeds(base, Number.MAX_SAFE_INTEGER);
    const pairs = new PairCoverage();
    let ordinal = 0;
    return (runsMax, last) => {
      for (const summary of last) if (summary !== undefined) pairs.add(summary);
      const batch = Array.from({ length: Math.min(BATCH, runsMax) }, () => ordinal++);
      return batch.map((i) => ({ seed: seeds.at(i), settings, ...(isAimedAt(i) ? { aim: pairs.hits() } : {}) }));
    };
  }
  const strategy = wanted ?? "swarm";
  if (!isGuided(strategy)) {
    let ordinal = 0;
    return (runsMax) => Array.from({ length: Math.min(BATCH, runsMax) }, () => fresh(`${base}/${ordinal++}`, strategy));
  }
  const search = new GuidedSearch({ scenario, strategy, base, fresh });
  let round: readonly Candidate[] = [];
  return (runsMax, last) => {
    for (const [i, feedback] of last.entries()) if (feedback !== undefined) search.learn(round[i]!, feedback);
    round = search.round(runsMax);
    return round.map(({ input }) => input);
  };
}
