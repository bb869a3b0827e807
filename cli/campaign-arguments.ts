/**
 * Parses the flags of `seedbed campaign` into the selection of runs and the options for running them, and rejects
 * conflicting flags.
 */
import * as path from "node:path";
import type { RunningOptions } from "../campaign/campaign-options.ts";
import type { RunChoice } from "../campaign/runs/choose.ts";
import { EPISODE_CHOICES } from "../campaign/summary/episodes.ts";
import { isGuided } from "../campaign/search/strategy.ts";
import { formatShard } from "../campaign/runs/shard.ts";
import { CAMPAIGN_FILES } from "../campaign/store/store-files.ts";
import type { CampaignConfig, StoredFlags } from "../campaign/store/stored-campaign.ts";
import { FAMILY_WORDS } from "../nemesis/kinds/families.ts";
import { type FaultKind, isFaultKind, PLAN_KINDS } from "../nemesis/kinds/registry.ts";
import { nearest } from "../sim/suggest.ts";
import { REPORTERS, type ReporterName } from "./report/reporters.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import {
  endlessSeeds,
  newPerRunOf,
  seedsOf,
  shardOf,
  searchStrategyOf,
  UNLIMITED,
  validationMode,
  words,
  workerCount,
} from "./arguments.ts";
import { millisecondsOf, integerOf, pairs } from "../runtime/command/values.ts";
import type { BaselineFlags } from "./complete-report.ts";
import { isOnGithub } from "./github-report.ts";
import { readJson } from "./input.ts";
import type { ShrinkFlags } from "./shrink-flags.ts";
import { CORE_FAULTS } from "./report/core-systems.ts";

type BudgetFlags = ShrinkFlags & BaselineFlags;

export type CampaignArguments = BudgetFlags & {
  readonly scenarios: readonly string[];
  readonly seed: readonly string[];
  readonly seeds?: string | undefined;
  readonly base?: string | undefined;
  readonly set: readonly string[];
  readonly timeLimit?: string | undefined;
  readonly corpusRuns?: string | undefined;
  readonly runTimeout?: string | undefined;
  readonly workers?: string | undefined;
  readonly bail: boolean;
  readonly maxFailures?: string | undefined;
  readonly lastFailed: boolean;
  readonly watch?: boolean | undefined;
  readonly grep?: string | undefined;
  readonly nemesis?: string | undefined;
  readonly episodes?: string | undefined;
  readonly exhaustive?: boolean | undefined;
  readonly isolation?: boolean | undefined;
  readonly shard?: string | undefined;
  readonly plan?: string | undefined;
  readonly strategy?: string | undefined;
  readonly until?: string | undefined;
  readonly queue?: string | undefined;
  readonly dashboard?: boolean | undefined;
  readonly coverage?: boolean | undefined;
  readonly coverageFiles?: readonly string[] | undefined;
  readonly changed?: string | undefined;
  readonly reporter?: string | undefined;
  readonly out?: string | undefined;
  readonly resume?: string | undefined;
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
  readonly verifyDeterminism: boolean;
  readonly all: boolean;
  readonly monitors: boolean;
  readonly designRules?: boolean | undefined;
  readonly validate?: string | false | undefined;
  /**
   * If true, the campaign adds runs for the values of settings that none of its seeds draws. No flag sets this:
   * `seedbed start` does, for its default seeds.
   */
  readonly coversSettings?: true | undefined;
};

type ChoiceFlags = Pick<
  CampaignArguments,
  | "scenarios"
  | "seed"
  | "seeds"
  | "base"
  | "set"
  | "grep"
  | "nemesis"
  | "shard"
  | "plan"
  | "strategy"
  | "until"
  | "all"
  | "episodes"
  | "exhaustive"
  | "coversSettings"
>;

export function choiceOf(args: ChoiceFlags): RunChoice {
  const isCounted = args.seed.length > 0 || args.seeds !== undefined;
  return {
    scenarios: args.scenarios,
    isAll: args.all,
    seeds: isCounted
      ? seedsOf(args.seed, args.seeds, 1)
      : args.until === undefined
        ? null
        : endlessSeeds(`until ${args.until}`),
    settings: pairs("--set", args.set),
    ...searchStrategyOf(args),
    kinds: args.nemesis === undefined ? null : kindsOf(args.nemesis),
    ...episodesOf(args),
    ...(args.exhaustive ? { isExhaustive: true } : {}),
    ...(args.coversSettings && { coversSettings: true, wantedFaults: CORE_FAULTS }),
    ...(args.grep === undefined ? {} : { grep: args.grep }),
    ...(args.base === undefined ? {} : { base: args.base }),
    ...(args.shard === undefined ? {} : { shard: shardOf(args.shard) }),
    ...(args.plan === undefined ? {} : { plan: { file: args.plan, value: readJson(args.plan) } }),
  };
}

