/** Chooses a campaign's runs from the requested scenarios, seeds, settings, plan and fault kinds. */
import { randomBytes } from "node:crypto";
import type { FaultKind, Strategy } from "../../nemesis/index.ts";
import { demandInput } from "../../run/definition/demand-input.ts";
import { learnTiming } from "../../run/execute.ts";
import { resolvePlan } from "../../run/resolve.ts";
import type { RunInput } from "../../run/result.ts";
import { ScenarioError } from "../../run/definition/scenario-error.ts";
import { SettingError } from "../../run/settings.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { installGuards } from "../../runtime/guards/guards.ts";
import { coveringRuns, withAddedSeeds } from "./added-seeds.ts";
import { type Cataloged, requirePackagesOf, scenariosIn, selectScenarios } from "../catalog.ts";
import type { LeftOut } from "../summary/campaign-report.ts";
import { corpusRuns, knownRuns, lastFailureRuns } from "../corpus/corpus.ts";
import type { Repro } from "../failures/repro.ts";
import { orphansOf } from "../corpus/orphans.ts";
import { type EpisodeChoice, episodeRuns } from "../summary/episodes.ts";
import { planWarnings, seedsOfEachSize } from "./given-plan.ts";
import { checkTheme } from "./given-theme.ts";
import { forPlans, narrowToKinds } from "./chosen-kinds.ts";
import { directedRuns } from "./directed-runs.ts";
import { realTimeChoice } from "../workers/real-time.ts";
import {
  isFromCorpus,
  listedSeeds,
  numberedSeeds,
  type PlannedRun,
  planRuns,
  type RunPlan,
  type SeedList,
} from "./run-plan.ts";
import type { GuidedSelection } from "../search/guided-plan.ts";
import { aimedSeeds, isAimable } from "../search/aimed.ts";
import { scheduleRuns, type TestedChange } from "../search/schedule.ts";
import { type GuidedStrategy, isGuided, type SearchStrategy } from "../search/strategy.ts";
import { type WantedFaults, withWantedFaults } from "./wanted-faults.ts";
import type { Shard } from "./shard.ts";
import type { StoredFlags } from "../store/stored-campaign.ts";
import { unexportedScripts } from "../../run/scenario-file.ts";
import { kindWarnings, strategyWarnings } from "../../run/untestable-faults.ts";

/** Default number of seeds per scenario. */
const SEEDS_DEFAULT = 60;
/**
 * If no scenario is named, the default scenarios share about this many runs: half a minute on two cores. Adding a
 * scenario therefore does not lengthen the default campaign.
 */
const RUNS_DEFAULT = 320;
/** Variations per corpus entry in a campaign that names neither scenarios nor seeds, which is meant to be short. */
const CORPUS_RUNS_SHARED = 1;

export type Seeds =
  /** An explicit list or range of seeds. */
  | { readonly kind: "exact"; readonly seeds: SeedList; readonly text: string }
  /** The seeds `<base>/0` to `<base>/<count - 1>`. */
  | { readonly kind: "counted"; readonly count: number; readonly text?: string; readonly isEndless?: boolean };

export type RunChoice = {
  /** The scenarios to run, as names, globs and files. Empty selects the default scenarios. */
  readonly scenarios: readonly string[];
  /** True to include the scenarios that do not run by default (`--all`). */
  readonly isAll: boolean;
  /** A regular expression that the names of the scenarios must match. */
  readonly grep?: string;
  /** The seeds to run, or null for the default number of seeds. */
  readonly seeds: Seeds | null;
  /** The prefix of counted seeds. Default: random. */
  readonly base?: string;
  readonly settings: { readonly [name: string]: string };
  /** A fault plan to use in every run, instead of generated plans. */
  readonly plan?: { readonly file: string; readonly value: unknown };
  /** The strategy that generates the fault plans. Default: swarm. */
  readonly strategy?: SearchStrategy;
  /** The only fault kinds to generate, or null for all kinds that a scenario allows. */
  readonly kinds: readonly FaultKind[] | null;
  readonly episodes?: EpisodeChoice;
  readonly isExhaustive?: boolean;
  /** True to run only seeds, and neither the corpus nor episodes. */
  readonly isSeedsOnly?: boolean;
  /**
   * If true, a campaign over a range such as `--seeds 1..10` adds runs for the values of settings that none of its
   * seeds draws. A campaign with a count, such as `--seeds 10`, always adds them.
   */
  readonly coversSettings?: boolean;
  /**
   * Families of fault kinds, in each of which at least one kind should have an effect. The campaign adds seeds until
   * that is so, or no suitable seed is left. Ignored if the user chose the faults.
   */
  readonly wantedFaults?: readonly WantedFaults[];
  /** Restricts the campaign to the runs of this shard. */
  readonly shard?: Shard;
  /** With `--changed`, the change to test. The scenarios that load a changed file run first. */
  readonly change?: TestedChange | undefined;
  /** In `--watch`, the repros of the failures of the previous round. They run first. */
  readonly lastFailures?: readonly Repro[] | undefined;
};

