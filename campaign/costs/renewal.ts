/** The command that replaces a baseline which can no longer be compared. */
import * as fs from "node:fs";
import { seedbedCommand } from "../../runtime/packages/package-manager.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";
import type { StoredFlags } from "../store/stored-campaign.ts";

/** `flags` are those of the current campaign, whose scenarios and inputs the new baseline must have. */
export function renewalCommand(baselinePath: string, seeds: readonly string[], flags: StoredFlags): string {
  const valueFlags = (["grep", "nemesis", "strategy"] as const).flatMap((name) => {
    const value = flags[name];
    return value === undefined ? [] : [shellFlag(`--${name}`, value)];
  });
  // A campaign's folder can be a baseline too, but only a file can be saved.
  const isFolder = fs.statSync(baselinePath, { throwIfNoEntry: false })?.isDirectory() === true;
  return [
    `${seedbedCommand()} campaign`,
    ...(flags.scenarios ?? []).map(shellPath),
    ...(flags.all === true ? ["--all"] : []),
    `--seeds ${seedsLike(seeds)}`,
    ...(flags.set ?? []).map((pair) => shellFlag("--set", pair)),
    ...valueFlags,
    // The flags hold the content of a plan, and not the name of its file.
    ...(flags["plan"] === undefined ? [] : ["--plan FILE"]),
    ...(flags["monitors"] === false ? ["--no-monitors"] : []),
    ...(flags["validation"] === "none" ? ["--no-validate"] : []),
    `--save-baseline ${isFolder ? "baseline.json" : shellPath(baselinePath)}`,
  ].join(" ");
}

/** The same range if the seeds were numbered from 1, and otherwise as many fresh seeds. */
function seedsLike(seeds: readonly string[]): string {
  return seeds.every((seed, i) => seed === String(i + 1)) ? `1..${seeds.length}` : String(seeds.length);
}
