/**
 * Which runs a campaign has: of scenarios, seeds, settings, plans and kinds of faults that were asked for, or those
 * that failed last.
 */
import { randomBytes } from "node:crypto";
import type { FaultKind, Strategy } from "../nemesis/index.ts";
import { demandInput } from "../run/demand-input.ts";
import { learnTiming } from "../run/execute.ts";
import { resolvePlan } from "../run/resolve.ts";
import type { RunInput } from "../run/result.ts";
import { ScenarioError } from "../run/scenario-error.ts";
import { UsageError } from "../runtime/errors.ts";
import { installGuards } from "../runtime/guards.ts";
import { type Cataloged, requirePackagesOf, selectScenarios } from "./catalog.ts";
import { corpusRuns } from "./corpus.ts";
import { type EpisodeChoice, episodeRuns } from "./episodes.ts";
import { planWarnings, seedsOfEachSize } from "./given-plan.ts";
import { compareFlags, lastFailed } from "./last-failed.ts";
import { directedRuns, narrowToKinds } from "./planned.ts";
import { realTimeChoice } from "./real-time.ts";
import { readRepro } from "./repro.ts";
import { type RunLine, shownRun } from "./run-line.ts";
import {
  listedRuns,
  listedSeeds,
  numberedSeeds,
  type PlannedRun,
  planRuns,
  type RunPlan,
  type SeedList,
} from "./run-plan.ts";
import type { GuidedSelection } from "./search/guided-plan.ts";
import { scheduleRuns } from "./search/schedule.ts";
import { type GuidedStrategy, isAimedRun, isGuided, isGuidedRun, type SearchStrategy } from "./search/strategy.ts";
import type { Shard } from "./shard.ts";
import { type CampaignConfig, StoredCampaign, type StoredFlags } from "./stored-campaign.ts";

/** For each scenario that is named. */
const SEEDS_DEFAULT = 60;
/**
 * Where none is named the scenarios share about this many runs, so that a new one makes the default campaign no longer:
 * half a minute on two cores.
 */
const RUNS_DEFAULT = 320;

export type Seeds =
  /** Exactly these. */
  | { readonly kind: "exact"; readonly seeds: SeedList; readonly text: string }
  /** `<base>/0` to `<base>/count-1`. */
  | { readonly kind: "counted"; readonly count: number; readonly text?: string; readonly isEndless?: boolean };

export type RunChoice = {
  /** Names, globs and files; empty for the default scenarios. */
  readonly scenarios: readonly string[];
  /** Without names, those that are not run by default too. */
  readonly isAll: boolean;
  /** A regular expression that names have to match. */
  readonly grep?: string;
  /** Null: as many as a campaign has by default. */
  readonly seeds: Seeds | null;
  /** What counted seeds begin with; default: random. */
  readonly base?: string;
  readonly settings: { readonly [name: string]: string };
  /** One plan for every run, instead of drawn ones. */
  readonly plan?: { readonly file: string; readonly value: unknown };
  /** How plans are drawn; default: swarm. */
  readonly strategy?: SearchStrategy;
  /** Only these kinds of faults are drawn; null for all that a scenario has. */
  readonly kinds: readonly FaultKind[] | null;
  readonly episodes?: EpisodeChoice;
  readonly isExhaustive?: boolean;
  /** Leaves out the corpus and the episodes. */
  readonly isSeedsOnly?: boolean;
  /** Only the runs of this shard. */
  readonly shard?: Shard;
};

export type ChosenRuns = {
  /** Flags that --last-failed took from the last campaign. They are stored, so that the next one finds them, too. */
  readonly inherited?: StoredFlags;
  readonly selected: readonly Cataloged[];
  readonly runs: RunPlan;
  readonly base: string | null;
  /** The seeds as the summary names them. */
  readonly text: string;
  readonly isExact: boolean;
  /** There are as many seeds as --until needs. */
  readonly isEndless?: boolean;
};

type Notice = (message: string) => void;