export type ChosenRuns = {
  /**
   * Flags that `--last-failed` took from the previous campaign. They are stored again, so that it can be used
   * repeatedly.
   */
  readonly inherited?: StoredFlags;
  readonly selected: readonly Cataloged[];
  readonly runs: RunPlan;
  readonly base: string | null;
  /** A description of the seeds for the summary, such as "60" or "1..100". */
  readonly text: string;
  readonly isExact: boolean;
  /** True if the number of seeds is unlimited, so that only `--until`, the time limit or failures end the campaign. */
  readonly isEndless?: boolean;
  /** The runs of the corpus entries, including those that belong to other shards. */
  readonly corpus: readonly PlannedRun[];
  /** The default number of variations per corpus entry. Present only if it differs from the usual default. */
  readonly corpusRunsMax?: number;
  readonly leftOut?: LeftOut;
};

type Notice = (message: string) => void;

/**
 * Chooses the runs of a campaign. `base` is the seed prefix of a resumed campaign, or null. Throws UsageError if the
 * choice is invalid.
 */
export async function chooseRuns(given: RunChoice, base: string | null, notice: Notice): Promise<ChosenRuns> {
  const { plan, kinds, strategy } = given;
  const all = await select(given);
  for (const file of new Set(all.flatMap(({ ref }) => ref.file ?? []))) {
    const names = unexportedScripts(file, await scenariosIn(file)).map((name) => JSON.stringify(name));
    if (names.length > 0) notice(`A script runs only if its file exports it. Not exported: ${names.join(", ")}.`);
  }
  const choice = realTimeChoice(given, all);
  // Learn the scenarios' timing here only if this process generates or checks plans. Otherwise the workers do, and this
  // process need not run the programs.
  const isPlanning = kinds !== null || plan !== undefined || isGuided(strategy);
  const selected = narrowed(isPlanning ? await withTiming(all) : all, kinds, notice);
  const isDefault = choice.seeds === null && choice.scenarios.length === 0;
  const count = isDefault ? sharedCount(selected.length) : SEEDS_DEFAULT;
  const seeds: Seeds = choice.seeds ?? { kind: "counted", count };
  const usedBase = seeds.kind === "counted" ? (base ?? choice.base ?? randomBytes(4).toString("hex")) : null;
  const input = inputOf(choice);
  const seedList = seeds.kind === "exact" ? seeds.seeds : numberedSeeds(`${usedBase}/`, 0, seeds.count);
  for (const entry of selected) demand(entry, input(entry, seedList.at(0)), plan?.file);
  if (plan !== undefined)
    for (const entry of selected) {
      for (const seed of seedsOfEachSize(entry.scenario, seedList, choice.settings))
        demand(entry, input(entry, seed), plan.file);
      for (const warning of planWarnings(entry.scenario, plan, choice.settings)) notice(warning);
    }
  for (const entry of selected)
    await checkTheme(entry.scenario, choice.settings, seedList, (seed) => input(entry, seed), notice);
  const asked = { settings: choice.settings, plan: plan?.value, ...(strategy && !isGuided(strategy) && { strategy }) };
  for (const entry of selected) {
    const [scenario, ref] = [forPlans(entry), entry.ref];
    for (const warning of strategyWarnings(scenario, asked)) notice(warning);
    // Warn only for users' scenarios, because a user cannot change the fault kinds of a built-in scenario.
    if (ref.file !== null) for (const warning of kindWarnings(scenario, asked)) notice(`${scenario.name}: ${warning}.`);
  }
  const { corpus: kept, leftOut, isWhole } = corpusOf({ ...choice, seeds }, selected, notice);
  const corpus = [...lastFailureRuns(selected, choice.lastFailures ?? [], kept), ...kept];
  const orphans = isWhole ? await orphansOf(selected) : {};
  const first = [...corpus];
  if (isWhole) {
    first.push(...episodeRuns(selected, choice.episodes, choice.isExhaustive));
    // The default campaign, which a newcomer sees first, demonstrates each fault kind in a run of its own.
    if (isDefault) first.push(...directedRuns(selected, usedBase ?? ""));
  }
  if (choice.isExhaustive && first.every(isFromCorpus))
    throw new UsageError(
      "--exhaustive applies to episodes, and this campaign has none. Remove --episodes skip, --set, --nemesis, --plan and exact seeds.",
    );
  const shard = choice.shard === undefined ? {} : { shard: choice.shard };
  const rows = choice.episodes === "only" ? listedSeeds([]) : seedList;
  const mayAim = plan === undefined && kinds === null && strategy === undefined;
  first.push(...selected.flatMap((entry) => coveringRunsOf(entry, choice, { rows, base: usedBase, mayAim }, notice)));
  const selection = { first, seeds: rows, scenarios: selected, inputOf: input, ...shard };
  const planned = isGuided(strategy)
    ? await guidedRuns({ ...choice, strategy }, usedBase, { first, scenarios: selected, runCount: seedList.length })
    : usedBase === null
      ? planRuns(selection)
      : scheduleRuns(selection, usedBase, mayAim, choice.change);
  const wanted = mayAim ? choice.wantedFaults : undefined;
  const mayAdd = (usedBase !== null || wanted !== undefined) && plan === undefined && rows.length > 0;
  const extended = mayAdd ? withAddedSeeds(planned, usedBase ?? rows.at(0), selection) : planned;
  const runs = mayAdd && wanted !== undefined ? withWantedFaults(extended, wanted) : extended;
  const text =
    choice.episodes === "only" ? "of episodes" : (seeds.text ?? String((seeds as { readonly count: number }).count));
  const isEndless = seeds.kind === "counted" && seeds.isEndless === true;
  const isRange = seeds.kind === "exact" && seeds.seeds.isConsecutive;
  const aimed = selected.filter(({ scenario }) => isRange && mayAim && isAimable(scenario));
  const defaultSeeds = choice.seeds === null && choice.episodes !== "only" ? count : undefined;
  const fixed = rows.isConsecutive ? Object.keys(choice.settings) : undefined;
  return {
    ...{ selected, runs, base: usedBase, text, isEndless, isExact: seeds.kind === "exact", corpus },
    ...(isDefault ? { corpusRunsMax: CORPUS_RUNS_SHARED } : {}),
    leftOut: { ...leftOut, ...orphans, aimed: aimed.map(({ ref }) => ref.name), defaultSeeds, fixed },
  };
}

