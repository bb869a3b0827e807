/** `seedbed start`, which is `npm start` in a clone: a short campaign of the core systems, with a summary by system. */
import type { CampaignArguments } from "../campaign-arguments.ts";
import { CORE_SYSTEMS } from "../report/core-systems.ts";
import { coreReporter } from "../report/core-summary.ts";
import { makeTerminal } from "../terminal.ts";
import { campaignCommand, campaignWithShrinking } from "./campaign.ts";

/** The default seeds of each scenario: an exact range, or a count if the user gives `--base`. */
const SEEDS = { range: "1..2", count: "2" };
const BASE = "seedbed";

/** Runs `seedbed start`, which takes the flags of `campaign` but has its own defaults and summary. */
export async function startCommand(given: CampaignArguments): Promise<number> {
  if (given.lastFailed) return campaignCommand(given);
  const isCore = given.scenarios.length === 0 && !given.all && given.grep === undefined;
  const hasSeeds = given.seed.length > 0 || (given.seeds ?? given.until) !== undefined;
  // An exact range of seeds skips the corpus, so that a clone and an installed package execute the same runs.
  const usual = given.base === undefined ? SEEDS.range : SEEDS.count;
  const seeds = isCore && !hasSeeds ? usual : given.seeds;
  const isExact = given.seed.length > 0 || seeds?.includes("..") === true;
  const args: CampaignArguments = {
    ...given,
    scenarios: isCore ? CORE_SYSTEMS.flatMap(({ scenarios }) => scenarios) : given.scenarios,
    seeds,
    // The few default seeds do not draw every CRDT type and mode, or every family of faults, so let the campaign add
    // runs for the missing ones.
    coversSettings: (isCore && !hasSeeds) || undefined,
    base: given.base ?? (isExact || given.resume !== undefined ? undefined : BASE),
  };
  // Any of these flags selects the ordinary campaign output: they change the output, or produce runs that a seed alone
  // does not reproduce.
  const special = [
    ...args.set,
    args.reporter,
    args.resume,
    args.plan,
    args.nemesis,
    args.strategy,
    args.coverageFiles?.[0],
  ];
  const isPlain = isCore && !args.json && !args.verbose && !args.coverage && special.every((it) => it === undefined);
  if (!isPlain) return campaignCommand(args);
  const reporter = coreReporter(makeTerminal(args), args.out, hasSeeds);
  return (await campaignWithShrinking(args, [reporter])).exitCode;
}
