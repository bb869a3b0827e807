/** What campaign.json says was asked, and whether a campaign may be gone on with. */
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
 * `flags`: what decides which runs there are and what they do. They and the sources must be the same for a campaign to
 * be resumed.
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

/** The rooms of the tool, and each file of a user with all it imports, relative to the working folder. */
export function sourcesOf(files: readonly string[]): Sources {
  return Object.assign({}, hashSources(), ...files.map((file) => hashUserFile(file, process.cwd()))) as Sources;
}

/** The files of users that scenarios are from, each once. */
export function filesOf({ selected }: Pick<ChosenRuns, "selected">): readonly string[] {
  return [...new Set(selected.flatMap(({ ref }) => (ref.file === null ? [] : [ref.file])))];
}

/** Of what differs, so that an edited file cannot fill the screen. */
const SHOWN_MAX = 10;

/** Throws UsageError that names what is not the same. `next`: what to do where only the flags differ. */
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
  if (changed.length > 0) {
    throw new UsageError(
      `${folder} was started with other sources: ${changed.slice(0, SHOWN_MAX).map(shownPath).join(", ")} changed since. Old and new results cannot be combined; start a new campaign.`,
    );
  }
}

/**
 * Guests run on Node's own library, so under another version their stored digests would look like nondeterminism. The
 * version of each result counts, not that of campaign.json: until a guest has run, the version is free to change.
 */
export function demandSameNode({ scenario, node }: RunLine, folder: string): void {
  const now = process.versions.node;
  if (node === undefined || node === now) return;
  throw new UsageError(
    `${folder} has results from Node ${quoted(node)}, and this is Node ${quoted(now)}. The scenario ${quoted(scenario)} has guests, whose digests depend on the exact version. Resume with that version, or start a new campaign.`,
  );
}

/**
 * Every result must be of a run that the campaign has, and the only one of it: the file may come from somewhere else.
 */
export function demandKnownLines(runs: RunPlan, folder: string): (placed: PlacedLine) => void {
  // Which runs a guided campaign has shows only while it learns from these lines; it checks them then.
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
