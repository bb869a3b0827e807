/** Adds up what each run of a scenario tested. The totals do not depend on the order of the runs. */
import { compareText } from "../../checkers/values.ts";
import type { Counts, Tested } from "../../run/result.ts";
import { errorKey } from "../../run/verdict/error-rows.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import type { RunLine } from "../store/run-line.ts";
import type { ScenarioReport } from "./aggregate.ts";
import { isSeed, type Origin, referenceTo } from "../runs/run-name.ts";

type Reference = { readonly seed: string; readonly origin?: Origin };
type Example = Tested["errors"][number] & Reference;
type LoopExample = Reference & { readonly error: string };

/** The summary of what a scenario tested, added up over its seeds. Each error names the first seed that shows it. */
export type TestedReport = Omit<Tested, `${"errors" | "openCalls"}${string}`> & {
  readonly errors: readonly Example[];
  readonly errorsWithFaults?: readonly Example[];
  readonly errorsWithExcuse?: readonly Example[];
  readonly openCalls?: readonly Example[];
  readonly openCallsWithFaults?: readonly Example[];
};

export type UntestedReport = {
  /** The number of runs that tested too little, for at least one of the `reasons`. */
  readonly runs: number;
  /** For each reason why a run tested too little, the number of such runs. */
  readonly reasons: { readonly [reason: string]: number };
  /** True if the campaign becomes unknown when most of the scenario's runs tested too little. */
  readonly isStrict: boolean;
  /** For each reason that is a crash loop, an example run and its error. */
  readonly examples?: { readonly [reason: string]: LoopExample };
};

/** What happened in no run, although it could have. Each field is absent if it does not apply. */
export type NeverReport = {
  /** The monitors that checked nothing. They make the campaign unknown. */
  readonly monitors?: readonly string[];
  /** The channels that `watch` listens to, and on which no record was published. */
  readonly channels?: readonly string[];
  /**
   * Possible causes of idle monitors and silent channels: add-ons and APIs that were refused, and names that did not
   * resolve.
   */
  readonly notes?: readonly string[];
  readonly connectionBroke?: true;
  readonly clientWasHit?: true;
  /** Set if the faults came from `--plan`, so that neither the scenario nor more seeds can add any. */
  readonly isPlanGiven?: true;
  /** The goals that no run reached, and the limitations that the runs reported. The most important is first. */
  readonly leftOut?: readonly string[];
  /** How many of the first entries of `leftOut` are situations that the test's guarantee is about. */
  readonly guaranteeGaps?: number;
};

type Sums = Map<string, number | Sums>;
type Examples = Map<string, Example>;

const ERRORS_MAX = 10;
const NOTES_MAX = 4;

export class TestedSum {
  /** All counters, as a tree of sums. A boolean is summed as the number of runs in which it was true. */
  readonly #sums: Sums = new Map();
  readonly #errors: Examples = new Map();
  readonly #errorsWithFaults: Examples = new Map();
  readonly #errorsWithExcuse: Examples = new Map();
  readonly #openCalls: Examples = new Map();
  readonly #openCallsWithFaults: Examples = new Map();
  readonly #loops: Examples = new Map();
  /** For each operation, the error from the run in which it threw most often while no fault was active. */
  readonly #failures: Examples = new Map();