function kindsOf(text: string): FaultKind[] {
  if (path.extname(text) !== "")
    throw new UsageError(
      `--nemesis takes fault kinds, such as partition,kill. For a file, use --plan ${quoted(text)}.`,
    );
  const families = [...FAMILY_WORDS.keys()];
  const kinds = text.split(",").flatMap((part) => {
    const word = part.trim();
    const found = isFaultKind(word) ? [word] : FAMILY_WORDS.get(word);
    if (found !== undefined) return found;
    const guess = nearest(word, [...families, ...PLAN_KINDS]) ?? PLAN_KINDS.find((kind) => isPartOf(word, kind));
    const next =
      guess === undefined
        ? `The families are ${families.join(", ")}, and the kinds are ${PLAN_KINDS.join(", ")}.`
        : `Did you mean ${quoted(guess)}? docs/simulation/faults.md lists all kinds and families.`;
    throw new UsageError(`--nemesis: there is no ${quoted(word)}. ${next}`);
  });
  return [...new Set(kinds)];
}

/** Returns true if `word` is a part of the name of a kind, such as "drift" of "clock-drift", or contains that name. */
function isPartOf(word: string, kind: FaultKind): boolean {
  return kind.split("-").includes(word) || word.split(/[-_ ]/).includes(kind);
}

function episodesOf(args: ChoiceFlags): Pick<RunChoice, "episodes"> {
  if (args.episodes === undefined) return {};
  const episodes = EPISODE_CHOICES.find((each) => each === args.episodes);
  if (episodes === undefined) throw new UsageError(`--episodes must be only or skip, not ${quoted(args.episodes)}.`);
  const ofSeeds = [...args.seed, ...args.set, args.seeds, args.nemesis, args.plan, args.strategy, args.until];
  if (episodes === "only" && ofSeeds.some((each) => each !== undefined))
    throw new UsageError(
      "--episodes only runs no seeds. Remove --seed, --seeds, --set, --nemesis, --plan, --strategy and --until.",
    );
  return { episodes };
}

/**
 * Rebuilds the selection of runs of the whole, unsharded campaign from the flags that a shard stored (see `flagsOf`).
 */
export function storedChoice({ flags }: CampaignConfig): RunChoice {
  const {
    scenarios = [],
    seed = [],
    seeds,
    set = [],
    grep,
    nemesis,
    all = false,
    plan,
    strategy,
    until,
    episodes,
    exhaustive,
    coversSettings,
  } = flags;
  const ofSeeds = { seed, seeds, set, nemesis, strategy, until, coversSettings };
  const choice = choiceOf({ ...ofSeeds, scenarios, grep, all, episodes, exhaustive });
  return plan === undefined
    ? choice
    : { ...choice, plan: { file: `${CAMPAIGN_FILES.config}: flags: plan`, value: plan } };
}

/** Returns the flags to store in campaign.json: those that determine which runs there are and how they behave. */
export function flagsOf(args: CampaignArguments, choice: RunChoice): StoredFlags {
  const { seed, seeds, set, grep, nemesis, strategy, until, lastFailed: onlyFailed, all, monitors, scenarios } = args;
  const validation = validationMode(args.validate);
  const plan = choice.plan?.value;
  const shard = choice.shard === undefined ? undefined : formatShard(choice.shard);
  return {
    scenarios,
    seed,
    seeds,
    set,
    grep,
    nemesis,
    plan,
    strategy,
    until,
    onlyFailed,
    all,
    monitors,
    designRules: args.designRules,
    validation,
    shard,
    episodes: args.episodes,
    exhaustive: args.exhaustive || undefined,
    coversSettings: args.coversSettings,
  };
}

/** Throws UsageError if a flag given with `--resume` conflicts with the stored campaign. */
export function demandResumable(args: CampaignArguments, campaign: CampaignConfig): void {
  if (args.lastFailed) throw new UsageError("--resume: a campaign of --last-failed cannot be resumed. Start it again.");
  if (args.base !== undefined && campaign.base !== null && args.base !== campaign.base) {
    throw new UsageError(
      `--base ${quoted(args.base)}: the campaign in ${args.resume} has base ${quoted(campaign.base)}.`,
    );
  }
  if (args.out !== undefined && path.resolve(args.out) !== path.resolve(args.resume!))
    throw new UsageError("--out: a resumed campaign writes to the folder of --resume. Remove --out.");
}

