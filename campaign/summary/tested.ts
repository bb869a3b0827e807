/** Adds up the account of a scenario from those of its runs. The sum does not depend on their order. */
import { compareText } from "../../checkers/values.ts";
import type { Tested } from "../../run/result.ts";
import { errorKey } from "../../run/verdict/tested.ts";
import type { RunLine } from "../store/run-line.ts";
import { isBetterExample } from "./untested.ts";

type Example = Tested["errors"][number] & { readonly seed: string };

/** The account of a scenario: the sums over its seeds. Each error has the first seed that shows it. */
export type TestedReport = Omit<Tested, "errors"> & { readonly errors: readonly Example[] };

type Sums = Map<string, number | Sums>;

const ERRORS_MAX = 10;

export class TestedSum {
  readonly #sums: Sums = new Map();
  readonly #errors: Map<string, Example> = new Map();
  /** By operation: the error of the run in which it threw most often outside faults. */
  readonly #failures: Map<string, Example> = new Map();

  add({ tested, seed, isCorpus }: RunLine): void {
    // An entry of the corpus has the workload and the faults of an earlier day.
    if (tested === undefined || isCorpus) return;
    const { errors, ...counts } = tested;
    addTo(this.#sums, counts);
    for (const each of errors) {
      const before = this.#errors.get(errorKey(each));
      const example = before === undefined || isBetterExample(seed, before.seed) ? { ...each, seed } : before;
      this.#errors.set(errorKey(each), { ...example, times: each.times + (before?.times ?? 0) });
    }
    for (const [f, { error, threw, duringFaults }] of Object.entries(tested.operations)) {
      const [times, before] = [threw && Math.max(1, threw - duringFaults), this.#failures.get(f)];
      const isBetter =
        !before || times > before.times || (times === before.times && isBetterExample(seed, before.seed));
      if (error !== undefined && isBetter) this.#failures.set(f, { f, error, times, seed });
    }
  }

  get thinRuns(): number {
    return Number(this.#sums.get("thinRuns") ?? 0);
  }

  report(): { tested?: TestedReport } {
    if (this.#sums.size === 0) return {};
    const sums = plain(this.#sums) as TestedReport;
    for (const { f, error, seed } of this.#failures.values())
      if (sums.operations[f]!.succeeded === 0 || sums.writes === 0) Object.assign(sums.operations[f]!, { error, seed });
    const errors = [...this.#errors].sort(([a, x], [b, y]) => y.times - x.times || compareText(a, b));
    return { tested: { ...sums, errors: errors.slice(0, ERRORS_MAX).map(([, example]) => example) } };
  }
}

function addTo(sums: Sums, counts: object): Sums {
  for (const [name, value] of Object.entries(counts)) {
    const before = sums.get(name);
    if (typeof value === "number") sums.set(name, Number(before ?? 0) + value);
    else if (value instanceof Object) sums.set(name, addTo(before instanceof Map ? before : new Map(), value));
  }
  return sums;
}

function plain(sums: Sums): object {
  const sorted = [...sums].sort(([a], [b]) => compareText(a, b));
  return Object.fromEntries(sorted.map(([name, value]) => [name, value instanceof Map ? plain(value) : value]));
}