/** `base` is that of a campaign to go on with. Throws UsageError for what no run can be made of. */
export async function chooseRuns(given: RunChoice, base: string | null, notice: Notice): Promise<ChosenRuns> {
  const { plan, kinds, strategy } = given;
  const all = await select(given);
  const choice = realTimeChoice(given, all);
  // Otherwise the workers draw the plans, and this process need not run the programs.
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
  const first: PlannedRun[] = [];
  const hasSettings = Object.keys(choice.settings).length > 0;
  if (seeds.kind === "counted" && plan === undefined && !hasSettings && kinds === null && choice.isSeedsOnly !== true) {
    first.push(...corpusRuns(selected, { notice }));
    first.push(...episodeRuns(selected, choice.episodes, choice.isExhaustive));
    // What a newcomer sees first: each kind of fault at work, one by one.
    if (isDefault) first.push(...directedRuns(selected, usedBase ?? ""));
  }
  if (choice.isExhaustive && first.every(({ isCorpus }) => isCorpus))
    throw new UsageError(
      "--exhaustive applies to episodes, and this campaign has none. Remove --episodes skip, --set, --nemesis, --plan and exact seeds.",
    );
  const shard = choice.shard === undefined ? {} : { shard: choice.shard };
  const rows = choice.episodes === "only" ? listedSeeds([]) : seedList;
  const selection = { first, seeds: rows, scenarios: selected, inputOf: input, ...shard };
  const mayAim = plan === undefined && kinds === null && strategy === undefined;
  const runs = isGuided(strategy)
    ? await guidedRuns({ ...choice, strategy }, usedBase, { first, scenarios: selected, runCount: seedList.length })
    : usedBase === null
      ? planRuns(selection)
      : scheduleRuns(selection, usedBase, mayAim);
  const text =
    choice.episodes === "only" ? "of episodes" : (seeds.text ?? String((seeds as { readonly count: number }).count));
  const isEndless = seeds.kind === "counted" && seeds.isEndless === true;
  return { selected, runs, base: usedBase, text, isEndless, isExact: seeds.kind === "exact" };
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
  const { GuidedPlan } = await import("./search/guided-plan.ts");
  const { GuidedSearch } = await import("./search/search.ts");
  // For good, as in inputOf: mutations draw plans while runs go on.
  installGuards();
  const input = inputOf(choice);
  return new GuidedPlan({
    ...selection,
    searchOf: (entry) =>
      new GuidedSearch({ scenario: entry.scenario, strategy, base, fresh: (seed, drawn) => input(entry, seed, drawn) }),
  });
}

function sharedCount(scenarioCount: number): number {
  return Math.min(SEEDS_DEFAULT, Math.ceil(RUNS_DEFAULT / scenarioCount));
}

async function select({
  scenarios,
  isAll,
  grep,
}: Pick<RunChoice, "scenarios" | "isAll" | "grep">): Promise<Cataloged[]> {
  const selected = await selectScenarios({ arguments: scenarios, isAll, ...(grep === undefined ? {} : { grep }) });
  requirePackagesOf(selected.map(({ ref }) => ref));
  return selected;
}

async function withTiming(entries: readonly Cataloged[]): Promise<Cataloged[]> {
  const learned: Cataloged[] = [];
  for (const { ref, scenario } of entries) learned.push({ ref, scenario: await learnTiming(scenario) });
  return learned;
}

/** The input of a run, by scenario and seed, as this choice wants it. */
function inputOf({
  settings,
  plan,
  kinds,
  strategy,
}: RunChoice): (entry: Cataloged, seed: string, by?: Strategy) => RunInput {
  // For good: plans are drawn one by one while runs go on, and to install the guards for each costs five times as much
  // as to draw it.
  if (kinds !== null && plan === undefined) installGuards();
  return (entry, seed, by = isGuided(strategy) ? undefined : strategy) => {
    const drawn = by === undefined ? {} : { strategy: by };
    const open = { seed, settings, ...drawn, ...(plan === undefined ? {} : { plan: plan.value }) };
    // A runner knows the scenario with all its kinds: of some of them the plan is drawn here.
    return kinds === null || plan !== undefined ? open : { ...open, ...drawnPlan(entry, open) };
  };
}

