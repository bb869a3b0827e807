/** Builds the configuration stored in campaign.json, and checks whether a campaign can be resumed. */
import { hashSpecification } from "../../run/specification/specification-files.ts";
import { quoted, shownPath, UsageError } from "../../runtime/command/errors.ts";
import { changedSources, gitCommit, hashSources, hashUserFile, type Sources } from "../../runtime/sources/sources.ts";
import type { ChosenRuns } from "../runs/choose.ts";
import { FORMAT_VERSIONS } from "./formats.ts";
import { IndexSet } from "./index-set.ts";
import { type PlacedLine, type RunLine, shownRun, twice } from "./run-line.ts";
import type { RunPlan } from "../runs/run-plan.ts";
import { type CampaignConfig, StoredCampaign } from "./stored-campaign.ts";

/**
 * Returns the content of campaign.json. `flags` are those that determine the runs and their behaviour. A campaign can
 * be resumed only with the same flags and sources.
 */
export function configOf(
  flags: CampaignConfig["flags"],
  chosen: ChosenRuns,
): CampaignConfig & { readonly [more: string]: unknown } {
  return {
    format: FORMAT_VERSIONS.config,
    startedAt: new Date().toISOString(),
    commit: gitCommit(),
    node: process.versions.node,
    base: chosen.base,
    flags: { ...flags, ...chosen.inherited },
    sources: { ...sourcesOf(filesOf(chosen)), ...specificationSources(chosen) },
  };
}

function specificationSources({ selected }: ChosenRuns): Sources {
  const hashes = selected.map(({ scenario }) => [`the specification of ${scenario.name}`, hashSpecification(scenario)]);
  return Object.fromEntries(hashes.filter(([, hash]) => hash !== undefined));
}

/**
 * Returns the hashes of Seedbed's layers, and of each user file with its imports, keyed relative to the working folder.
 */
export function sourcesOf(files: readonly string[]): Sources {
  return Object.assign({}, hashSources(), ...files.map((file) => hashUserFile(file, process.cwd()))) as Sources;
}

/** Returns the distinct user files that define the selected scenarios. */
export function filesOf({ selected }: Pick<ChosenRuns, "selected">): readonly string[] {
  return [...new Set(selected.flatMap(({ ref }) => (ref.file === null ? [] : [ref.file])))];
}

/** Maximum number of differing flags or sources listed in an error, so that an edited file cannot fill the screen. */
const SHOWN_MAX = 10;

/**
 * Throws a UsageError that lists the differences if two campaigns have different flags or sources. `next` is the advice
 * to add if the flags differ.
 */
export function demandSameConfig(
  then: CampaignConfig,
  now: CampaignConfig,
  folder: string,
  next: string = "Repeat the original flags with --resume.",
): void {
  const plain = JSON.parse(JSON.stringify(now)) as CampaignConfig;
  const names = [...new Set([...Object.keys(then.flags), ...Object.keys(plain.flags)])];
  const others = names.filter((name) => JSON.stringify(then.flags[name]) !== JSON.stringify(plain.flags[name]));
  if (others.length > 0) {
    const shown = others.slice(0, SHOWN_MAX).map((name) => {
      const value = then.flags[name];
      return `${quoted(name)} was ${value === undefined ? "not given" : quoted(value)}`;
    });
    throw new UsageError(`${folder} was started with other flags: ${shown.join(", ")}. ${next}`);
  }
  const changed = changedSources(then.sources, plain.sources);
  if (changed.length === 0) return;
  const own = hashSources();
  const what = new Set(changed.map((name) => (Object.hasOwn(own, name) ? "Seedbed itself" : shownPath(name))));
  throw new UsageError(
    `${folder} was started with other sources: ${[...what].slice(0, SHOWN_MAX).join(", ")} changed since. Old and new results cannot be combined; start a new campaign.`,
  );
}

/**
 * Throws UsageError if a stored run with guests used another Node version. Guests run on Node's own library, so their
 * digests would look nondeterministic. Each result's version counts, not that of campaign.json, because the version may
 * change until a guest has run.
 */
export function demandSameNode({ scenario, node }: RunLine, folder: string): void {
  const now = process.versions.node;
  if (node === undefined || node === now) return;
  throw new UsageError(
    `${folder} has results from Node ${quoted(node)}, and this is Node ${quoted(now)}. The scenario ${quoted(scenario)} has guests, whose digests depend on the exact version. Resume with that version, or start a new campaign.`,
  );
}

/**
 * Returns a function that throws UsageError for a stored result that is a duplicate, or is not a run of this campaign.
 * The results file may have been copied from elsewhere.
 */
export function demandKnownLines(runs: RunPlan, folder: string): (placed: PlacedLine) => void {
  // A guided campaign knows its runs only as it learns from the stored results, so it checks them at that point
  // instead.
  if (runs.rounds !== undefined) return () => {};
  const stored = new StoredCampaign(folder);
  const file = stored.path("results");
  const seen = new IndexSet();
  return ({ line, number }) => {
    if (line.origin === "baseline") return;
    const index = runs.indexOf(line);
    if (index < 0) {
      const what = line.isCorpus ? "a repro of the corpus that is no longer there" : "not a run of this campaign";
      throw new UsageError(
        `${file}: line ${number} (${shownRun(line)}) is ${what}. Remove it, or start a new campaign.`,
      );
    }
    if (seen.add(index)) return;
    for (const before of stored.results())
      if (runs.indexOf(before.line) === index) throw twice(file, line, number, before.number);
  };
}
