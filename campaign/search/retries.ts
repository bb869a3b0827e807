/**
 * Retries the goals (run/goals/goal.ts) that their own runs have missed. A retry takes the place of a later seed that
 * has no goal. It is a follow-up run with the settings of the goal's first run, and all else drawn again.
 */
import { firstRunOf, firstRunsOf } from "../../run/goals/first-runs.ts";
import { hasSettings } from "../../run/goals/goal.ts";
import { type ReportedGoal, reportedGoals } from "../../run/goals/reached.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { resolveSettings, settingsSpec } from "../../run/settings.ts";
import { followUpName } from "../runs/run-name.ts";
import type { RunLine } from "../store/run-line.ts";

type OpenGoal = ReportedGoal & {
  /** The number of the goal's first run. */
  readonly run: number;
  /** The number of generations (schedule.ts) that may still retry the goal. */
  attemptsLeft: number;
  /** True once a run with this goal has ended. */
  hasHadRun: boolean;
  /** True once the goal has had a meaning in some run (`Goal.applies`). */
  hasApplied: boolean;
};

/** The number of generations that retry a goal. The limit is needed because a system may be unable to reach it. */
const ATTEMPTS = 3;
const RUNS_PER_ATTEMPT = { guarantee: 3, usual: 2, minor: 1 };

/** Tracks the unmet goals of one scenario. The order in which the results of a generation arrive does not matter. */
export class Retries {
  readonly #scenario: Scenario;
  /** The goals that no run has reached, the most important first. */
  #open: OpenGoal[];
  /** For each seed that a retry replaces, the seed of that retry. */
  readonly #seeds: Map<string, string> = new Map();

  /** `fixed` has the settings of `--set`. A goal that they rule out is not retried. */
  constructor(scenario: Scenario, fixed: RunInput["settings"] = {}) {
    this.#scenario = scenario;
    const first = [...firstRunsOf(scenario, settingsSpec(scenario))];
    this.#open = (first.length === 0 ? [] : reportedGoals(scenario)).flatMap((goal) => {
      const [run] = first.find(([, { goals }]) => goals.some(({ what }) => what === goal.what)) ?? [];
      // A goal without `reachedBy` needs only its settings, so its run cannot miss it.
      if (run === undefined || goal.reachedBy === undefined) return [];
      if (!hasSettings(goal.settings!, resolveSettings(scenario, `/${run}`, fixed))) return [];
      return { ...goal, run, attemptsLeft: ATTEMPTS, hasHadRun: false, hasApplied: false };
    });
  }

  /** False once no later generation can have a retry. */
  get isOpen(): boolean {
    return this.#open.length > 0;
  }

  add({ seed, verdict, happened: { leftOut, inapplicable = [] } = {} }: RunLine): void {
    // After a failure, the gaps no longer matter, and ordinary seeds are easier to repeat.
    if (verdict === "failed") this.#open = [];
    if (leftOut === undefined) return;
    this.#open = this.#open.filter(({ what }) => leftOut.includes(what) || inapplicable.includes(what));
    const own = this.#goalsOf(seed);
    for (const goal of this.#open) {
      goal.hasApplied ||= leftOut.includes(goal.what);
      goal.hasHadRun ||= own.includes(goal.what);
    }
  }

  /** Gives the missed goals up to half of the next generation's `seeds`. Each gets one before any gets a second. */
  startGeneration(seeds: readonly string[]): void {
    const free = seeds.filter((seed) => this.#goalsOf(seed).length === 0).slice(0, Math.ceil(seeds.length / 2));
    const missed = this.#open.filter(({ hasHadRun, hasApplied }) => hasHadRun && hasApplied);
    const turns = Array.from({ length: RUNS_PER_ATTEMPT.guarantee }, (_, turn) =>
      missed.filter(({ importance = "usual" }) => turn < RUNS_PER_ATTEMPT[importance]),
    );
    const retried = turns.flat().slice(0, free.length);
    // The number at the end of a seed selects its goals.
    for (const [i, { run }] of retried.entries()) this.#seeds.set(free[i]!, `${followUpName(free[i]!)}/${run}`);
    for (const goal of new Set(retried)) goal.attemptsLeft--;
    // Also give up a goal that did not apply to its own run, because an open goal makes each generation wait for the
    // results of the previous one.
    this.#open = this.#open.filter((goal) => goal.attemptsLeft > 0 && (goal.hasApplied || !goal.hasHadRun));
  }

  /** Returns the seed of the retry that replaces this seed, if there is one. */
  seedFor(seed: string): string | undefined {
    return this.#seeds.get(seed);
  }

  #goalsOf(seed: string): (string | undefined)[] {
    return firstRunOf(this.#scenario, settingsSpec(this.#scenario), seed).goals.map(({ what }) => what);
  }
}
