/**
 * Schedules the runs of a campaign with counted seeds in rounds.
 *
 * The runs of a scenario form generations of doubling length, and an aimed run is given the fault hits of all earlier
 * generations. Its input therefore depends neither on timing nor on the order within a generation. With a time limit,
 * each scenario's share of a round follows its recent discoveries. That changes only the order, and counts events, not
 * time. The retries of missed goals (retries.ts) depend on the earlier generations in the same way.
 *
 * With `--changed`, the scenarios that load a changed file have a lead: all other runs wait for their first ones. The
 * shares of the rounds then follow the changed code that each scenario executes. That too changes only the order.
 */
import type { PairHits } from "../../nemesis/index.ts";
import type { Cataloged, ScenarioRef } from "../catalog.ts";
import { Novelty } from "../summary/novelty.ts";
import type { RunLine } from "../store/run-line.ts";
import { planRuns, type RunPlan, type RunSelection, type Schedule, type SeedList } from "../runs/run-plan.ts";
import { aimedSeeds, isAimable, isAimedAt, PairCoverage } from "./aimed.ts";
import { Retries } from "./retries.ts";

/** What the schedule needs to know of the change that `--changed` tests (coverage/changed/change.ts). */
export type TestedChange = {
  isLoadedBy(scenario: ScenarioRef): boolean;
  weightsOf(scenarios: readonly string[]): number[];
};

/** The scheduling state of one scenario. Its runs are called rows, and are numbered from 0. */
type Lane = {
  readonly scenario: string;
  readonly isAimed: boolean;
  readonly seeds: SeedList;
  readonly pairs: PairCoverage;
  /** Null if the campaign has no runs that depend on earlier ones. */
  readonly retries: Retries | null;
  readonly novelty: Novelty;
  readonly loadsChange: boolean;
  runs: number;
  events: number;
  /** How often each fault kind was injected at each point, summed over the completed generations of runs. */
  hits: PairHits;
  /**
   * The number of the scenario's first run that is not scheduled yet. `endRow` is the first run after the current
   * generation.
   */
  nextRow: number;
  endRow: number;
  /**
   * The number of runs in the current generation that have no result yet. Counted only if later runs depend on them.
   */
  missing: number;
};

/** How the scenarios share a round. Each list has one number for each scenario. */
type Sharing = {
  /** The runs that a scenario gets before its rate is known. */
  readonly firstRuns: readonly number[];
  readonly rates: readonly number[];
  /** The fraction of the round that is divided equally, so that a scenario with a low rate still runs. */
  readonly equalShare: number;
};

/** A scenario with aimed runs has longer generations, so that each adds enough hits. */
const FIRST_GENERATION_RUNS = { aimed: 24, other: 10 };
/** Retries take their places among this many first seeds of a generation, which may have millions. */
const RETRY_SEEDS_MAX = 200;
/** The lead of `--changed` ends after this many runs of all scenarios together. */
const LEAD_RUNS = 24;

/**
 * Returns a run plan with a schedule. If the schedule's `learn` is never called, as in a mutation test, every aimed run
 * gets the empty hit counts of the first generation.
 */
export function scheduleRuns(selection: RunSelection, base: string, mayAim: boolean, change?: TestedChange): RunPlan {
  const { scenarios, inputOf } = selection;
  const lanes = new Map(scenarios.map((entry) => [entry, emptyLane(entry, selection, { base, mayAim, change })]));
  const plan = planRuns({
    ...selection,
    seedsOf: (entry) => lanes.get(entry)!.seeds,
    inputOf: (entry, seed) => {
      const lane = lanes.get(entry)!;
      if (lane.isAimed && isAimedAt(lane.seeds.indexOf(seed))) return { ...inputOf(entry, seed), aim: lane.hits };
      return inputOf(entry, lane.retries?.seedFor(seed) ?? seed);
    },
  });
  return { ...plan, schedule: new Generations(plan, [...lanes.values()], selection, change) };
}

