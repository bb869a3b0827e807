/**
 * A run plan is the ordered list of a campaign's runs. Runs are created on demand, because a range of seeds may name
 * more runs than fit in memory. Each run has an index, and a stored result is matched to its run by computing that
 * index.
 */
import type { RunInput } from "../../run/result.ts";
import type { Cataloged } from "../catalog.ts";
import type { Repro } from "../failures/repro.ts";
import { type EntryResult, type RunLine, runKey } from "../store/run-line.ts";
import { followUpName, type Origin, type RunName, replacedSeed } from "./run-name.ts";
import { isInShard, type Shard } from "./shard.ts";
import { runsEpisodes } from "../../run/episodes/episodes.ts";

/** A run of a scenario. In a list of runs for `runCampaign`, one without an `origin` counts as a run of its seed. */
export type GivenRun = {
  readonly entry: Cataloged;
  readonly input: RunInput;
  /**
   * The run's name in results, if it is not simply the input's seed. For example, mutations of one run all share its
   * seed.
   */
  readonly name?: string;
};

/** The origins of a run that replays a stored repro. */
type ReplayOrigin = "corpus" | "last-failure";

/** The fields that only the runs of a corpus entry have. */
type EntryFields = {
  /** The corpus entry that this run replays or varies. */
  readonly kept: Repro;
  /** Identifies the repro in the corpus, because two repros may have the same seed. */
  readonly corpusId: string;
  /** For a shrunk repro, the only property that decides the run's verdict. */
  readonly soleProperty?: string;
  /** The default number of variations of this corpus entry. Present only if it differs from the usual default. */
  readonly neighboursDefault?: number;
  /** The reason why the scenario cannot run this corpus entry. Absent if it can. */
  readonly refusal?: string;
  /** The outcome of the corpus entry's replays and variations. Set once they have all ended. */
  readonly entryResult?: EntryResult;
};

/** A run that is generated from a seed, or derived from such runs. */
export type FreshRun = GivenRun & { readonly origin: Exclude<Origin, ReplayOrigin> } & {
  readonly [Field in keyof EntryFields]?: never;
};

/** A run that was recorded in an entry of the corpus, or in a failure of the previous `--watch` round. */
export type ReplayRun = GivenRun & EntryFields & { readonly origin: ReplayOrigin };

/** A variation of a recorded run. Results list it under the origin of that run, which is `of`. */
export type VariationRun = GivenRun & EntryFields & { readonly origin: "variation"; readonly of: ReplayOrigin };

/** A run of a campaign. Its `origin` says why the campaign has it. */
export type PlannedRun = FreshRun | ReplayRun | VariationRun;

export type RunPlan = Iterable<PlannedRun> & {
  /** Runs are numbered from 0 to `length` - 1. */
  readonly length: number;
  /**
   * The number of runs to execute. In a shard it is less than `length`, because a shard keeps the whole campaign's
   * indexes.
   */
  readonly size: number;
  /** How many of the runs come from the corpus. */
  readonly corpusLength: number;
  /** The number of runs of each scenario, by the scenario's name. */
  readonly counts: ReadonlyMap<string, number>;
  readonly entries?: readonly Cataloged[];
  /** Returns true if the plan has a run at this index. It is false for the runs of other shards. */
  has(index: number): boolean;
  /** Creates the run at this index. */
  at(index: number): PlannedRun;
  /** Returns the index of a run, or -1 if the plan has no such run. */
  indexOf(run: RunName): number;
  /**
   * Returns the indexes of the seeds that may be added to a scenario if no fault had an effect. Empty if the scenario
   * can pass without faults.
   */
  addable?(scenario: string): readonly number[];
  /**
   * Returns the indexes of the next seeds to add for wanted faults (wanted-faults.ts). `isOpen` is true for a seed that
   * has been neither added nor run.
   */
  promising?(hasEffect: (scenario: string, kind: string) => boolean, isOpen: (index: number) => boolean): number[];
  /** Present if earlier results determine later runs, as in a guided search. */
  readonly rounds?: Rounds;
  /** Present if earlier results determine the order of the runs, or the points at which aimed runs inject faults. */
  readonly schedule?: Schedule;
};

export type Schedule = Rounds & {
  /**
   * Plans the next round if all runs of the current round were dispatched. `end` then counts the runs of all rounds so
   * far. `isLate` is passed to `leads`.
   */
  advance(hasTimeLimit: boolean, isLate?: boolean): void;
  /**
   * Returns true while only the scenarios that load a changed file are to run, even before the corpus. `isLate` is true
   * once half of the time limit has passed, and ends that lead.
   */
  leads?(isLate: boolean): boolean;
  /** Between two rounds, skips all remaining runs of the abandoned scenarios, and returns their number. */
  skip?(isAbandoned: (scenario: string) => boolean): number;
  /** Returns the index of the next run of the current round. */
  next(): number;
};