/** Errors of plan and settings come to light before any process is started. */
function demand(entry: Cataloged, input: RunInput, planFile: string | undefined): void {
  demandInput(entry.scenario, input, { settings: "--set", plan: planFile ?? "plan.json" });
}

/** A plan of the kinds that are left. Where the scenario cannot give one, the run is left to fail of that. */
function drawnPlan(entry: Cataloged, open: RunInput): { readonly plan?: unknown } {
  try {
    return { plan: resolvePlan(entry.scenario, open) };
  } catch (error) {
    if (error instanceof ScenarioError) return {};
    throw error;
  }
}

function narrowed(
  entries: readonly Cataloged[],
  kinds: readonly string[] | null,
  notice: Notice,
): readonly Cataloged[] {
  if (kinds === null) return entries;
  const found = narrowToKinds(entries, kinds);
  for (const message of found.notices) notice(message);
  return found.entries;
}

/** What failed in the last campaign, of the scenarios of this choice or, without any, of the scenarios of that one. */
export async function chooseLastFailed(choice: RunChoice, notice: Notice): Promise<ChosenRuns> {
  const { campaign, failed, folder } = lastFailed(notice);
  const isOwn = choice.scenarios.length > 0;
  const all = await (isOwn ? select(choice) : selectOfLast(folder, campaign, choice));
  const selected = narrowed(choice.kinds === null ? all : await withTiming(all), choice.kinds, notice);
  compareFlags(choice, campaign, failed, notice);
  const input = inputOf(choice);
  const special = listedRuns([...directedRuns(selected, campaign.base ?? ""), ...corpusRuns(selected)]);
  const again = new Set(failed.map((line) => special.indexOf(line)));
  const runs = [...special].filter((_run, index) => again.has(index));
  for (const line of failed) {
    const entry = selected.find(({ scenario }) => scenario.name === line.scenario);
    if (entry === undefined || special.indexOf(line) >= 0 || line.isCorpus) continue;
    if ((isGuidedRun(line.seed) || isAimedRun(line.seed)) && line.repro !== null) {
      runs.push({ entry, name: line.seed, input: readRepro(line.repro).input, isCorpus: false });
      continue;
    }
    const wanted = input(entry, line.seed);
    demand(entry, wanted, choice.plan?.file);
    runs.push({ entry, input: wanted, isCorpus: false });
  }
  const plan = listedRuns(runs);
  noticeLeftOut(failed, plan, isOwn || choice.grep !== undefined ? selected : null, notice);
  const used = selected.filter(({ scenario }) => plan.counts.has(scenario.name));
  const { scenarios, all: wasAll } = campaign.flags;
  const inherited = isOwn ? {} : { inherited: { scenarios, all: choice.isAll || wasAll } };
  return { selected: used, runs: plan, base: null, text: "that failed last", isExact: true, ...inherited };
}

/** Throws UsageError that names campaign.json: what the last campaign was asked for is gone, or the file was edited. */
async function selectOfLast(folder: string, { flags }: CampaignConfig, choice: RunChoice): Promise<Cataloged[]> {
  const before = flags["scenarios"];
  const grep = choice.grep ?? (flags["grep"] as string | undefined);
  try {
    return await select({
      scenarios: Array.isArray(before) ? before.map(String) : [],
      isAll: choice.isAll || flags["all"] === true,
      ...(grep === undefined ? {} : { grep }),
    });
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(
      `${new StoredCampaign(folder).path("config")}: flags: ${error.message} Name the scenarios together with --last-failed.`,
    );
  }
}

/** Failures that are not run again; `chosen` are the scenarios that this call names, when it names any. */
function noticeLeftOut(
  failed: readonly RunLine[],
  again: RunPlan,
  chosen: readonly Cataloged[] | null,
  notice: Notice,
): void {
  for (const line of failed) {
    if (again.indexOf(line) >= 0) continue;
    const isKnown = chosen?.some(({ scenario }) => scenario.name === line.scenario) ?? true;
    if (!isKnown) continue;
    const why = line.isCorpus ? "it is no longer in the corpus" : "its scenario is not among those of this campaign";
    notice(`--last-failed: ${shownRun(line)}, is skipped: ${why}.`);
  }
}