/**
 * Returns a scenario's extra runs for settings that its first seeds lack. There are none with listed seeds or a given
 * plan. The seeds of a guided search are chosen later, so they cover nothing.
 */
function coveringRunsOf(
  entry: Cataloged,
  choice: RunChoice,
  { rows, base, mayAim }: { readonly rows: SeedList; readonly base: string | null; readonly mayAim: boolean },
  notice: Notice,
): PlannedRun[] {
  if (!rows.isConsecutive || choice.plan !== undefined) return [];
  const own = base !== null && mayAim && isAimable(entry.scenario) ? aimedSeeds(base, rows.length) : rows;
  return coveringRuns(entry, {
    seeds: isGuided(choice.strategy) ? listedSeeds([]) : own,
    prefix: base ?? rows.at(0),
    isRange: base === null && choice.coversSettings !== true,
    fixed: choice.settings,
    given: choice.kinds === null ? "nothing" : "plan",
    inputOf: inputOf(choice),
    notify: notice,
  });
}

/**
 * Returns the corpus runs of a campaign. A flag that fixes the seeds or the runs' input skips the corpus, except for
 * its known failures.
 */
function corpusOf(
  { seeds, plan, settings, kinds, isSeedsOnly }: RunChoice & { readonly seeds: Seeds },
  selected: readonly Cataloged[],
  notice: Notice,
): { readonly corpus: readonly PlannedRun[]; readonly leftOut: LeftOut; readonly isWhole: boolean } {
  if (isSeedsOnly === true) return { corpus: [], leftOut: {}, isWhole: false };
  const by = [
    seeds.kind === "exact" && (seeds.seeds.isConsecutive ? `--seeds ${seeds.text}` : "--seed"),
    plan !== undefined && "--plan",
    Object.keys(settings).length > 0 && "--set",
    kinds !== null && "--nemesis",
  ].find((flag) => flag !== false);
  if (by === undefined) return { corpus: corpusRuns(selected, notice), leftOut: {}, isWhole: true };
  const { runs, skipped } = knownRuns(selected);
  return { corpus: runs, leftOut: skipped === 0 ? {} : { corpus: { entries: skipped, by } }, isWhole: false };
}