function emptyLane(
  entry: Cataloged,
  { seeds, inputOf }: RunSelection,
  { base, mayAim, change }: { base: string; mayAim: boolean; change: TestedChange | undefined },
): Lane {
  const { scenario } = entry;
  const isAimed = mayAim && isAimable(scenario);
  return {
    scenario: scenario.name,
    isAimed,
    seeds: isAimed ? aimedSeeds(base, seeds.length) : seeds,
    retries: mayAim ? new Retries(scenario, inputOf(entry, base).settings) : null,
    loadsChange: change?.isLoadedBy(entry.ref) === true,
    ...{ pairs: new PairCoverage(), novelty: new Novelty(), hits: {} },
    ...{ runs: 0, events: 0, nextRow: 0, endRow: 0, missing: 0 },
  };
}

class Generations implements Schedule {
  readonly #plan: RunPlan;
  readonly #lanes: readonly Lane[];
  /** The number of fully specified runs before the seeds. `#rowCount` is the number of seeds per scenario. */
  readonly #firstCount: number;
  readonly #rowCount: number;
  readonly #change: TestedChange | undefined;
  /** The indexes of the fully specified runs that are not scheduled yet. They wait until the lead ends. */
  readonly #first: number[];
  #isLeading: boolean;
  #round: Iterator<number> = [].values();
  #handedOut = 0;
  #end = 0;

  constructor(plan: RunPlan, lanes: readonly Lane[], { first, seeds }: RunSelection, change?: TestedChange) {
    this.#plan = plan;
    this.#lanes = lanes;
    this.#firstCount = first.length;
    this.#rowCount = seeds.length;
    this.#change = change;
    this.#first = [...first.keys()];
    this.#isLeading = change !== undefined;
    for (const column of lanes.keys()) this.#nextGeneration(column);
  }

  end(): number {
    return this.#end;
  }

  next(): number {
    this.#handedOut++;
    return this.#round.next().value;
  }

