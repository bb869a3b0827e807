/**
 * The runs of a campaign, in their order. They are made one by one, as they are asked for: a range of seeds may name
 * more of them than a memory holds. Each has a number, its place, and a stored result is matched with its run by
 * computing that place.
 */
import type { RunInput } from "../../run/result.ts";
import type { Cataloged } from "../catalog.ts";
import type { Repro } from "../failures/repro.ts";
import { type EntryResult, type RunLine, runKey } from "../store/run-line.ts";
import type { Origin, RunName } from "./run-name.ts";
import { isInShard, type Shard } from "./shard.ts";
import { runsEpisodes } from "../../run/episodes/episodes.ts";

export type PlannedRun = {
  readonly entry: Cataloged;
  readonly input: RunInput;
  /** For a guided or aimed run, its name in results. Mutations of one run share its seed. */
  readonly name?: string;
  /** Why the campaign has this run. Default: "corpus" with `isCorpus`, and otherwise "seed". */
  readonly origin?: Origin;
  readonly isCorpus: boolean;
  /** A seed that was added because no fault had had an effect. */
  readonly isAdded?: true;
  /** Identifies the repro in the corpus, because two repros may have the same seed. */
  readonly corpusId?: string;
  /** For a shrunk repro: the only property that is checked. */
  readonly soleProperty?: string;
  /** The entry of the corpus that it runs. */
  readonly kept?: Repro;
  /** The default budget of the search near that entry, if it is not the usual one. */
  readonly neighboursDefault?: number;
  /** Why the scenario cannot run that entry. */
  readonly refusal?: string;
  /** The run is one near the entry, and not a recorded one. */
  readonly isNeighbour?: true;
  /** What the search near the entry did, once it has ended. */
  readonly entryResult?: EntryResult;
};

export type RunPlan = Iterable<PlannedRun> & {
  /** Runs are numbered from 0 to `length` - 1. */
  readonly length: number;
  /** How many runs there are: fewer than `length` in a shard, which keeps the numbers of the whole. */
  readonly size: number;
  /** How many of the runs come from the corpus. */
  readonly corpusLength: number;
  /** How many runs each scenario has, by its name. */
  readonly counts: ReadonlyMap<string, number>;
  readonly entries?: readonly Cataloged[];
  /** Whether a run of this plan has this number, from 0. */
  has(index: number): boolean;
  /** Makes the run with this number. */
  at(index: number): PlannedRun;
  /** The number of a run; -1 where the plan has no such run. */
  indexOf(run: RunName): number;
  /** The numbers of the runs that a scenario may get if no fault had an effect. Empty if it needs none to pass. */
  addable?(scenario: string): readonly number[];
  /** Present if earlier results determine later runs, as in a guided search. */
  readonly rounds?: Rounds;
  /** Present if earlier results determine the order of the runs, or what aimed runs aim at. */
  readonly schedule?: Schedule;
};

export type Schedule = Rounds & {
  /** Plans the next round if the last one is handed out. `end` then counts the runs of all rounds so far. */
  advance(hasTimeLimit: boolean): void;
  /** The number of the next run of the round. */
  next(): number;
};

export type Rounds = {
  /** The first run that cannot be generated until all earlier results have been passed to `learn`. */
  end(): number;
  learn(index: number, line: RunLine): void;
};

/** Seeds in their order, without a list of them. */
export type SeedList = {
  readonly length: number;
  /** They end in consecutive numbers. */
  readonly isConsecutive: boolean;
  at(index: number): string;
  indexOf(seed: string): number;
  /** The lists that this one interleaves. */
  readonly parts?: readonly SeedList[];
};

/** `<prefix><first>`, `<prefix><first + 1>` and so on. */
export function numberedSeeds(prefix: string, first: number, length: number): SeedList {
  return {
    length,
    isConsecutive: true,
    at: (index) => `${prefix}${first + index}`,
    indexOf: (seed) => {
      const digits = seed.startsWith(prefix) ? seed.slice(prefix.length) : "";
      const index = /^(0|[1-9]\d{0,15})$/.test(digits) ? Number(digits) - first : -1;
      return index >= 0 && index < length ? index : -1;
    },
  };
}

export function listedSeeds(seeds: readonly string[]): SeedList {
  const places = new Map(seeds.map((seed, index) => [seed, index]));
  return {
    length: seeds.length,
    isConsecutive: false,
    at: (index) => seeds[index]!,
    indexOf: (seed) => places.get(seed) ?? -1,
  };
}