/** Throws UsageError if the flags of a campaign contradict each other. */
export function demandFitting(args: CampaignArguments): void {
  const seeds = seedsOf(args.seed, args.seeds, 1);
  if (args.lastFailed && (args.seed.length > 0 || args.seeds !== undefined || args.base !== undefined))
    throw new UsageError("--last-failed selects the seeds: it cannot be given with --seed, --seeds or --base.");
  const hasEnd = args.bail || (args.timeLimit ?? args.until ?? args.maxFailures) !== undefined;
  if (args.seeds === UNLIMITED && !hasEnd)
    throw new UsageError(
      `--seeds ${UNLIMITED} needs an end. Give a limit, such as --time-limit 10m, or --bail to stop at the first failure.`,
    );
  if (isGuided(args.strategy)) demandUndistributed(args);
  if (args.shard !== undefined) {
    if (args.lastFailed) throw new UsageError("--shard cannot be given with --last-failed.");
    if (seeds.kind === "counted" && args.base === undefined && args.resume === undefined)
      throw new UsageError(
        "--shard: every shard needs the same seeds. Give all of them the same --base, --seeds A..B or --seed.",
      );
  }
  if (coverageOf(args) !== undefined) demandMeasurable("--coverage", args);
  if (args.changed !== undefined) demandMeasurable("--changed", args);
  if (args.changed !== undefined && coverageOf(args) !== undefined)
    throw new UsageError("--changed cannot be given with --coverage, which would count its probes. Run two campaigns.");
  if (args.watch === true) demandWatchable(args);
  if (args.bail && args.maxFailures !== undefined)
    throw new UsageError("--bail and --max-failures cannot be given together.");
  if (args.json && args.dashboard === true)
    throw new UsageError("--json prints one document and nothing else: it cannot be given with --dashboard.");
  if (args.json && args.reporter !== undefined)
    throw new UsageError("--json prints one document and nothing else: it cannot be given with --reporter.");
}

/** Returns the globs of `--coverage-files` (possibly empty), or undefined if code coverage was not requested. */
export function coverageOf({ coverage, coverageFiles = [] }: CampaignArguments): readonly string[] | undefined {
  return coverage === true || coverageFiles.length > 0 ? coverageFiles : undefined;
}

function demandMeasurable(flag: string, { resume, queue }: CampaignArguments): void {
  if (resume !== undefined)
    throw new UsageError(
      `${flag} cannot be given with --resume: it would miss the finished runs. Start a new campaign with the same --base.`,
    );
  if (queue !== undefined)
    throw new UsageError(`${flag} cannot be given with --queue: only local workers measure coverage.`);
}

function demandWatchable(args: CampaignArguments): void {
  const { out, resume, queue, shard, lastFailed, json, dashboard, saveBaseline } = args;
  const flags = { out, resume, queue, shard, json, dashboard, coverage: coverageOf(args) };
  const all = Object.entries({ ...flags, "last-failed": lastFailed, "save-baseline": saveBaseline });
  const [name] = all.find(([, value]) => value !== undefined && value !== false) ?? [];
  if (name !== undefined) throw new UsageError(`--${name} is for a single campaign: it cannot be given with --watch.`);
}

function demandUndistributed({ strategy, shard, queue, lastFailed }: CampaignArguments): void {
  if (lastFailed) throw new UsageError(`--last-failed selects the runs: remove --strategy ${strategy}.`);
  if (shard === undefined && queue === undefined) return;
  throw new UsageError(
    `--strategy ${strategy} cannot be given with ${shard === undefined ? "--queue" : "--shard"}: each round needs all results of the one before. Give each machine a --base of its own.`,
  );
}

export function optionsOf(args: CampaignArguments): RunningOptions {
  const failuresMax = args.bail
    ? 1
    : args.maxFailures === undefined
      ? undefined
      : integerOf("--max-failures", args.maxFailures, 1);
  return {
    workers: workerCount(args.workers),
    ...(args.timeLimit === undefined ? {} : { timeLimitMs: millisecondsOf("--time-limit", args.timeLimit) }),
    ...(args.runTimeout === undefined ? {} : { runMsMax: millisecondsOf("--run-timeout", args.runTimeout) }),
    ...(args.corpusRuns === undefined ? {} : { corpusRunsMax: integerOf("--corpus-runs", args.corpusRuns, 0) }),
    ...(failuresMax === undefined ? {} : { failuresMax }),
    ...(args.until === undefined ? {} : { newPerRunMin: newPerRunOf(args.until) }),
    isVerifyingAll: args.verifyDeterminism,
    hasMonitors: args.monitors,
    hasDesignRules: args.designRules,
    countsCalls: args.verbose,
    validation: validationMode(args.validate),
  };
}

export function reporterNames(args: Pick<CampaignArguments, "json" | "reporter">): readonly ReporterName[] {
  if (args.json) return ["json"];
  const names = args.reporter === undefined ? ["progress"] : words("--reporter", args.reporter, REPORTERS);
  if (isOnGithub() && !names.includes("github")) names.push("github");
  return [...new Set(names)] as ReporterName[];
}
