/** The run plan of a guided campaign. Each round is generated only after the previous round has all its results. */
import type { Cataloged } from "../catalog.ts";
import type { RunLine } from "../store/run-line.ts";
import type { RunName } from "../runs/run-name.ts";
import { listedRuns, type PlannedRun, type RunPlan, type Rounds } from "../runs/run-plan.ts";
import type { Candidate, GuidedSearch } from "./search.ts";

export type GuidedSelection = {
  /** Corpus entries and directed runs. They run first, and their results do not guide the search. */
  readonly first: readonly PlannedRun[];
  readonly scenarios: readonly Cataloged[];
  /** The number of guided runs per scenario. */
  readonly runCount: number;
  readonly searchOf: (entry: Cataloged) => GuidedSearch;
};

type Lane = { readonly entry: Cataloged; readonly search: GuidedSearch; left: number };
type Slot = { readonly lane: Lane; readonly candidate: Candidate; readonly place: number };

/** A run plan generated round by round. `at`, `indexOf` and the iterator cover only the current round. */
export class GuidedPlan implements RunPlan {
  readonly length: number;
  readonly size: number;
  readonly corpusLength: number;
  readonly counts: ReadonlyMap<string, number>;
  readonly entries: NonNullable<RunPlan["entries"]>;
  readonly rounds: Rounds = {
    end: () => this.#start + this.#round.length,
    learn: (index, line) => this.#learn(index, line),
  };
  readonly #lanes: readonly Lane[];
  /** The runs of the current round. `#start` is the index of its first run. */
  #round: RunPlan;
  #start = 0;
  #slots: readonly Slot[] = [];
  readonly #lines: Map<number, RunLine> = new Map();

  constructor({ first, scenarios, runCount, searchOf }: GuidedSelection) {
    this.#round = listedRuns(first);
    this.#lanes = scenarios.map((entry) => ({ entry, search: searchOf(entry), left: runCount }));
    this.length = first.length + runCount * scenarios.length;
    this.size = this.length;
    this.entries = scenarios;
    const { corpusLength, counts } = this.#round;
    this.corpusLength = corpusLength;
    this.counts = new Map(scenarios.map(({ scenario: { name } }) => [name, runCount + (counts.get(name) ?? 0)]));
    if (first.length === 0) this.#nextRound();
  }

  has(index: number): boolean {
    return index < this.length;
  }

  at(index: number): PlannedRun {
    return this.#round.at(index - this.#start);
  }

  indexOf(run: RunName): number {
    const place = this.#round.indexOf(run);
    return place < 0 ? -1 : this.#start + place;
  }

  [Symbol.iterator](): Iterator<PlannedRun> {
    return this.#round[Symbol.iterator]();
  }

  #learn(index: number, line: RunLine): void {
    this.#lines.set(index - this.#start, line);
    if (this.#lines.size < this.#round.length) return;
    for (const [i, { lane, candidate }] of this.#slots.entries()) lane.search.learn(candidate, this.#lines.get(i)!);
    this.#nextRound();
  }

  #nextRound(): void {
    this.#start += this.#round.length;
    this.#lines.clear();
    const slots = this.#lanes.flatMap((lane) => {
      const candidates = lane.search.round(lane.left);
      lane.left -= candidates.length;
      return candidates.map((candidate, place) => ({ lane, candidate, place }));
    });
    // Interleave the scenarios, so that a campaign that is cut short has tested all of them.
    this.#slots = slots.sort((x, y) => x.place - y.place);
    this.#round = listedRuns(
      slots.map(({ lane: { entry }, candidate: { name, input } }) => ({
        entry,
        name,
        input,
        origin: "guided",
      })),
    );
  }
}