export type RunSelection = {
  /** Runs that are given whole and come first: the corpus, directed plans. */
  readonly first: readonly PlannedRun[];
  /** Then each seed, with each scenario in turn: a campaign that is cut short has seen all of them. */
  readonly seeds: SeedList;
  /** Replaces `seeds` for one scenario, with a list of the same length. */
  readonly seedsOf?: (entry: Cataloged) => SeedList;
  readonly scenarios: readonly Cataloged[];
  readonly inputOf: (entry: Cataloged, seed: string) => RunInput;
  /** Only the runs of this shard. Default: all. */
  readonly shard?: Shard;
};

const WHOLE: Shard = { index: 0, count: 1 };

export function planRuns({ first, seeds, seedsOf, scenarios, inputOf, shard = WHOLE }: RunSelection): RunPlan {
  const lists = scenarios.map((entry) => seedsOf?.(entry) ?? seeds);
  const length = first.length + seeds.length * scenarios.length;
  const ofFirst = first.filter((run) => isInShard(nameOf(run), shard));
  const counts = new Map(scenarios.map(({ scenario: { name } }, i) => [name, countInShard(name, lists[i]!, shard)]));
  for (const { entry } of first) counts.set(entry.scenario.name, counts.get(entry.scenario.name) ?? 0);
  for (const { entry } of ofFirst) counts.set(entry.scenario.name, counts.get(entry.scenario.name)! + 1);
  const places = new Map(first.map((run, index) => [runKey(nameOf(run)), index]));
  const columns = new Map(scenarios.map(({ scenario }, column) => [scenario.name, column]));
  /** Of a run behind the first ones. */
  const drawnAt = (index: number): { readonly entry: Cataloged; readonly seed: string } => {
    const drawn = index - first.length;
    const column = drawn % scenarios.length;
    return { entry: scenarios[column]!, seed: lists[column]!.at(Math.floor(drawn / scenarios.length)) };
  };
  const at = (index: number): PlannedRun => {
    if (index < first.length) return first[index]!;
    const { entry, seed } = drawnAt(index);
    const input = inputOf(entry, seed);
    return { entry, input, ...(input.aim === undefined ? {} : { name: seed, origin: "aimed" }), isCorpus: false };
  };
  const has = (index: number): boolean => {
    if (index >= length || shard.count === 1) return index < length;
    if (index < first.length) return isInShard(nameOf(first[index]!), shard);
    const { entry, seed } = drawnAt(index);
    return isInShard({ scenario: entry.scenario.name, seed }, shard);
  };
  return {
    length,
    size: [...counts.values()].reduce((sum, count) => sum + count, 0),
    corpusLength: ofFirst.filter(({ isCorpus }) => isCorpus).length,
    counts,
    entries: [...new Set([...scenarios, ...first.map(({ entry }) => entry)])],
    has,
    at,
    indexOf: (run) => {
      if (!isInShard(run, shard)) return -1;
      const { scenario, seed, corpusId } = run;
      const place = places.get(runKey(run));
      if (place !== undefined) return place;
      const column = columns.get(scenario);
      const row = corpusId === undefined && column !== undefined ? lists[column]!.indexOf(seed) : -1;
      return row < 0 ? -1 : first.length + row * scenarios.length + column!;
    },
    *[Symbol.iterator]() {
      for (let index = 0; index < length; index++) if (has(index)) yield at(index);
    },
  };
}

/** How many seeds of a scenario are in a shard: of consecutive ones as many as of others, but for the last few. */
function countInShard(scenario: string, seeds: SeedList, shard: Shard): number {
  if (seeds.parts !== undefined) return seeds.parts.reduce((sum, part) => sum + countInShard(scenario, part, shard), 0);
  const shared = seeds.isConsecutive ? Math.floor(seeds.length / shard.count) : 0;
  let count = shared;
  for (let index = shared * shard.count; index < seeds.length; index++)
    if (isInShard({ scenario, seed: seeds.at(index) }, shard)) count++;
  return count;
}

/** A plan of runs that are all there. */
export function listedRuns(runs: readonly PlannedRun[]): RunPlan {
  return planRuns({ first: runs, seeds: listedSeeds([]), scenarios: [], inputOf: (_entry, seed) => ({ seed }) });
}

export function nameOf(run: PlannedRun): RunName & { readonly origin: Origin } {
  const { entry, input, name, corpusId, origin = impliedOrigin(run) } = run;
  return {
    scenario: entry.scenario.name,
    seed: name ?? input.seed,
    origin,
    ...(corpusId !== undefined && { corpusId }),
  };
}

function impliedOrigin({ entry, input, isCorpus, isAdded }: PlannedRun): Origin {
  if (isCorpus) return "corpus";
  if (isAdded) return "added";
  if (input.aim !== undefined) return "aimed";
  return runsEpisodes(entry.scenario, input.seed) ? "episodes" : "seed";
}
