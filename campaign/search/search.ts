/**
 * A guided search of one scenario, in rounds. All inputs of a round are generated before any of them runs, and the
 * results are learned in the order of the inputs. Work is counted in events, never in time, so the seed prefix
 * determines every run, with any number of workers.
 */
import type { Strategy } from "../../nemesis/index.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { Random } from "../../sim/random.ts";
import { type Arm, Bandit } from "./bandit.ts";
import { type Feedback, Parents } from "./parents.ts";
import type { GuidedStrategy } from "./strategy.ts";

export type SearchOptions = {
  readonly scenario: Scenario;
  readonly strategy: GuidedStrategy;
  readonly base: string;
  /** Returns the input for a new seed whose plan is generated with this strategy. */
  readonly fresh: (seed: string, strategy: Strategy) => RunInput;
};

/**
 * One run of a guided search. `name` is `<base>/<strategy>/<round>/<n>`, and is also the seed unless the run is a
 * mutation.
 */
export type Candidate = { readonly name: string; readonly arm: Arm; readonly input: RunInput };

/** The target number of simulator events per round. The round's length follows from the mean events per run so far. */
const ROUND_EVENTS = 300_000;
const ROUND_RUNS_MIN = 10;
const ROUND_RUNS_MAX = 200;
/** How many of every five runs are new swarm seeds. They are needed because mutations never change the settings. */
const FRESH_OF_FIVE: { readonly [name in GuidedStrategy]: number } = { coverage: 1, portfolio: 2 };

export class GuidedSearch {
  readonly #options: SearchOptions;
  readonly #parents: Parents = new Parents();
  readonly #bandit: Bandit = new Bandit();
  #rounds = 0;
  #runs = 0;
  #events = 0;

  constructor(options: SearchOptions) {
    this.#options = options;
  }

  /**
   * Generates the next round of at most `runsMax` runs. `learn` must have been called for every run of the previous
   * round.
   */
  round(runsMax: number): Candidate[] {
    const { scenario, strategy, base, fresh } = this.#options;
    const round = this.#rounds++;
    this.#bandit.fade();
    const fitting = Math.ceil((ROUND_EVENTS * this.#runs) / Math.max(1, this.#events));
    const length = Math.min(Math.max(fitting, ROUND_RUNS_MIN), ROUND_RUNS_MAX, runsMax);
    return Array.from({ length }, (_, n) => {
      const name = `${base}/${strategy}/${round}/${n}`;
      const random = new Random(name, "search");
      const arm = this.#armOf(n, random);
      return { name, arm, input: arm === "coverage" ? this.#parents.child(scenario, random) : fresh(name, arm) };
    });
  }

  /** Feeds a run's result back into the search. Call it for the runs of a round in their order. */
  learn({ arm, input }: Candidate, feedback: Feedback): void {
    this.#runs++;
    this.#events += feedback.events;
    this.#bandit.reward(arm, { isNew: this.#parents.offer(input, feedback), events: feedback.events });
  }

  #armOf(n: number, random: Random): Arm {
    const { strategy } = this.#options;
    if (n % 5 < FRESH_OF_FIVE[strategy]) return "swarm";
    const arm = strategy === "portfolio" ? this.#bandit.pick(random) : "coverage";
    return arm === "coverage" && this.#parents.isEmpty ? "swarm" : arm;
  }
}
