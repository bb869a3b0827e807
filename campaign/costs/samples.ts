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
const MARKS_MAX = 300;
/** The simulator's own marks count the effects of faults, and not the work of a system. */
const SIMULATOR_MARK = /^(net|disk|host|guest)\./;

type Measured = Pick<RunLine, "seed" | "verdict" | "operations" | "marks" | "costs" | "inputHash">;

/** Null for a run that failed, since a violation ends it early. */
export function sampleOf({ seed, verdict, operations, marks, costs, inputHash }: Measured): Sample | null {
  if (verdict === "failed" || costs === undefined || inputHash === undefined) return null;
  const own = Object.entries(marks).filter(([name]) => !SIMULATOR_MARK.test(name));
  const named = own.slice(0, MARKS_MAX).map(([name, count]) => [`marks ${name}`, count]);
  return { seed, inputHash, operations: operations.ok, costs: { ...costs, ...Object.fromEntries(named) } };
}

/** Which seeds it keeps does not depend on the order of the results. */
export class Samples {
  readonly #byScenario: Map<string, Sample[]> = new Map();

  /** Leaves out the runs whose input depends on the campaign, such as aimed ones. */
  add(line: RunLine): void {
    if (!isSeed(line) || line.withoutFaults === "failed" || line.origin === "episodes") return;
    const kept = this.of(line.scenario);
    if (kept.length === SAMPLES_MAX && inOrder(line, kept.at(-1)!) > 0) return;
    const sample = sampleOf(line);
    if (sample !== null) this.#byScenario.set(line.scenario, [...kept, sample].sort(inOrder).slice(0, SAMPLES_MAX));
  }

  of(scenario: string): readonly Sample[] {
    return this.#byScenario.get(scenario) ?? [];
  }
}

function inOrder({ seed: x }: { readonly seed: string }, { seed: y }: { readonly seed: string }): number {
  return x.length - y.length || (x < y ? -1 : 1);
}