export type Rounds = {
  /**
   * Returns the index of the first run that cannot be generated until all earlier results have been passed to `learn`.
   */
  end(): number;
  learn(index: number, line: RunLine): void;
};

/** An ordered sequence of seeds, which may be computed on demand rather than stored. */
export type SeedList = {
  readonly length: number;
  /** True if the seeds share a prefix and end in consecutive numbers. */
  readonly isConsecutive: boolean;
  at(index: number): string;
  indexOf(seed: string): number;
  /** Present if this list interleaves several other seed lists: those lists. */
  readonly parts?: readonly SeedList[];
};

/** Returns the `length` seeds `<prefix><first>`, `<prefix><first + 1>` and so on. */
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
  /** Fully specified runs that come before the seeds, such as corpus entries and directed runs. */
  readonly first: readonly PlannedRun[];
  /**
   * The seeds to run. Each seed runs in every scenario before the next seed, so that a campaign cut short has tested
   * all scenarios.
   */
  readonly seeds: SeedList;
  /** Returns the seeds to use for one scenario instead of `seeds`. The list must have the same length. */
  readonly seedsOf?: (entry: Cataloged) => SeedList;
  readonly scenarios: readonly Cataloged[];
  /** Returns the input for a seed. An input with another seed is a follow-up run, which takes that seed's place. */
  readonly inputOf: (entry: Cataloged, seed: string) => RunInput;
  /** Restricts the plan to the runs of this shard. Default: all runs. */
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
  /** Returns the scenario and seed of the run at an index beyond the `first` runs. */
  const drawnAt = (index: number): { readonly entry: Cataloged; readonly seed: string } => {
    const drawn = index - first.length;
    const column = drawn % scenarios.length;
    return { entry: scenarios[column]!, seed: lists[column]!.at(Math.floor(drawn / scenarios.length)) };
  };
  const at = (index: number): PlannedRun => {
    if (index < first.length) return first[index]!;
    const { entry, seed } = drawnAt(index);
    const input = inputOf(entry, seed);
    if (input.seed !== seed) return { entry, input, origin: "aimed", name: followUpName(seed) };
    return { ...seedRun({ entry, input }), ...(input.aim !== undefined && { name: seed }) };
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
    corpusLength: ofFirst.filter(isFromCorpus).length,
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
      const list = corpusId === undefined && column !== undefined ? lists[column] : undefined;
      const row = list?.indexOf(run.origin === "aimed" ? replacedSeed(seed) : seed) ?? -1;
      return row < 0 ? -1 : first.length + row * scenarios.length + column!;
    },
    *[Symbol.iterator]() {
      for (let index = 0; index < length; index++) if (has(index)) yield at(index);
    },
  };
}

/**
 * Counts a scenario's seeds in a shard. Consecutive seeds are spread evenly, so only the remainder needs to be
 * examined.
 */
function countInShard(scenario: string, seeds: SeedList, shard: Shard): number {
  if (seeds.parts !== undefined) return seeds.parts.reduce((sum, part) => sum + countInShard(scenario, part, shard), 0);
  const shared = seeds.isConsecutive ? Math.floor(seeds.length / shard.count) : 0;
  let count = shared;
  for (let index = shared * shard.count; index < seeds.length; index++)
    if (isInShard({ scenario, seed: seeds.at(index) }, shard)) count++;
  return count;
}

/** Returns a run plan that consists of exactly these runs. */
export function listedRuns(runs: readonly PlannedRun[]): RunPlan {
  return planRuns({ first: runs, seeds: listedSeeds([]), scenarios: [], inputOf: (_entry, seed) => ({ seed }) });
}

export function nameOf(run: PlannedRun): RunName & { readonly origin: Origin } {
  const { entry, input, name, corpusId } = run;
  return {
    scenario: entry.scenario.name,
    seed: name ?? input.seed,
    origin: run.origin === "variation" ? run.of : run.origin,
    ...(corpusId !== undefined && { corpusId }),
  };
}

/** Returns true if the run replays or varies a corpus entry, or a failure of the previous `--watch` round. */
export function isFromCorpus({ origin }: PlannedRun): boolean {
  return origin === "corpus" || origin === "last-failure" || origin === "variation";
}

/** Returns a seed's run with its `origin`: "aimed", "episodes" or "seed", depending on its input. */
export function seedRun(run: GivenRun): FreshRun {
  if (run.input.aim !== undefined) return { ...run, origin: "aimed" };
  return { ...run, origin: runsEpisodes(run.entry.scenario, run.input.seed) ? "episodes" : "seed" };
}
