/**
 * Reports a campaign to GitHub Actions: annotations go to the log, and the summary to the file named by
 * GITHUB_STEP_SUMMARY.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { CampaignReport } from "../campaign/summary/campaign-report.ts";
import type { ScenarioRef } from "../campaign/catalog.ts";
import type { FailureKindReport } from "../campaign/failures/kinds.ts";
import { type ScenarioPlace, scenarioPlace } from "../campaign/scenario-place.ts";
import { smallestFile } from "./complete-report.ts";
import { block, type Example } from "./report/failure-blocks.ts";
import { githubAnnotations, githubSummary, type GithubTextOptions } from "./report/github.ts";
import type { Terminal } from "./report/reporters.ts";
import { makeStyle } from "./report/style.ts";
import { portable } from "../runtime/sources/sources.ts";

export type GithubOptions = {
  readonly scenarios: readonly ScenarioRef[];
  readonly examples: readonly Example[];
  readonly terminal: Terminal;
  /**
   * True if stdout is reserved for the JSON report. Annotations then go to stderr, which GitHub's runner also reads.
   */
  readonly isBesideJson: boolean;
};

/**
 * Prints the annotations, and appends the job summary if GITHUB_STEP_SUMMARY is set. A failure to write the summary is
 * reported, but does not change the verdict.
 */
export function writeGithub(
  report: CampaignReport,
  { scenarios, examples, terminal, isBesideJson }: GithubOptions,
  env: NodeJS.ProcessEnv = process.env,
): void {
  const { replayCommand, command } = terminal;
  // GitHub expects paths relative to the repository's root, but the campaign may have been started in a subfolder.
  const workspace = env["GITHUB_WORKSPACE"];
  const pathOf = (file: string): string => (workspace ? portable(path.relative(workspace, path.resolve(file))) : file);
  const options: GithubTextOptions = {
    command,
    replayCommand: (repro, ...run) => replayCommand(smallestFile(repro), ...run),
    placeOf: (name) => placeIn(scenarios, name, pathOf),
    pathOf,
    smallestOf: (repro) => {
      const found = examples.find(({ kinds: [first], run }) => run !== null && first.repro === repro);
      const nextOf = ({ scenario, seed }: FailureKindReport): string[] => [
        `replay: ${options.replayCommand(repro, scenario, seed)}`,
      ];
      return found === undefined
        ? null
        : block(report, found, { style: makeStyle(false, false, {}), isNumbered: false, nextOf });
    },
  };
  // Write the annotations directly to the stream, because `Terminal` escapes GitHub workflow commands. These are the
  // only ones that Seedbed prints.
  const stream = isBesideJson ? process.stderr : process.stdout;
  for (const line of githubAnnotations(report, options)) stream.write(`${line}\n`);
  const file = env["GITHUB_STEP_SUMMARY"];
  if (file === undefined || file === "") return;
  try {
    fs.appendFileSync(file, githubSummary(report, options));
  } catch (error) {
    terminal.err(`GITHUB_STEP_SUMMARY: ${file} cannot be written (${(error as NodeJS.ErrnoException).code}).\n`);
  }
}

export function isOnGithub(): boolean {
  return process.env["GITHUB_ACTIONS"] === "true";
}

/** Returns where a scenario is defined. */
function placeIn(
  scenarios: readonly ScenarioRef[],
  name: string,
  pathOf: GithubTextOptions["pathOf"],
): ScenarioPlace | null {
  const ref = scenarios.find((each) => each.name === name);
  const place = ref === undefined ? null : scenarioPlace(ref);
  return place && { ...place, file: pathOf(place.file) };
}
