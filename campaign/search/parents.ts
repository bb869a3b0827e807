/**
 * The pool of inputs that a guided search mutates: those whose runs passed and reached new coverage. An input's energy,
 * its chance of being chosen, is higher if its discoveries are still rare and it has had few children (Böhme et al.,
 * "Coverage-based greybox fuzzing as Markov chain", CCS 2016).
 *
 * A child follows its parent to a rare state. It then changes the faults, a client's pace or the delays on one link,
 * and randomizes everything later.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import { resolveInput } from "../../run/resolve.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { Novelty, type RunCoverage, stateItem } from "../summary/novelty.ts";
import type { RunLine } from "../store/run-line.ts";
import { mutate } from "./mutate.ts";
import { pickWeighted } from "./weighted.ts";

/**
 * The parts of a run's result that guide the search. A stored result line has them all, so a campaign can be resumed.
 */
export type Feedback = RunCoverage & Pick<RunLine, "verdict" | "events" | "virtualUs" | "counts">;

type Parent = {
  readonly input: RunInput;
  readonly feedback: Feedback;
  readonly discoveries: readonly string[];
  children: number;
};

const PARENTS_MAX = 128;

export class Parents {
  readonly #novelty: Novelty = new Novelty();
  readonly #parents: Parent[] = [];

  get isEmpty(): boolean {
    return this.#parents.length === 0;
  }

  /**
   * Records a run's coverage, and keeps its input as a parent if it passed and found something new. Returns true if it
   * found something new.
   */
  offer(input: RunInput, feedback: Feedback): boolean {
    const discoveries = this.#novelty.add(feedback);
    if (discoveries.length === 0) return false;
    // Keep only passing runs, because mutations of a failed run would mostly fail in the same way.
    if (feedback.verdict === "held") this.#parents.push({ input, feedback, discoveries, children: 0 });
    if (this.#parents.length > PARENTS_MAX) {
      const energies = this.#parents.map((parent) => this.#energy(parent));
      this.#parents.splice(energies.indexOf(Math.min(...energies)), 1);
    }
    return true;
  }

  /** Picks a parent input by energy, and returns a mutation of it. The pool must not be empty. */
  child(scenario: Scenario, random: Random): RunInput {
    const parent = pickWeighted(random, this.#parents, (each) => this.#energy(each));
    parent.children++;
    const input = resolveInput(scenario, parent.input);
    const { states = [], counts, virtualUs } = parent.feedback;
    const visits = states.filter(([, , timeUs]) => timeUs < chaosEndUs(input.settings));
    const [, event, timeUs] =
      visits.length === 0 ? [0, 0, 0] : pickWeighted(random, visits, ([state]) => this.#rarity(stateItem(state)));
    const messages = ((counts["messages"] ?? 0) * timeUs) / Math.max(1, virtualUs);
    return mutate(input, { scenario, random, event, timeUs, messages });
  }

  /**
   * Returns a parent's weight for selection. The square root keeps one run of a large cluster, which has hundreds of
   * discoveries, from getting all the children.
   */
  #energy({ discoveries, children }: Parent): number {
    return Math.sqrt(discoveries.reduce((sum, item) => sum + this.#rarity(item), 0)) / (1 + children);
  }

  #rarity(item: string): number {
    return 1 / Math.max(1, this.#novelty.runsWith(item));
  }
}
