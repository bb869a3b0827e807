/** Builds the command that replaces a cost baseline that is no longer comparable. */
import * as fs from "node:fs";
import { seedbedCommand } from "../../runtime/packages/package-manager.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";
import type { StoredFlags } from "../store/stored-campaign.ts";

/**
 * Returns the command line that saves a new baseline. `flags` are the current campaign's, so that the new baseline has
 * the same scenarios and inputs.
 */
export function renewalCommand(baselinePath: string, seeds: readonly string[], flags: StoredFlags): string {
  const valueFlags = (["grep", "nemesis", "strategy"] as const).flatMap((name) => {
    const value = flags[name];
    return value === undefined ? [] : [shellFlag(`--${name}`, value)];
  });
  // `--baseline` also accepts a campaign's folder, but `--save-baseline` needs a file.
  const isFolder = fs.statSync(baselinePath, { throwIfNoEntry: false })?.isDirectory() === true;
  return [
    `${seedbedCommand()} campaign`,
    ...(flags.scenarios ?? []).map(shellPath),
    ...(flags.all === true ? ["--all"] : []),
    `--seeds ${seedsLike(seeds)}`,
    ...(flags.set ?? []).map((pair) => shellFlag("--set", pair)),
    ...valueFlags,
    // Print a placeholder, because the stored flags hold the plan's content and not its file name.
    ...(flags["plan"] === undefined ? [] : ["--plan FILE"]),
    ...(flags["monitors"] === false ? ["--no-monitors"] : []),
    ...(flags["validation"] === "none" ? ["--no-validate"] : []),
    `--save-baseline ${isFolder ? "baseline.json" : shellPath(baselinePath)}`,
  ].join(" ");
}

/**
 * Returns a range for `--seeds`: the same one if the seeds were numbered from 1, and otherwise one with as many seeds.
 * The seeds that a campaign adds to such a range begin with "1/", and the new campaign adds them again. A count instead
 * of a range would include aimed runs, which could leave too few seeds for a baseline.
 */
function seedsLike(seeds: readonly string[]): string {
  const range = seeds.filter((seed) => !seed.startsWith("1/"));
  const isRange = range.length > 0 && range.every((seed, i) => seed === String(i + 1));
  return `1..${(isRange ? range : seeds).length}`;
}