  add({ tested, untested, happened = {}, restarts, failedWrites, seed, origin, isCorpus }: RunLine): void {
    const { monitors, channels, notes, connectionBroke, clientWasHit, leftOut, limits, inapplicable = [] } = happened;
    const omitted = leftOut && { leftOut, notTested: [...leftOut, ...inapplicable], totals: { withLeftOut: 1 } };
    // Ignore what did not happen in a corpus entry, since it is shrunk to what one failure needed.
    const faults = { connectionBroke, clientWasHit };
    addTo(this.#sums, { restarts, monitors, channels, notes, faults, limits, ...omitted }, { skipsZero: isCorpus });
    if (isCorpus) return;
    const run = referenceTo({ seed, origin });
    const {
      errors = [],
      errorsWithFaults = [],
      errorsWithExcuse = [],
      openCalls = [],
      openCallsWithFaults = [],
      ...counts
    } = tested ?? {};
    // A run with too little to check is no evidence that a write succeeded.
    const mayHaveWritten = failedWrites === undefined && tested?.thinRuns !== 1;
    const totals = { failedWrites, mayHaveWritten, little: untested !== undefined, strict: untested?.isStrict };
    addTo(this.#sums, { tested: tested && counts, reasons: untested?.reasons, totals });
    for (const each of errors) addExample(this.#errors, errorKey(each), { ...each, ...run });
    for (const each of errorsWithFaults) addExample(this.#errorsWithFaults, errorKey(each), { ...each, ...run });
    for (const each of errorsWithExcuse) addExample(this.#errorsWithExcuse, errorKey(each), { ...each, ...run });
    for (const each of openCalls) addExample(this.#openCalls, each.f, { ...each, ...run });
    for (const each of openCallsWithFaults) addExample(this.#openCallsWithFaults, each.f, { ...each, ...run });
    for (const [reason, error] of Object.entries(untested?.errors ?? {}))
      addExample(this.#loops, reason, { f: reason, error, times: 1, ...run });
    for (const [f, { error, threw, duringFaults }] of Object.entries(tested?.operations ?? {})) {
      const times = threw && Math.max(1, threw - duringFaults);
      const before = this.#failures.get(f);
      const isBetter = !before || (before.times - times || compareExamples(run, before)) < 0;
      if (error !== undefined && isBetter) this.#failures.set(f, { f, error, times, ...run });
    }
  }

  get thinRuns(): number {
    return this.#counts("tested")["thinRuns"] ?? 0;
  }

  get searchedRuns(): number {
    return this.#counts("tested")["searchedRuns"] ?? 0;
  }

  report(): Pick<ScenarioReport, "tested" | "untested" | "failedWrites" | "restarts" | "never"> {
    const { little, strict, failedWrites, mayHaveWritten } = this.#counts("totals");
    const loops = ranked(this.#loops).map((each) => [each.f, { ...referenceTo(each), error: each.error }]);
    const examples = loops.length > 0 && { examples: Object.fromEntries(loops) };
    const reasons = mostFirst(this.#counts("reasons"));
    const never = this.#never();
    return {
      ...(this.#sums.has("tested") && { tested: this.#tested() }),
      ...(little && { untested: { runs: little, reasons, isStrict: Boolean(strict), ...examples } }),
      ...(failedWrites && !mayHaveWritten && { failedWrites }),
      ...(this.#sums.has("restarts") && { restarts: mostFirst(this.#counts("restarts")) }),
      ...(Object.keys(never).length > 0 && { never }),
    };
  }

  #tested(): TestedReport {
    const sums = this.#counts<TestedReport>("tested");
    for (const { f, times: _, ...example } of this.#failures.values())
      if (sums.operations[f]!.succeeded === 0 || sums.writes === 0) Object.assign(sums.operations[f]!, example);
    const errors = ranked(this.#errors).slice(0, ERRORS_MAX);
    const errorsWithFaults = ranked(this.#errorsWithFaults).reverse().slice(0, ERRORS_MAX);
    const errorsWithExcuse = ranked(this.#errorsWithExcuse).slice(0, ERRORS_MAX);
    const open = { openCalls: ranked(this.#openCalls), openCallsWithFaults: ranked(this.#openCallsWithFaults) };
    const optional = Object.entries({ errorsWithFaults, errorsWithExcuse, ...open }).filter(
      ([, examples]) => examples.length > 0,
    );
    return { ...sums, errors, ...Object.fromEntries(optional) };
  }

  #never(): NeverReport {
    const inRuns = (group: string, runs = 0): string[] =>
      Object.entries(this.#counts(group)).flatMap(([name, count]) => (count === runs ? name : []));
    const monitors = inRuns("monitors");
    const channels = inRuns("channels");
    const notes = Object.keys(this.#counts("notes")).slice(0, monitors.length + channels.length > 0 ? NOTES_MAX : 0);
    const applicable = this.#counts("leftOut");
    const inAll = inRuns("notTested", this.#counts("totals")["withLeftOut"]).filter((what) => applicable[what]);
    const leftOut = [...new Set([...inAll, ...Object.keys(this.#counts("limits"))])];
    const lists = Object.entries({ monitors, channels, notes, leftOut }).filter(([, names]) => names.length > 0);
    return Object.fromEntries([...lists, ...inRuns("faults").map((name) => [name, true])]);
  }

  #counts<T = Counts>(group: string): T {
    return plain((this.#sums.get(group) ?? new Map()) as Sums) as T;
  }
}

/** Adds nested numbers and booleans to the sums. In an array, each distinct name counts as 1. */
function addTo(sums: Sums, counts: object, options = { skipsZero: false }): Sums {
  const entries = Array.isArray(counts) ? [...new Set(counts)].map((name) => [name, 1]) : Object.entries(counts);
  for (const [name, value] of entries) {
    const before = sums.get(name);
    if (value instanceof Object) sums.set(name, addTo(before instanceof Map ? before : new Map(), value, options));
    else if (["number", "boolean"].includes(typeof value) && (value || !options.skipsZero))
      sums.set(name, Number(before ?? 0) + Number(value));
  }
  return sums;
}

function plain(sums: Sums): object {
  const sorted = [...sums].sort(([a], [b]) => compareText(a, b));
  return Object.fromEntries(sorted.map(([name, value]) => [name, value instanceof Map ? plain(value) : value]));
}

function addExample(examples: Examples, key: string, example: Example): void {
  const before = examples.get(key);
  const better = before === undefined || compareExamples(example, before) < 0 ? example : before;
  examples.set(key, { ...better, times: example.times + (before?.times ?? 0) });
}

/** Orders example runs. Ordinary seeds come first, because `--seed` can repeat them. */
function compareExamples(run: Reference, other: Reference): number {
  return Number(isSeed(other)) - Number(isSeed(run)) || compareSeeds(run.seed, other.seed);
}

/** Returns the example errors, the most frequent first. */
function ranked(examples: Examples): Example[] {
  return [...examples].sort(([a, x], [b, y]) => y.times - x.times || compareText(a, b)).map(([, example]) => example);
}

function mostFirst(counts: Counts): Counts {
  return Object.fromEntries(Object.entries(counts).sort(([, x], [, y]) => y - x));
}
