/**
 * The inputs that a guided search mutates: those that held and showed something new. An input has the more energy the
 * rarer its discoveries still are and the fewer children it has had (Böhme et al., "Coverage-based greybox fuzzing as
 * Markov chain", CCS 2016).
 *
 * A mutation follows its parent to a rare state, then changes the faults, a client's pace or the delays on one link,
 * and randomizes everything later.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import { resolveInput } from "../../run/resolve.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { Novelty, type Showing, stateThing } from "../summary/novelty.ts";
import type { RunLine } from "../store/run-line.ts";
import { mutate } from "./mutate.ts";
import { pickWeighted } from "./weighted.ts";

/** What a search learns of a run. A stored line has all of it, so a campaign can be resumed. */
export type Feedback = Showing & Pick<RunLine, "verdict" | "events" | "virtualUs" | "counts">;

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

  /** Returns whether the run showed something new. */
  offer(input: RunInput, feedback: Feedback): boolean {
    const discoveries = this.#novelty.add(feedback);
    if (discoveries.length === 0) return false;
    // Children of a failure would mostly fail the same way.
    if (feedback.verdict === "held") this.#parents.push({ input, feedback, discoveries, children: 0 });
    if (this.#parents.length > PARENTS_MAX) {
      const energies = this.#parents.map((parent) => this.#energy(parent));
      this.#parents.splice(energies.indexOf(Math.min(...energies)), 1);
    }
    return true;
  }

  /** A mutation of one of the inputs; there must be one. */
  child(scenario: Scenario, random: Random): RunInput {
    const parent = pickWeighted(random, this.#parents, (each) => this.#energy(each));
    parent.children++;
    const input = resolveInput(scenario, parent.input);
    const { states = [], counts, virtualUs } = parent.feedback;
    const visits = states.filter(([, , timeUs]) => timeUs < chaosEndUs(input.settings));
    const [, event, timeUs] =
      visits.length === 0 ? [0, 0, 0] : pickWeighted(random, visits, ([state]) => this.#rarity(stateThing(state)));
    const messages = ((counts["messages"] ?? 0) * timeUs) / Math.max(1, virtualUs);
    return mutate(input, { scenario, random, event, timeUs, messages });
  }

  /** The root: one run of a large cluster has hundreds of discoveries, and must not have all the children. */
  #energy({ discoveries, children }: Parent): number {
    return Math.sqrt(discoveries.reduce((sum, thing) => sum + this.#rarity(thing), 0)) / (1 + children);
  }

  #rarity(thing: string): number {
    return 1 / Math.max(1, this.#novelty.runsWith(thing));
  }
}
