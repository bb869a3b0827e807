/** The costs of the first seeds of each scenario, which a campaign keeps for comparisons. */
import type { Counts } from "../../run/result.ts";
import { isSeed } from "../runs/run-name.ts";
import type { RunLine } from "../store/run-line.ts";

export type Sample = {
  readonly seed: string;
  readonly inputHash: number;
  /** The successful ones. */
  readonly operations: number;
  readonly costs: Counts;
};

/** Of each scenario. This bounds the size of a baseline, and the runs that a comparison adds. */
export const SAMPLES_MAX = 48;
export const MARKS_MAX = 300;
/** Beyond this, a failed seed that the baseline has too is run once more. */
const FAILURES_MAX = 10_000;
/** The simulator's own marks count the effects of faults, and not the work of a system. */
const SIMULATOR_MARK = /^(net|disk|host|guest)\./;

type Measured = Pick<RunLine, "seed" | "verdict" | "operations" | "marks" | "costs" | "inputHash">;

/** Null for a run that failed, since a violation ends it early. */
function sampleOf({ seed, verdict, operations, marks, costs, inputHash }: Measured): Sample | null {
  if (verdict === "failed" || costs === undefined || inputHash === undefined) return null;
  const own = Object.entries(marks).filter(([name]) => !SIMULATOR_MARK.test(name));
  const named = own.slice(0, MARKS_MAX).map(([name, count]) => [`marks ${name}`, count]);
  return { seed, inputHash, operations: operations.ok, costs: { ...costs, ...Object.fromEntries(named) } };
}

/** Which seeds it keeps does not depend on the order of the results. */
export class Samples {
  readonly #byScenario: Map<string, Sample[]> = new Map();
  /** The runs that were made for a baseline, by scenario and name. Null stands for one without costs. */
  readonly #ofBaseline: Map<string, Sample | null> = new Map();
  readonly #failed: Set<string> = new Set();

  /** Leaves out the runs whose input depends on the campaign, such as aimed ones. */
  add(line: RunLine): void {
    if (line.origin === "baseline") this.#ofBaseline.set(`${line.scenario} ${line.seed}`, sampleOf(line));
    if (!isSeed(line) || line.withoutFaults === "failed" || line.origin === "episodes") return;
    if (line.verdict === "failed" && this.#failed.size < FAILURES_MAX)
      this.#failed.add(`${line.scenario} ${line.inputHash} ${line.seed}`);
    const kept = this.of(line.scenario);
    if (kept.length === SAMPLES_MAX && inOrder(line, kept.at(-1)!) > 0) return;
    const sample = sampleOf(line);
    if (sample !== null) this.#byScenario.set(line.scenario, [...kept, sample].sort(inOrder).slice(0, SAMPLES_MAX));
  }

  /** The campaign's own run with this seed and input. Null if it failed, and undefined if there is none. */
  like(scenario: string, { seed, inputHash }: Sample): Sample | null | undefined {
    if (this.#failed.has(`${scenario} ${inputHash} ${seed}`)) return null;
    return this.of(scenario).find((each) => each.seed === seed && each.inputHash === inputHash);
  }

  /** The same for a run that was made for a baseline. */
  ofBaseline(scenario: string, name: string): Sample | null | undefined {
    return this.#ofBaseline.get(`${scenario} ${name}`);
  }

  of(scenario: string): readonly Sample[] {
    return this.#byScenario.get(scenario) ?? [];
  }
}

function inOrder({ seed: x }: { readonly seed: string }, { seed: y }: { readonly seed: string }): number {
  return x.length - y.length || (x < y ? -1 : 1);
}