  leads(isLate: boolean): boolean {
    const isOpen = this.#lanes.some(({ loadsChange, nextRow }) => loadsChange && nextRow < this.#rowCount);
    return (this.#isLeading &&= isOpen && !isLate && sum(this.#lanes.map(({ runs }) => runs)) < LEAD_RUNS);
  }

  skip(isAbandoned: (scenario: string) => boolean): number {
    if (this.#handedOut < this.#end) return 0;
    // Skip an abandoned scenario's runs in one step, because there may be a billion of them.
    let skipped = 0;
    for (const lane of this.#lanes.filter(({ scenario }) => isAbandoned(scenario))) {
      skipped += this.#rowCount - lane.nextRow;
      lane.nextRow = lane.endRow = this.#rowCount;
    }
    this.#handedOut += skipped;
    this.#end += skipped;
    return skipped;
  }

  advance(hasTimeLimit: boolean, isLate = false): void {
    if (this.#handedOut < this.#end) return;
    const isLeading = this.leads(isLate);
    const open = this.#lanes.filter((lane) => lane.nextRow < this.#rowCount && (lane.loadsChange || !isLeading));
    // Scenarios without aimed runs go no further than the current generation of those with aimed runs.
    const paceRow = Math.min(...open.map(({ endRow }) => endRow));
    const isShared = isLeading || (open.length > 1 && (hasTimeLimit || this.#change !== undefined));
    const wanted = isShared
      ? sharesOf(open, this.#change === undefined ? byNovelty(open) : byChange(open, this.#change))
      : open.map(({ nextRow }) => paceRow - nextRow);
    const parts = open.map((lane, i) => {
      const { nextRow: row, endRow } = lane;
      const count = Math.max(0, Math.min(wanted[i]!, endRow - row));
      lane.nextRow += count;
      return { index: this.#indexOf(this.#lanes.indexOf(lane), row), count };
    });
    const first = isLeading ? [] : this.#first.splice(0);
    this.#round = interleaved(first, parts, this.#lanes.length);
    this.#end += first.length + sum(parts.map(({ count }) => count));
  }

  learn(index: number, line: RunLine): void {
    if (index < this.#firstCount) return;
    const column = (index - this.#firstCount) % this.#lanes.length;
    const lane = this.#lanes[column]!;
    if (this.#lanes.length > 1) lane.novelty.add(line);
    lane.runs++;
    lane.events += line.events;
    if (lane.missing === 0) return;
    lane.pairs.add(line);
    lane.retries?.add(line);
    lane.missing--;
    this.#nextGeneration(column);
  }

  /**
   * Starts a scenario's next generation once the current one has all its results. A shard learns only from its own
   * runs, and skips generations in which it has none.
   */
  #nextGeneration(column: number): void {
    const lane = this.#lanes[column]!;
    while (lane.missing === 0 && lane.endRow < this.#rowCount) {
      const startRow = lane.endRow;
      if (!lane.isAimed && !lane.retries?.isOpen) {
        lane.endRow = this.#rowCount;
        return;
      }
      lane.hits = lane.pairs.hits();
      const length = Math.max(FIRST_GENERATION_RUNS[lane.isAimed ? "aimed" : "other"], startRow);
      lane.endRow = Math.min(this.#rowCount, startRow + length);
      const seeds: string[] = [];
      for (let row = startRow; row < lane.endRow; row++) {
        if (!this.#plan.has(this.#indexOf(column, row))) continue;
        lane.missing++;
        if (seeds.length < RETRY_SEEDS_MAX && !(lane.isAimed && isAimedAt(row))) seeds.push(lane.seeds.at(row));
      }
      lane.retries?.startGeneration(seeds);
    }
  }

  #indexOf(column: number, row: number): number {
    return this.#firstCount + row * this.#lanes.length + column;
  }
}

/**
 * Returns each scenario's number of runs in the next round, which gets half as many events as all earlier rounds
 * together.
 */
function sharesOf(lanes: readonly Lane[], { firstRuns, rates, equalShare }: Sharing): number[] {
  const budget = sum(lanes.map(({ events }) => events)) / 2;
  return lanes.map(({ runs, events }, i) => {
    if (events === 0) return firstRuns[i]!;
    const share = equalShare / lanes.length + ((1 - equalShare) * rates[i]!) / sum(rates);
    return Math.ceil((share * budget * runs) / events);
  });
}

function byNovelty(lanes: readonly Lane[]): Sharing {
  // The number of things seen in exactly one run estimates what the next run will discover (summary/novelty.ts).
  const rates = lanes.map(({ novelty, events }) => (events === 0 ? 0 : Math.max(1, novelty.once) / events));
  return { firstRuns: lanes.map(() => 6), rates, equalShare: 0.25 };
}

function byChange(lanes: readonly Lane[], change: TestedChange): Sharing {
  const weights = change.weightsOf(lanes.map(({ scenario }) => scenario));
  return {
    // A run or two show which changed code a scenario executes.
    firstRuns: lanes.map(({ loadsChange }) => (loadsChange ? 2 : 1)),
    // The added amounts decide only if no run has executed changed code, as after a change of a constant.
    rates: lanes.map(({ loadsChange }, i) => weights[i]! + (loadsChange ? 0.01 : 1e-6)),
    equalShare: 0.15,
  };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/**
 * Yields a round's run indexes: `first`, and then each scenario's part spread evenly, so that a round cut short keeps
 * its proportions.
 */
function* interleaved(
  first: readonly number[],
  parts: readonly { index: number; count: number }[],
  stride: number,
): Generator<number> {
  yield* first;
  const turns = Math.max(...parts.map(({ count }) => count));
  const taken = parts.map(() => 0);
  for (let turn = 0; turn < turns; turn++)
    for (const [i, { index, count }] of parts.entries())
      if (taken[i]! / count <= turn / turns) yield index + stride * taken[i]!++;
}