async function guidedRuns(
  choice: RunChoice & { readonly strategy: GuidedStrategy },
  base: string | null,
  selection: Omit<GuidedSelection, "searchOf">,
): Promise<RunPlan> {
  const { strategy } = choice;
  if (base === null)
    throw new UsageError(
      `--strategy ${strategy} chooses its own seeds. Give a count, --seeds N, and --base to repeat it.`,
    );
  const { GuidedPlan } = await import("../search/guided-plan.ts");
  const { GuidedSearch } = await import("../search/search.ts");
  // Install the determinism guards permanently, because the guided search generates plans throughout the campaign.
  installGuards();
  const input = inputOf(choice);
  return new GuidedPlan({
    ...selection,
    searchOf: (entry) =>
      new GuidedSearch({
        scenario: forPlans(entry),
        strategy,
        base,
        fresh: (seed, drawn) => input(entry, seed, drawn),
      }),
  });
}

function sharedCount(scenarioCount: number): number {
  return Math.min(SEEDS_DEFAULT, Math.ceil(RUNS_DEFAULT / scenarioCount));
}

export async function select({
  scenarios,
  isAll,
  grep,
}: Pick<RunChoice, "scenarios" | "isAll" | "grep">): Promise<Cataloged[]> {
  const selected = await selectScenarios({ arguments: scenarios, isAll, ...(grep === undefined ? {} : { grep }) });
  requirePackagesOf(selected.map(({ ref }) => ref));
  return selected;
}

export async function withTiming(entries: readonly Cataloged[]): Promise<Cataloged[]> {
  const learned: Cataloged[] = [];
  for (const { ref, scenario } of entries) learned.push({ ref, scenario: await learnTiming(scenario) });
  return learned;
}

/** Returns a function that builds the input of a run from its scenario and seed, according to the choice. */
export function inputOf({
  settings,
  plan,
  kinds,
  strategy,
}: RunChoice): (entry: Cataloged, seed: string, by?: Strategy) => RunInput {
  // Install the determinism guards permanently. Plans are generated one by one throughout the campaign, and installing
  // the guards for each would cost five times as much as generating it.
  if (kinds !== null && plan === undefined) installGuards();
  return (entry, seed, by = isGuided(strategy) ? undefined : strategy) => {
    const drawn = by === undefined ? {} : { strategy: by };
    const open = { seed, settings, ...drawn, ...(plan === undefined ? {} : { plan: plan.value }) };
    // If the fault kinds are restricted, generate the plan here, because a worker loads the scenario with all its
    // kinds.
    return kinds === null || plan !== undefined ? open : { ...open, ...drawnPlan(entry, open) };
  };
}

/** Validates a run's settings and plan, so that errors are reported before any worker starts. Throws UsageError. */
export function demand(entry: Cataloged, input: RunInput, planFile: string | undefined): void {
  demandInput(forPlans(entry), input, { settings: "--set", plan: planFile ?? "plan.json" });
}

/**
 * Generates a plan with the restricted fault kinds. If the scenario throws or a setting is invalid, returns no plan, so
 * that the run or `demand` reports the error.
 */
function drawnPlan(entry: Cataloged, open: RunInput): { readonly plan?: unknown } {
  try {
    return { plan: resolvePlan(forPlans(entry), open) };
  } catch (error) {
    if (error instanceof ScenarioError || error instanceof SettingError) return {};
    throw error;
  }
}

export function narrowed(
  entries: readonly Cataloged[],
  kinds: readonly string[] | null,
  notice: Notice,
): readonly Cataloged[] {
  if (kinds === null) return entries;
  const found = narrowToKinds(entries, kinds);
  for (const message of found.notices) notice(message);
  return found.entries;
}
