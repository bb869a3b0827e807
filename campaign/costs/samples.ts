/** The costs of the first seeds of each scenario, which a campaign keeps for comparisons. */
import type { Counts } from "../../run/result.ts";
import { isSeed } from "../runs/run-name.ts";
import type { RunLine } from "../store/run-line.ts";

export type Sample = {
  readonly seed: string;
  readonly inputHash: number;
  /** The number of successful operations in the run. */
  readonly operations: number;
  readonly costs: Counts;
};

/**
 * Maximum number of seeds per scenario whose costs are kept. It bounds the size of a baseline, and the number of runs
 * that a comparison adds.
 */
export const SAMPLES_MAX = 48;
export const MARKS_MAX = 300;
/**
 * Maximum number of failed seeds remembered. If the baseline has a failed seed that is not remembered, it runs again.
 */
const FAILURES_MAX = 10_000;
/**
 * Matches the simulator's own marks. They are not costs, since they count the effects of faults and not a system's
 * work.
 */
const SIMULATOR_MARK = /^(net|disk|host|guest)\./;

type Measured = Pick<RunLine, "seed" | "verdict" | "operations" | "marks" | "costs" | "inputHash">;

/** Returns the costs of a run. Returns null if it has none, or if it failed, since a violation ends a run early. */
function sampleOf({ seed, verdict, operations, marks, costs, inputHash }: Measured): Sample | null {
  if (verdict === "failed" || costs === undefined || inputHash === undefined) return null;
  const own = Object.entries(marks).filter(([name]) => !SIMULATOR_MARK.test(name));
  const named = own.slice(0, MARKS_MAX).map(([name, count]) => [`marks ${name}`, count]);
  return { seed, inputHash, operations: operations.ok, costs: { ...costs, ...Object.fromEntries(named) } };
}

/** Collects the costs of the first seeds of each scenario. The seeds kept do not depend on the order of the results. */
export class Samples {
  readonly #byScenario: Map<string, Sample[]> = new Map();
  /**
   * The costs of the extra runs made for a baseline comparison, by scenario and run name. Null for a run without costs.
   */
  readonly #ofBaseline: Map<string, Sample | null> = new Map();
  readonly #failed: Set<string> = new Set();

  /** Records the costs of a run. Ignores runs whose input depends on the rest of the campaign, such as aimed runs. */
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

  /**
   * Returns the costs of this campaign's run with the same seed and input. Null if that run failed, and undefined if
   * there is no such run.
   */
  like(scenario: string, { seed, inputHash }: Sample): Sample | null | undefined {
    if (this.#failed.has(`${scenario} ${inputHash} ${seed}`)) return null;
    return this.of(scenario).find((each) => each.seed === seed && each.inputHash === inputHash);
  }

  /**
   * Returns the costs of an extra run made for a baseline comparison. Null if it failed or was killed, and undefined if
   * it has no result.
   */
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
